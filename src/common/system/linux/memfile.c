/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses memfd_create(2), its seals, and madvise(2). */
#include "system/memfile.h"

#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23 /* Linux 5.14 */
#endif
#ifndef MADV_COLLAPSE
#define MADV_COLLAPSE 25 /* Linux 6.1 */
#endif
#ifndef F_OFD_GETLK
#define F_OFD_GETLK 36 /* Linux 3.15 */
#endif
#ifndef TMPFS_MAGIC
#define TMPFS_MAGIC 0x01021994
#endif
#define SEALS (F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL)

static size_t page_bytes(void)
{
    return (size_t)sysconf(_SC_PAGESIZE);
}

int memfile_open(const char *name)
{
    return memfd_create(name, MFD_CLOEXEC);
}

void memfile_prefer_large_pages(void *bytes, size_t length)
{
    const size_t offset = (uintptr_t)bytes % page_bytes();
    madvise((char *)bytes - offset, length + offset, MADV_HUGEPAGE);
}

int memfile_lease(int fd, uint64_t offset, uint64_t length)
{
    struct flock lock = {.l_type = F_RDLCK, .l_start = (off_t)offset, .l_len = (off_t)length};
    return fcntl(fd, F_OFD_SETLK, &lock);
}

int memfile_is_leased(int fd, uint64_t offset, uint64_t length)
{
    struct flock lock = {.l_type = F_WRLCK, .l_start = (off_t)offset, .l_len = (off_t)length};
    return fcntl(fd, F_OFD_GETLK, &lock) < 0 ? -1 : lock.l_type != F_UNLCK;
}

/* Unlike MADV_HUGEPAGE this works with shmem_enabled=never. MADV_COLLAPSE needs one present page in
 * each large page, so one byte is written first. */
void memfile_make_large_pages(int fd, uint64_t offset, void *bytes, size_t length)
{
    length -= length % MEMFILE_LARGE_PAGE_BYTES;
    for (size_t at = 0; at < length; at += MEMFILE_LARGE_PAGE_BYTES)
        if (pwrite(fd, "", 1, (off_t)(offset + at)) < 0)
            return;
    madvise(bytes, length, MADV_COLLAPSE);
}

int memfile_punch(int fd, uint64_t offset, uint64_t length)
{
    return fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset, (off_t)length);
}

int memfile_create(const char *name, uint64_t size_bytes)
{
    int fd = memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0)
        return -1;
    if (ftruncate(fd, (off_t)size_bytes) == 0 && fcntl(fd, F_ADD_SEALS, SEALS) == 0)
        return fd;
    fd_close(&fd);
    return -1;
}

int memfile_read_only(int fd)
{
    char path[64];
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    const int again = open(path, O_RDONLY | O_CLOEXEC);
    return again >= 0 ? again : fcntl(fd, F_DUPFD_CLOEXEC, 0);
}

int memfile_check(int fd, uint64_t *size_bytes)
{
    struct stat status;
    struct statfs system;
    const int seals = fcntl(fd, F_GET_SEALS);
    if (seals < 0 || (seals & SEALS) != SEALS || fstat(fd, &status) < 0 || status.st_size < 0 ||
        fstatfs(fd, &system) < 0 || system.f_type != TMPFS_MAGIC) {
        errno = EPROTO;
        return -1;
    }
    *size_bytes = (uint64_t)status.st_size;
    return 0;
}

/* Detects mlockall(MCL_FUTURE), under which every new mapping is populated at once. */
static bool is_future_locked(void)
{
    const size_t size = page_bytes();
    unsigned char resident = 0;
    void *page = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED)
        return true;
    mincore(page, size, &resident);
    munmap(page, size);
    return resident & 1;
}

/* Maps with PROT_NONE and unlocks first, so that nothing is populated. Used only when needed,
 * because valgrind visits every byte on mprotect(). */
static void *map_unlocked(int fd, size_t size, int protection)
{
    void *base = mmap(NULL, size, PROT_NONE, MAP_SHARED | MAP_NORESERVE, fd, 0);
    if (base == MAP_FAILED)
        return base;
    munlock(base, size);
    if (mprotect(base, size, protection) == 0)
        return base;
    munmap(base, size);
    errno = ENOMEM;
    return MAP_FAILED;
}

uint8_t *memfile_map(int fd, uint64_t size_bytes, int protection)
{
    if (size_bytes > SIZE_MAX) {
        errno = ENOMEM;
        return NULL;
    }
    const size_t size = (size_t)size_bytes;
    void *base = size > page_bytes() && is_future_locked()
                     ? map_unlocked(fd, size, protection)
                     : mmap(NULL, size, protection, MAP_SHARED | MAP_NORESERVE, fd, 0);
    if (base == MAP_FAILED)
        return NULL;
    if (madvise(base, size, MADV_DONTFORK) < 0) {
        const int error = errno;
        munmap(base, size);
        errno = error;
        return NULL;
    }
    madvise(base, size, MADV_DONTDUMP);
    return base;
}

int memfile_populate(uint8_t *at, size_t length)
{
    int status;
    do
        status = madvise(at, length, MADV_POPULATE_WRITE);
    while (status < 0 && (errno == EINTR || errno == EAGAIN));
    return status;
}

int memfile_allocate(int fd, uint64_t offset, uint64_t length)
{
    int status;
    do
        status = fallocate(fd, 0, (off_t)offset, (off_t)length);
    while (status < 0 && errno == EINTR);
    return status;
}

/* MADV_REMOVE punches a hole, as fallocate() would, and needs no descriptor. */
void memfile_discard(int fd, uint8_t *base, uint64_t offset, size_t length)
{
    if (madvise(base + offset, length, MADV_REMOVE) < 0 && fd >= 0)
        memfile_punch(fd, offset, length);
}
