/* SPDX-License-Identifier: BSD-3-Clause */
/* The median of times of any size. */
#include "run/util/median.h"

#include "tap.h"

int main(void)
{
    static struct median median;
    int wrong = 0;
    for (uint64_t time_us = 0; time_us < 1000000000000; time_us += time_us / 7 + 1) {
        median = (struct median){0};
        median_add(&median, UINT64_MAX);
        median_add(&median, 0);
        const uint64_t got_us = median_add(&median, time_us);
        wrong += got_us < time_us || got_us > time_us + time_us / MEDIAN_STEPS;
    }
    EQUAL(wrong, 0, "the middle one of three, a little too high at most");
    return tap_done();
}
