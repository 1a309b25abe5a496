/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies with or without the cache, whichever was faster lately. */
#include "share/copy.h"

#include "base/bulk_copy.h"
#include "base/check.h"

#include <string.h>
#if defined(__SSE2__)
#include <emmintrin.h>
#endif

/* Streaming must win by a quarter, because the reader then fetches from main memory. */
enum copy_way copy_choose(struct copy_choice *choice)
{
    const uint64_t cached = choice->ticks_per_4k[COPY_CACHED];
    const uint64_t streaming = choice->ticks_per_4k[COPY_STREAMING];
    const bool is_trial = ++choice->copies % COPY_TRIAL_EVERY == 0;
    return (5 * streaming < 4 * cached) != is_trial ? COPY_STREAMING : COPY_CACHED;
}

/* A cost grows by half at most, since one slow copy may only have been interrupted. */
void copy_learn(struct copy_choice *choice, enum copy_way way, size_t length, uint64_t ticks)
{
    const uint64_t before = choice->ticks_per_4k[way];
    const uint64_t now = MIN_OF(1 + ticks * 4096 / length, UINT32_MAX);
    choice->ticks_per_4k[way] = (uint32_t)(before ? MIN_OF(now, before + before / 2 + 1) : now);
}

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
