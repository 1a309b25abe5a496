/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of Linux that the headers of glibc 2.17 to 2.33 lack. With such headers the build
 * includes this file first and searches this folder last. The result still uses a new kernel's
 * calls; an old kernel answers ENOSYS. */
#ifndef SYSTEM_OLD_LIBC_MISSING_H
#define SYSTEM_OLD_LIBC_MISSING_H

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Since Linux 5.1 a new call has one number on these processors. */
#if defined(__LP64__) && (defined(__x86_64__) || defined(__aarch64__) || defined(__powerpc64__))
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif
#ifndef SYS_close_range
#define SYS_close_range 436
#endif
#endif

#ifndef SYS_pwritev2
#if defined(__LP64__) && defined(__x86_64__)
#define SYS_pwritev2 328
#elif defined(__aarch64__)
#define SYS_pwritev2 287
#endif
#endif

#ifndef F_OFD_SETLK
#define F_OFD_SETLK 37
#endif

#ifndef F_ADD_SEALS
#define F_ADD_SEALS 1033
#define F_GET_SEALS 1034
#define F_SEAL_SEAL 1
#define F_SEAL_SHRINK 2
#define F_SEAL_GROW 4
#endif

#ifndef MFD_CLOEXEC
#define MFD_CLOEXEC 1u
#define MFD_ALLOW_SEALING 2u
static inline int memfd_create(const char *name, unsigned flags)
{
    return (int)syscall(__NR_memfd_create, name, flags);
}
#endif

#ifndef POSIX_SPAWN_SETSID /* a process group of its own keeps the terminal's signals away too */
#define POSIX_SPAWN_SETSID POSIX_SPAWN_SETPGROUP
#endif

#endif
