/* SPDX-License-Identifier: BSD-3-Clause */
/* The time in which the library gives its deadlines. Needs no lock. */
#ifndef LIBPVM_CLOCK_H
#define LIBPVM_CLOCK_H

#include <stdint.h>

#pragma GCC visibility push(hidden)

#define TASK_FOREVER INT64_MAX

int64_t task_now_ns(void);
/* The timeout for poll(2) until |deadline_ns|, rounded up. */
int task_timeout_ms(int64_t deadline_ns);

#pragma GCC visibility pop

#endif
