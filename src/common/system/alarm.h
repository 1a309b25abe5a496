/* SPDX-License-Identifier: BSD-3-Clause */
/* The clock that goes on while the computer is suspended, and timers that are descriptors. posix/
 * has neither: it names CLOCK_MONOTONIC, and alarm_open() fails with ENOSYS. */
#ifndef SYSTEM_ALARM_H
#define SYSTEM_ALARM_H

#include <stdint.h>
#include <time.h>

/* That clock if an alarm can use it too, so that an alarm never appears to ring early. Else
 * CLOCK_MONOTONIC. Callers should keep the result. */
clockid_t alarm_clock(void);
/* A non-blocking, close-on-exec descriptor, or -1. It has eight bytes to read when it is due. */
int alarm_open(clockid_t clock);
/* Makes it due at |at_ns| of its clock, and no longer before. UINT64_MAX: never. */
void alarm_set(int fd, uint64_t at_ns);

#endif
