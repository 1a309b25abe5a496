/* SPDX-License-Identifier: BSD-3-Clause */
/* A memcpy() for the bodies of messages.
 *
 * Above about 2 KiB glibc copies with REP MOVSB. On AMD Zen 3 that takes 16 times as long if the
 * destination lies 1 to 31 bytes behind the source, modulo the page size. This is our usual case:
 * blocks of shared memory begin at a page, and a large malloc() begins 16 bytes behind one. Such a
 * copy is cut into steps for which glibc uses vector instructions. They run from the end, which is
 * a quarter faster for a body in main memory. */
#ifndef BASE_BULK_COPY_H
#define BASE_BULK_COPY_H

#include "base/hints.h"

#include <string.h>

enum { BULK_STEP_BYTES = 2048, BULK_PAGE_BYTES = 4096, BULK_SLOW_DISTANCE_MAX = 31 };

static inline void bulk_copy(void *to, const void *from, size_t length)
{
    if (UNLIKELY(length > BULK_STEP_BYTES) &&
        ((uintptr_t)to - (uintptr_t)from - 1) % BULK_PAGE_BYTES < BULK_SLOW_DISTANCE_MAX) {
        /* GCC would turn a memcpy() of known length into REP MOVS itself. */
        while (length > BULK_STEP_BYTES) {
            length -= BULK_STEP_BYTES;
            memmove((char *)to + length, (const char *)from + length, BULK_STEP_BYTES);
        }
    }
    memmove(to, from, length);
}

#endif
