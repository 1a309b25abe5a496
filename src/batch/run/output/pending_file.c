/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes LOG.pending, judges a log by it, and cuts the output back. */
#include "run/output/pending_file.h"

#include "base/hash.h"
#include "system/disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { HASHED_BYTES = 256 }; /* at the end of the log */

static uint64_t hash_part(int fd, uint64_t from, uint64_t to)
{
    char bytes[CHUNK_BYTES];
    uint64_t hash = HASH_BEGIN;
    ssize_t got = 0;
    for (; from < to && (got = pread(fd, bytes, MIN_OF(sizeof(bytes), to - from), (off_t)from)) > 0;
         from += (uint64_t)got)
        hash = hash_bytes(hash, bytes, (size_t)got);
    return hash;
}

static uint64_t hash_end(int fd, uint64_t end)
{
    return hash_part(fd, end - MIN_OF(end, HASHED_BYTES), end);
}

int pending_file_write(struct pending_file *pending, int fd, int log_fd, const struct strbuf *lines)
{
    struct stat log;
    if (fstat(log_fd, &log) < 0)
        return -1;
    pending->log_bytes = (uint64_t)log.st_size;
    pending->next_log_bytes = pending->log_bytes + lines->length;
    pending->log_hash = hash_end(log_fd, pending->log_bytes);
    pending->lines_hash = hash_bytes(HASH_BEGIN, strbuf_text(lines), lines->length);
    return pwrite(fd, pending, sizeof(*pending), 0) == sizeof(*pending) ? 0 : -1;
}

bool pending_file_read(struct pending_file *pending, const char *path, int log_fd)
{
    struct stat log;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const ssize_t got = read(fd, pending, sizeof(*pending));
    close(fd);
    if (fstat(log_fd, &log) < 0)
        return false;
    const uint64_t size = (uint64_t)log.st_size;
    if (got == offsetof(struct pending_file, next_log_bytes)) /* of an earlier release */
        return size == pending->log_bytes;
    if (got != sizeof(*pending) || size < pending->log_bytes || size > pending->next_log_bytes ||
        hash_end(log_fd, pending->log_bytes) != pending->log_hash)
        return false;
    if (size == pending->next_log_bytes &&
        hash_part(log_fd, pending->log_bytes, size) == pending->lines_hash) {
        pending->log_bytes = size;
        pending->output_bytes = pending->next_output_bytes;
    }
    return true;
}

/* |fd| is open only to write, so the file is opened again. */
static int copy_end(int fd, off_t from, const char *path)
{
    char bytes[CHUNK_BYTES];
    str_format(bytes, sizeof(bytes), "/dev/fd/%d", fd);
    const int in = open(bytes, O_RDONLY | O_CLOEXEC);
    if (in < 0)
        return -1;
    const int out = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR);
    ssize_t got = -1;
    while (out >= 0 && (got = pread(in, bytes, sizeof(bytes), from)) > 0 &&
           write_all(out, bytes, (size_t)got) == 0)
        from += got;
    const bool is_kept = got == 0 && disk_sync(out) == 0 && disk_sync_name(path) == 0;
    if (out >= 0)
        close(out);
    close(in);
    return is_kept ? 0 : -1;
}

int pending_file_cut(const struct pending_file *pending, int fd, const char *aside)
{
    const off_t end = (off_t)pending->output_bytes;
    struct stat output;
    if (fstat(fd, &output) < 0)
        return -1;
    if (output.st_size <= end)
        return 0;
    const bool keeps = aside && (uint64_t)output.st_size > pending->printed_bytes;
    if ((keeps && copy_end(fd, end, aside) < 0) || ftruncate(fd, end) < 0 || disk_sync(fd) < 0)
        return -1;
    lseek(fd, 0, SEEK_END);
    return keeps ? 1 : 0;
}
