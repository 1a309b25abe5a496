/* SPDX-License-Identifier: BSD-3-Clause */
/* Compiler hints and bit operations for hot paths. */
#ifndef BASE_HINTS_H
#define BASE_HINTS_H

#include <stdint.h>

#define LIKELY(condition) __builtin_expect(!!(condition), 1)
#define UNLIKELY(condition) __builtin_expect(!!(condition), 0)
#define PREFETCH_READ(address) __builtin_prefetch((address), 0, 3)
/* Into the second cache, which can have more misses under way than the first. */
#define PREFETCH_LATER(address) __builtin_prefetch((address), 0, 2)
#define FLATTEN __attribute__((flatten)) /* inlines every callee that is not NOINLINE or COLD */
#define COLD __attribute__((noinline, cold))
/* Packs a function beside its like. A task among hundreds misses the TLB for each page of code. */
#define HOT __attribute__((hot))
#define NOINLINE __attribute__((noinline))

/* Starts to load |length| bytes that will soon be copied. */
static inline void prefetch_range(const uint8_t *bytes, uint64_t length)
{
    for (uint64_t i = 0; i < length; i += 64)
        PREFETCH_READ(bytes + i);
}

/* The lowest set bit of |word|, which is not 0. */
static inline int lowest_bit(uint64_t word)
{
    return __builtin_ctzll(word);
}

/* The number of significant bits in |word|; 0 for 0. */
static inline int bit_width(uint64_t word)
{
    return word ? 64 - __builtin_clzll(word) : 0;
}

#endif
