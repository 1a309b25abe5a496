/* SPDX-License-Identifier: BSD-3-Clause */
/* getrandom(2) before glibc 2.25. */
#ifndef SYSTEM_OLD_LIBC_SYS_RANDOM_H
#define SYSTEM_OLD_LIBC_SYS_RANDOM_H

#include <sys/syscall.h>
#include <unistd.h>

static inline ssize_t getrandom(void *bytes, size_t length, unsigned flags)
{
    return syscall(__NR_getrandom, bytes, length, flags);
}

#endif
