/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the memory of another process of this user. Only Linux can; others fail with ENOSYS. */
#ifndef SYSTEM_REMOTE_H
#define SYSTEM_REMOTE_H

#include <errno.h>
#include <sys/types.h>
#include <sys/uio.h>

/* Copies |count| ranges |from| the process to as many of ours. Returns as read(2) does. */
static inline ssize_t remote_read(pid_t pid, const struct iovec *to, const struct iovec *from,
                                  size_t count)
{
#ifdef PLATFORM_LINUX
    return process_vm_readv(pid, to, count, from, count, 0);
#else
    errno = ENOSYS;
    return -1;
#endif
}

#endif
