/* SPDX-License-Identifier: BSD-3-Clause */
/* A histogram whose bins widen with the time. */
#include "run/util/median.h"

#include "base/check.h"

/* Times below two rows of bins have a bin each; each further row covers a doubling. */
static size_t bin_of(uint64_t time_us)
{
    size_t shift = 0;
    while (time_us >> shift >= (uint64_t)2 * MEDIAN_STEPS)
        shift++;
    return shift * MEDIAN_STEPS + (size_t)(time_us >> shift);
}

static uint64_t top_of(size_t bin)
{
    const size_t shift = MAX_OF(bin / MEDIAN_STEPS, 1) - 1;
    return ((uint64_t)(bin - shift * MEDIAN_STEPS + 1) << shift) - 1;
}

uint64_t median_add(struct median *median, uint64_t time_us)
{
    size_t bin = bin_of(time_us);
    median->counts[MIN_OF(bin, ARRAY_LEN(median->counts) - 1)]++;
    uint64_t below = ++median->total / 2;
    for (bin = 0; below >= median->counts[bin]; bin++)
        below -= median->counts[bin];
    return top_of(bin);
}
