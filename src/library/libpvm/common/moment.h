/* SPDX-License-Identifier: BSD-3-Clause */
/* The clock by which messages are ordered (libpvm/order.h), in nanoseconds. The daemon reads the
 * same one. */
#ifndef LIBPVM_MOMENT_H
#define LIBPVM_MOMENT_H

#include "system/clock.h"

static inline uint64_t moment_now(void)
{
    return (uint64_t)clock_read_ns(CLOCK_MONOTONIC);
}

/* The time |age_ns| before now, which may be negative; never 0. */
static inline uint64_t moment_before(int64_t age_ns)
{
    const int64_t now_ns = clock_read_ns(CLOCK_MONOTONIC);
    return age_ns < now_ns ? (uint64_t)(now_ns - age_ns) : 1;
}

#endif
