/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses close_range(2) of FreeBSD. NetBSD can only close all from a number on, by fcntl(2). */
#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

int descriptors_close_at_once(int first, int last)
{
#ifdef __NetBSD__
    errno = ENOSYS;
    return last == INT32_MAX ? fcntl(first, F_CLOSEM) : -1;
#else
    return close_range((unsigned)first, (unsigned)last, 0);
#endif
}
