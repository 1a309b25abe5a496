/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks about the last whole page of a block: a heap shrinks from its end. */
#include "system/freed.h"

#include <errno.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

enum { RETURNED_BYTES_MIN = 128 << 10 }; /* allocators keep smaller blocks */

bool freed_is_unmapped(const void *block, size_t size_bytes)
{
    if (size_bytes < RETURNED_BYTES_MIN)
        return false;
    const size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    char *end = (char *)block + size_bytes;
    char *page = end - (uintptr_t)end % page_bytes - page_bytes;
    return msync(page, 1, MS_ASYNC) < 0 && errno == ENOMEM;
}
