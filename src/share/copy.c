/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies with or without the cache. */
#include "share/copy.h"

#include "base/bulk_copy.h"

#include <string.h>
#if defined(__SSE2__)
#include <emmintrin.h>
#endif

void copy_body(enum copy_way way, uint8_t *to, const uint8_t *from, size_t length)
{
    size_t done = 0;
#if defined(__SSE2__)
    if (way == COPY_STREAMING) {
        for (; done + sizeof(__m128i) <= length; done += sizeof(__m128i))
            _mm_stream_si128((void *)(to + done), _mm_loadu_si128((const void *)(from + done)));
        _mm_sfence(); /* else the store that publishes could overtake these */
    }
#endif
    bulk_copy(to + done, from + done, length - done);
}
