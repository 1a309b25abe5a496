/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the clocks of POSIX as plain numbers. A time that must go on while the computer is
 * suspended comes from os/clock.h instead. */
#ifndef SYSTEM_CLOCK_H
#define SYSTEM_CLOCK_H

#include "base/time_units.h"

#include <time.h>

/* Wraps around for a time beyond the year 2262, which a file may have. */
static inline int64_t timespec_ns(struct timespec time)
{
    return (int64_t)((uint64_t)time.tv_sec * NS_PER_S + (uint64_t)time.tv_nsec);
}

/* |clock| must exist; clock_gettime(2) then cannot fail. */
static inline int64_t clock_read_ns(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return timespec_ns(now);
}

static inline int64_t clock_monotonic_ms(void)
{
    return clock_read_ns(CLOCK_MONOTONIC) / NS_PER_MS;
}

#endif
