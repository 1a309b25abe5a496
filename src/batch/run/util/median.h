/* SPDX-License-Identifier: BSD-3-Clause */
/* The median of any number of times, in fixed memory. It begins as zeros. No I/O. */
#ifndef RUN_UTIL_MEDIAN_H
#define RUN_UTIL_MEDIAN_H

#include <stdint.h>

enum { MEDIAN_STEPS = 32, MEDIAN_DOUBLINGS = 40 };

struct median {
    uint64_t counts[MEDIAN_DOUBLINGS * MEDIAN_STEPS];
    uint64_t total;
};

/* Returns the median so far, at most a 32nd too high; of two in the middle the greater. */
uint64_t median_add(struct median *median, uint64_t time_us);

#endif
