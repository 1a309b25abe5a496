/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The clocks. Monotonic time drives everything; wall time is for people and for pvm_hostsync()
 * alone.
 */
#ifndef OS_CLOCK_H
#define OS_CLOCK_H

#include <stddef.h>
#include <stdint.h>

/* Monotonic nanoseconds. Where possible they include the time in which the machine was suspended
 * (CLOCK_BOOTTIME), because a lease must expire then too (docs/decisions/0023). */
uint64_t clock_now_ns(void);
/* The clockid_t behind it, for timers of the system. */
int clock_id(void);
/* Microseconds since 1970, UTC. */
uint64_t clock_wall_us(void);
/* "MM/DD HH:MM:SS" of now, local time, as in the daemon's log (DMN-10). */
void clock_stamp(char *text, size_t size_bytes);

#endif
