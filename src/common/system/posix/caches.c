/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX does not tell the sizes of caches. */
#include "system/caches.h"

struct caches caches_read(const char *root)
{
    return (struct caches){0};
}
