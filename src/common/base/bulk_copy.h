/* SPDX-License-Identifier: BSD-3-Clause */
/* A memcpy() for the bodies of messages. It steers the way that glibc takes: vector instructions up
 * to about 2 KiB, then REP MOVSB, and on AMD's processors vectors again from at most 1 MiB on.
 *
 * On Zen 3 REP MOVSB is very slow if the destination lies 1 to 31 bytes behind the source, modulo
 * the page size. This is our usual case: blocks of shared memory begin at a page, and a large
 * malloc() begins 16 bytes behind one. Such a copy is cut into steps for vectors, which run from
 * the end and prefetch the source. The gain is in docs/dev/datapath.md.
 *
 * Where both sides are aligned alike, REP MOVSB is the fastest way, but it stalls at each page that
 * is not in the TLB. So a long copy looks up the pages of its next stride ahead. */
#ifndef BASE_BULK_COPY_H
#define BASE_BULK_COPY_H

#include "base/hints.h"

#include <string.h>

enum {
    BULK_LINE_BYTES = 64,
    BULK_STEP_BYTES = 2048,
    BULK_PAGE_BYTES = 4096,
    BULK_AHEAD_BYTES = 10 * 1024,
    BULK_STRIDE_BYTES = 64 * 1024,
    BULK_VECTOR_BYTES_MIN = 1024 * 1024,
    BULK_SLOW_DISTANCE_MAX = 31
};

/* These call memmove(), because GCC would turn a memcpy() of known length into REP MOVS itself. */
static inline void bulk_copy_steps(char *to, const char *from, size_t length)
{
    for (size_t unfetched = length; length > BULK_STEP_BYTES;) {
        for (; unfetched >= BULK_LINE_BYTES && unfetched + BULK_AHEAD_BYTES > length;
             unfetched -= BULK_LINE_BYTES)
            PREFETCH_LATER(from + unfetched - 1);
        length -= BULK_STEP_BYTES;
        memmove(to + length, from + length, BULK_STEP_BYTES);
    }
    memmove(to, from, length);
}

static inline void bulk_copy_strides(char *to, const char *from, size_t length)
{
    size_t done = 0;
    for (; length - done >= 2 * BULK_STRIDE_BYTES; done += BULK_STRIDE_BYTES) {
        for (size_t at = BULK_STRIDE_BYTES; at < 2 * BULK_STRIDE_BYTES; at += BULK_PAGE_BYTES) {
            PREFETCH_LATER(from + done + at);
            PREFETCH_LATER(to + done + at);
        }
        memmove(to + done, from + done, BULK_STRIDE_BYTES);
    }
    memmove(to + done, from + done, length - done);
}

static inline void bulk_copy(void *to, const void *from, size_t length)
{
    const uintptr_t distance = ((uintptr_t)to - (uintptr_t)from) % BULK_PAGE_BYTES;
    if (UNLIKELY(length > BULK_STRIDE_BYTES) && distance % BULK_LINE_BYTES == 0)
        bulk_copy_strides(to, from, length);
    else if (UNLIKELY(length > BULK_STEP_BYTES) && length < BULK_VECTOR_BYTES_MIN &&
             distance - 1 < BULK_SLOW_DISTANCE_MAX)
        bulk_copy_steps(to, from, length);
    else
        memmove(to, from, length);
}

#endif
