/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX closes one descriptor at a time. */
#include "system/descriptors.h"

#include <errno.h>

int descriptors_close_at_once(int first, int last)
{
    errno = ENOSYS;
    return -1;
}
