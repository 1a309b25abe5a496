/* SPDX-License-Identifier: BSD-3-Clause */
/* Bytes in memory and in chunks of a temporary file. */
#include "run/util/spool.h"

#include "base/hash.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum { CHUNKS_A_LOOK = 16 }; /* at the room in TMPDIR */

static void chunk_push(struct chunk_list *list, uint32_t chunk)
{
    need_memory(MEM_GROW(&list->items, &list->capacity, list->count + 1) == 0);
    list->items[list->count++] = chunk;
}

static uint64_t free_chunks(const char *folder)
{
    struct statvfs disk;
    return statvfs(folder, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize / CHUNK_BYTES : 0;
}

static bool is_crowded(const struct spool_file *file)
{
    const uint64_t room = free_chunks(temporary_folder());
    return room < file->chunk_count + 2 * CHUNKS_A_LOOK && free_chunks(".") > room;
}

/* Sends all new chunks to the working directory, or returns false and keeps errno. */
static bool begin_overflow(struct spool_file *file)
{
    if (!file->may_overflow || file->overflow_fd)
        return false;
    const int cause = errno, fd = temporary_file_in(".");
    errno = cause;
    if (fd < 0)
        return false;
    file->overflow_fd = fd;
    file->overflow_chunk = file->chunk_count;
    return true;
}

/* Returns the descriptor. */
static int chunk_locate(const struct spool_file *file, uint32_t chunk, off_t *offset)
{
    const bool overflows = file->overflow_fd && chunk >= file->overflow_chunk;
    *offset = (off_t)(overflows ? chunk - file->overflow_chunk : chunk) * CHUNK_BYTES;
    return overflows ? file->overflow_fd : file->fd;
}

static int chunk_put(const struct spool_file *file, uint32_t chunk, const char *bytes)
{
    off_t offset;
    const int fd = chunk_locate(file, chunk, &offset);
    return fd < 0 || lseek(fd, offset, SEEK_SET) < 0 ? -1 : write_all(fd, bytes, CHUNK_BYTES);
}

/* A quota shows only when writing. */
static int chunk_append(struct spool_file *file, const char *bytes)
{
    if (!file->overflow_fd && file->chunk_count % CHUNKS_A_LOOK == 0 && is_crowded(file))
        begin_overflow(file);
    if (!file->overflow_fd && file->fd <= 0)
        file->fd = temporary_file();
    if (chunk_put(file, file->chunk_count, bytes) == 0)
        return 0;
    return begin_overflow(file) ? chunk_put(file, file->chunk_count, bytes) : -1;
}

static int chunk_write(struct spool_file *file, struct spool *spool, const char *bytes)
{
    if (file->unused.count > 0) {
        const uint32_t chunk = file->unused.items[--file->unused.count];
        chunk_push(&spool->chunks, chunk);
        return chunk_put(file, chunk, bytes);
    }
    if (chunk_append(file, bytes) < 0)
        return -1;
    chunk_push(&spool->chunks, file->chunk_count++);
    return 0;
}

static void tail_add(struct spool_file *file, struct spool *spool, const char *bytes, size_t length)
{
    file->memory_bytes -= spool->tail.capacity;
    text_add(&spool->tail, bytes, length);
    file->memory_bytes += spool->tail.capacity;
}

int spool_add(struct spool_file *file, struct spool *spool, const void *bytes, size_t length)
{
    for (const char *at = bytes; length > 0;) {
        const size_t part = MIN_OF(length, CHUNK_BYTES - spool->tail.length);
        if (part < CHUNK_BYTES)
            tail_add(file, spool, at, part);
        if (part == CHUNK_BYTES || spool->tail.length == CHUNK_BYTES) {
            const char *chunk = part == CHUNK_BYTES ? at : spool->tail.text;
            const int status = chunk_write(file, spool, chunk);
            text_cut(&spool->tail, 0);
            if (status < 0)
                return -1;
        }
        at += part;
        length -= part;
    }
    return 0;
}

void spool_file_close(struct spool_file *file)
{
    if (file->fd > 0)
        close(file->fd);
    if (file->overflow_fd)
        close(file->overflow_fd);
    mem_free(file->unused.items);
    *file = (struct spool_file){0};
}

int spool_read(const struct spool_file *file, const struct spool *spool, spool_reader_f reader,
               void *context)
{
    static char bytes[CHUNK_BYTES];
    for (size_t i = 0; i < spool->chunks.count; i++) {
        off_t offset;
        const int fd = chunk_locate(file, spool->chunks.items[i], &offset);
        if (pread(fd, bytes, CHUNK_BYTES, offset) != CHUNK_BYTES ||
            reader(context, bytes, CHUNK_BYTES) < 0)
            return -1;
    }
    return spool->tail.length ? reader(context, spool->tail.text, spool->tail.length) : 0;
}

int spool_fail_to_read(struct strbuf *error)
{
    return text_fail(error, "cannot read output back from %s: %s; set TMPDIR to another disk",
                     temporary_folder(), strerror(errno));
}

static int write_piece(void *context, const char *bytes, size_t length)
{
    return write_all(*(int *)context, bytes, length);
}

const char *spool_draft_of(const char *path, char draft[PATH_BYTES])
{
    const char *slash = strrchr(path, '/');
    str_format(draft, PATH_BYTES, "%.*s.pvm-run.%" PRIx64, slash ? (int)(slash - path) + 1 : 0,
               path, hash_text(HASH_BEGIN, path));
    return draft;
}

void spool_store(const struct spool_file *file, const struct spool *spool, const char *path,
                 bool is_mark, struct sync_batch *syncs, struct strbuf *error)
{
    const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW;
    char draft[PATH_BYTES];
    if (error->length > 0)
        return;
    int fd = open(spool_draft_of(path, draft), flags, 0666);
    if (fd < 0 && errno == ENOENT && make_parents(path) == 0)
        fd = open(draft, flags, 0666);
    const bool is_written = fd >= 0 && spool_read(file, spool, write_piece, &fd) == 0;
    if (fd < 0 || close(fd) < 0 || !is_written || (!is_mark && rename(draft, path) < 0)) {
        fail_to_write(error, path);
        unlink(draft);
        return;
    }
    words_add(&syncs->paths, is_mark ? draft : path);
    if (is_mark) {
        words_add(&syncs->renames, draft);
        words_add(&syncs->renames, path);
    }
}

void spool_clear(struct spool_file *file, struct spool *spool)
{
    for (size_t i = 0; i < spool->chunks.count; i++)
        chunk_push(&file->unused, spool->chunks.items[i]);
    file->memory_bytes -= spool->tail.capacity;
    mem_free(spool->chunks.items);
    strbuf_fini(&spool->tail);
    *spool = (struct spool){0};
}
