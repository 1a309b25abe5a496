/* SPDX-License-Identifier: BSD-3-Clause */
/* The functions that PVM's libraries use and that glibc 2.17 lacks. Python's extension exports them
 * for a host with an older C library (python/pvm/_base/_old_libc.py). The loader looks in the
 * C library first, so each is used only where that has none. */
#undef _DEFAULT_SOURCE
#define _DEFAULT_SOURCE 1 /* NOLINT(bugprone-reserved-identifier,cert-*) */
#include <fcntl.h>
#include <semaphore.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* On these processors the kernel's struct stat is that of the C library, and a variable argument is
 * passed as a fixed one. */
#if defined(__LP64__) && (defined(__x86_64__) || defined(__aarch64__)) &&                          \
    defined(__GLIBC_MINOR__) && __GLIBC_MINOR__ >= 27

#define EXPORTED_AS(name) __asm__(name) __attribute__((visibility("default")))

enum { NS_PER_S = 1000000000 };

struct heap_counts {
    size_t counts[10];
};

char old_has_one_thread EXPORTED_AS("__libc_single_threaded") = 0;
int old_fstatat(int folder, const char *path, void *status, int flags) EXPORTED_AS("fstatat64");
int old_stat(const char *path, void *status) EXPORTED_AS("stat64");
int old_lstat(const char *path, void *status) EXPORTED_AS("lstat64");
int old_fstat(int fd, void *status) EXPORTED_AS("fstat64");
/* OpenSSL uses these names. */
int old_plain_stat(const char *path, void *status) EXPORTED_AS("stat");
int old_plain_fstat(int fd, void *status) EXPORTED_AS("fstat");
int old_statx(int folder, const char *path, int flags, unsigned mask, void *status)
    EXPORTED_AS("statx");
int old_fcntl(int fd, int command, long argument) EXPORTED_AS("fcntl64");
int old_memfd_create(const char *name, unsigned flags) EXPORTED_AS("memfd_create");
long old_getrandom(void *bytes, size_t length, unsigned flags) EXPORTED_AS("getrandom");
struct heap_counts old_mallinfo(void) EXPORTED_AS("mallinfo2");
int old_clockwait(sem_t *semaphore, clockid_t clock, const struct timespec *until)
    EXPORTED_AS("sem_clockwait");

int old_fstatat(int folder, const char *path, void *status, int flags)
{
    return (int)syscall(SYS_newfstatat, folder, path, status, flags);
}

int old_stat(const char *path, void *status)
{
    return old_fstatat(AT_FDCWD, path, status, 0);
}

int old_lstat(const char *path, void *status)
{
    return old_fstatat(AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW);
}

int old_fstat(int fd, void *status)
{
    return (int)syscall(SYS_fstat, fd, status);
}

int old_plain_stat(const char *path, void *status)
{
    return old_stat(path, status);
}

int old_plain_fstat(int fd, void *status)
{
    return old_fstat(fd, status);
}

int old_statx(int folder, const char *path, int flags, unsigned mask, void *status)
{
#ifdef SYS_statx
    return (int)syscall(SYS_statx, folder, path, flags, mask, status);
#else
    return -1; /* a library that was built with these headers does not call it */
#endif
}

int old_fcntl(int fd, int command, long argument)
{
    return (int)syscall(SYS_fcntl, fd, command, argument);
}

int old_memfd_create(const char *name, unsigned flags)
{
    return (int)syscall(SYS_memfd_create, name, flags);
}

long old_getrandom(void *bytes, size_t length, unsigned flags)
{
    return syscall(SYS_getrandom, bytes, length, flags);
}

/* Zeros mean that the use of the heap is unknown (system/allocator.h). */
struct heap_counts old_mallinfo(void)
{
    return (struct heap_counts){{0}};
}

int old_clockwait(sem_t *semaphore, clockid_t clock, const struct timespec *until)
{
    struct timespec now, wall;
    clock_gettime(clock, &now);
    clock_gettime(CLOCK_REALTIME, &wall);
    const long ns = wall.tv_nsec + until->tv_nsec - now.tv_nsec + NS_PER_S;
    wall.tv_sec += until->tv_sec - now.tv_sec + ns / NS_PER_S - 1;
    wall.tv_nsec = ns % NS_PER_S;
    return sem_timedwait(semaphore, &wall);
}

#endif
