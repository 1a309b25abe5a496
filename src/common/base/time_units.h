/* SPDX-License-Identifier: BSD-3-Clause */
/* The units of time. Those of nanoseconds have 64 bits, so that their multiples fit. */
#ifndef BASE_TIME_UNITS_H
#define BASE_TIME_UNITS_H

#include <stdint.h>

#define NS_PER_US INT64_C(1000)
#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)
enum { US_PER_MS = 1000, US_PER_S = 1000000, S_PER_DAY = 86400 };

#endif
