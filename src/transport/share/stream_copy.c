/* SPDX-License-Identifier: BSD-3-Clause */
/* Streams whole cache lines with SSE2. */
#include "share/stream_copy.h"

#include "base/bulk_copy.h"
#include "base/check.h"

#if defined(__SSE2__)
#include <emmintrin.h>

void stream_copy(uint8_t *to, const uint8_t *from, size_t length)
{
    size_t done = MIN_OF(-(uintptr_t)to % BULK_LINE_BYTES, length);
    memmove(to, from, done);
    for (; done + BULK_LINE_BYTES <= length; done += BULK_LINE_BYTES) {
        const __m128i *source = (const void *)(from + done);
        __m128i *line = (void *)(to + done);
        /* The loads come first: one that follows a store to the same offset in a page stalls. */
        const __m128i a = _mm_loadu_si128(source), b = _mm_loadu_si128(source + 1);
        const __m128i c = _mm_loadu_si128(source + 2), d = _mm_loadu_si128(source + 3);
        _mm_stream_si128(line, a);
        _mm_stream_si128(line + 1, b);
        _mm_stream_si128(line + 2, c);
        _mm_stream_si128(line + 3, d);
    }
    _mm_sfence(); /* else the store that publishes could overtake these */
    memmove(to + done, from + done, length - done);
}

#else

void stream_copy(uint8_t *to, const uint8_t *from, size_t length)
{
    bulk_copy(to, from, length);
}

#endif
