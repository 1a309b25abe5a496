/* SPDX-License-Identifier: BSD-3-Clause */
/* One thread sleeps with a deadline, and another, or a signal handler, wakes it. The calls may
 * change errno. */
#ifndef SYSTEM_WAKEUP_H
#define SYSTEM_WAKEUP_H

#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>

struct wakeup {
    union {
        sem_t semaphore;
        int doorbell[2];
    };
};

void wakeup_init(struct wakeup *wakeup);
void wakeup_fini(struct wakeup *wakeup);
/* Ends one wakeup_wait(), also one that has not begun. Async-signal-safe. */
void wakeup_post(struct wakeup *wakeup);
/* False if |deadline_ns| of CLOCK_MONOTONIC has come first; INT64_MAX is none. It may return true
 * too early, as after a signal. */
bool wakeup_wait(struct wakeup *wakeup, int64_t deadline_ns);

#endif
