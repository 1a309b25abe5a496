/* SPDX-License-Identifier: BSD-3-Clause */
/* The system calls behind shm/barrier.h: the daemon creates a barrier, tasks open it.
 *
 * All participants have the same doorbell in their wait sets, and never read it, so one write wakes
 * them all. A futex would not do: a task at a barrier must also wake for messages. Where a doorbell
 * has two ends, only the daemon hears it, and rings the participants' own. */
#ifndef SHARE_BARRIER_H
#define SHARE_BARRIER_H

#include "shm/barrier.h"
#include "system/doorbell.h"

/* The descriptors of TM_SHM_BARRIER: memory and doorbell. */
enum { SHARE_BARRIER_FDS = 2 };

struct share_barrier {
    struct shm_barrier *memory;
    int doorbell;
    int other_end; /* of the doorbell, in the daemon; or -1 */
};

/* The caller owns |fds| and passes them to the tasks. Returns 0, or -1 and errno. */
int share_barrier_create(struct share_barrier *barrier, int fds[SHARE_BARRIER_FDS]);
/* Takes over |fds|, even on failure. Returns 0, or -1 and errno (EPROTO: invalid descriptors). */
int share_barrier_open(struct share_barrier *barrier, const int fds[SHARE_BARRIER_FDS]);
void share_barrier_close(struct share_barrier *barrier);

#endif
