/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Making a barrier (shm/barrier.h) and mapping it: its memory, and one doorbell for all members.
 * Whoever waits has the doorbell in the set on which he sleeps, edge-triggered, and never reads it:
 * so one write wakes all.
 */
#ifndef SHARE_BARRIER_H
#define SHARE_BARRIER_H

#include "shm/barrier.h"

enum { SHARE_BARRIER_FDS = 2 }; /* memory, doorbell: in this order in TM_SHM_BARRIER */

struct share_barrier {
    struct shm_barrier *memory;
    uint64_t size_bytes;
    int doorbell;
};

/* |fds| are for passing on, and the caller's. 0, or -1 and errno. */
int share_barrier_create(struct share_barrier *barrier, int fds[SHARE_BARRIER_FDS]);
/* Takes over |fds|, also on failure. 0, or -1 and errno (EPROTO: that is no barrier). */
int share_barrier_open(struct share_barrier *barrier, const int fds[SHARE_BARRIER_FDS]);
void share_barrier_close(struct share_barrier *barrier);

#endif
