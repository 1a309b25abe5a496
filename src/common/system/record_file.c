/* SPDX-License-Identifier: BSD-3-Clause */
/* The recorder maps and enlarges the file by itself, in system/linux/open_view.c. */
#include "system/record_file.h"

#include "base/check.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

/* Where addresses are scarce, a record takes at most this part of them. */
enum { ADDRESS_DIVISOR = 256 };

/* Not every system has posix_fallocate(). */
static bool write_zeros(int fd)
{
    static const char zeros[OPEN_RECORD_BYTES_MIN / 16];
    errno = ENOSPC; /* for a short write */
    for (size_t at = 0; at < OPEN_RECORD_BYTES_MIN; at += sizeof(zeros)) {
        if (write(fd, zeros, sizeof(zeros)) != (ssize_t)sizeof(zeros))
            return false;
    }
    return true;
}

static uint32_t choose_limit(void)
{
    struct rlimit addresses = {.rlim_cur = RLIM_INFINITY};
    uint32_t limit_bytes = OPEN_RECORD_BYTES_MAX;
    getrlimit(RLIMIT_AS, &addresses);
    const uint64_t address_bytes = MIN_OF((uint64_t)addresses.rlim_cur, (uint64_t)SIZE_MAX);
    while (limit_bytes > OPEN_RECORD_BYTES_MIN && limit_bytes > address_bytes / ADDRESS_DIVISOR)
        limit_bytes /= 2;
    return limit_bytes;
}

static struct open_record *map_and_close(int fd, size_t size_bytes)
{
    void *bytes = size_bytes > 0
                      ? mmap(nullptr, size_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)
                      : MAP_FAILED;
    const int failure = errno;
    close(fd);
    errno = failure;
    return bytes == MAP_FAILED ? nullptr : bytes;
}

struct open_record *record_file_create(const char *path, uint32_t site, uint32_t site_count)
{
    const uint32_t limit_bytes = choose_limit();
    const int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return nullptr;
    struct open_record *record = map_and_close(fd, write_zeros(fd) ? limit_bytes : 0);
    if (!record) {
        const int failure = errno;
        unlink(path);
        errno = failure;
        return nullptr;
    }
    open_record_init(record, site, site_count);
    record->limit_bytes = limit_bytes;
    return record;
}

struct open_record *record_file_map(const char *path, size_t *mapped_bytes)
{
    uint32_t limit_bytes = 0;
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return nullptr;
    const bool is_whole = pread(fd, &limit_bytes, sizeof(limit_bytes),
                                offsetof(struct open_record, limit_bytes)) > 0 &&
                          limit_bytes >= OPEN_RECORD_BYTES_MIN;
    *mapped_bytes = is_whole ? limit_bytes : 0;
    return map_and_close(fd, *mapped_bytes);
}

struct open_record *record_file_map_head(const char *path)
{
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return nullptr;
    const bool is_whole = lseek(fd, 0, SEEK_END) >= OPEN_RECORD_BYTES_MIN;
    return map_and_close(fd, is_whole ? sizeof(struct open_record) : 0);
}

void record_file_unmap(struct open_record *record, size_t mapped_bytes)
{
    munmap(record, mapped_bytes);
}
