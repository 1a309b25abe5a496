/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses shm_open() within the limits of macOS: a name has at most 31 bytes, the size is set once,
 * and the file can only be mapped. */
#include "system/memfile.h"

#include "base/str.h"
#include "system/descriptors.h"
#include "system/rand.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#ifdef __APPLE__
#include <mach/vm_inherit.h>
#define INHERIT_NONE VM_INHERIT_NONE
#elif defined(MAP_INHERIT_NONE)
#define INHERIT_NONE MAP_INHERIT_NONE
#endif
#ifndef MAP_NOCORE
#define MAP_NOCORE 0
#endif

/* Callers use a temporary file instead. */
int memfile_open(const char *name)
{
    errno = ENOSYS;
    return -1;
}

void memfile_prefer_large_pages(void *bytes, size_t length)
{
}

int memfile_lease(int fd, uint64_t offset, uint64_t length)
{
    errno = ENOSYS;
    return -1;
}

int memfile_is_leased(int fd, uint64_t offset, uint64_t length)
{
    errno = ENOSYS;
    return -1;
}

void memfile_make_large_pages(int fd, uint64_t offset, void *bytes, size_t length)
{
}

int memfile_punch(int fd, uint64_t offset, uint64_t length)
{
    errno = ENOSYS;
    return -1;
}

int memfile_create(const char *name, uint64_t size_bytes)
{
    char path[32];
    uint64_t random;
    if (rand_fill(&random, sizeof(random)) < 0)
        return -1;
    str_format(path, sizeof(path), "/%.12s.%016" PRIx64, name, random);
    int fd = shm_open(path, O_RDWR | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return -1;
    shm_unlink(path);
    if (ftruncate(fd, (off_t)size_bytes) == 0)
        return fd;
    fd_close(&fd);
    return -1;
}

int memfile_read_only(int fd)
{
    return fcntl(fd, F_DUPFD_CLOEXEC, 0);
}

/* Ours are closed to other users; those of the Linux build are not. macOS reports no file type. */
int memfile_check(int fd, uint64_t *size_bytes)
{
    struct stat status;
    if (fstat(fd, &status) < 0 || status.st_size <= 0 || status.st_mode & (S_IRWXG | S_IRWXO)) {
        errno = EPROTO;
        return -1;
    }
    *size_bytes = (uint64_t)status.st_size;
    return 0;
}

/* After mlockall(MCL_FUTURE) an accessible mapping would be populated at once. */
static void *map_unlocked(int fd, size_t size, int protection)
{
#if _POSIX_MEMLOCK > 0
    void *base = mmap(NULL, size, PROT_NONE, MAP_SHARED | MAP_NOCORE, fd, 0);
    if (base == MAP_FAILED)
        return base;
    munlock(base, size);
    if (mprotect(base, size, protection) == 0)
        return base;
    munmap(base, size);
#endif
    return mmap(NULL, size, protection, MAP_SHARED | MAP_NOCORE, fd, 0);
}

uint8_t *memfile_map(int fd, uint64_t size_bytes, int protection)
{
    errno = ENOMEM;
    void *base = size_bytes > SIZE_MAX ? MAP_FAILED : map_unlocked(fd, size_bytes, protection);
    if (base == MAP_FAILED)
        return NULL;
#ifdef INHERIT_NONE
    minherit(base, size_bytes, INHERIT_NONE);
#endif
    return base;
}

int memfile_populate(uint8_t *at, size_t length)
{
    errno = ENOSYS;
    return -1;
}

/* A system that lacks or refuses the call has reserved the room with the size, or has no limit but
 * its swap. */
int memfile_allocate(int fd, uint64_t offset, uint64_t length)
{
    int error = 0;
#if defined(_POSIX_ADVISORY_INFO) && _POSIX_ADVISORY_INFO > 0
    do
        error = posix_fallocate(fd, (off_t)offset, (off_t)length);
    while (error == EINTR);
#endif
    errno = error;
    return error == 0 || error == EINVAL || error == ENODEV || error == EOPNOTSUPP ? 0 : -1;
}

void memfile_discard(int fd, uint8_t *base, uint64_t offset, size_t length)
{
}
