/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Barriers in memory (shm/barrier.h), where the daemon made a barrier for a group. A task with
 * threads has none: one thread waits for all, and it can watch one place. Where memory is not
 * shared absent_share.c stands in. All calls with the lock held.
 */
#ifndef LIBPVM_BARRIER_H
#define LIBPVM_BARRIER_H

#include "base/platform.h"
#include "libpvm/xport.h"
#include "shm/barrier.h"

#pragma GCC visibility push(hidden)

/* Where this task waits; NULL = nowhere. */
extern const struct shm_participant *barrier_waiter;

/* The wait for others in memory is over. */
static inline bool barrier_is_over(void)
{
    return HAVE_SHARE && barrier_waiter && shm_barrier_poll(barrier_waiter) != SHM_BARRIER_WAITS;
}
/* This task is about to sleep: then barrier_is_over() is to be asked once more. */
void barrier_arm(void);

/* A control message of the daemon: 1 = it was TM_SHM_BARRIER and is dealt with; 0 = not ours. */
int barrier_control(const struct message *message, struct xport *xport);
/* Members meet in memory: as long as they do nobody comes or goes. */
bool barrier_is_open(const char *group);
/* Whether the daemon may invite this task. */
bool barrier_is_possible(void);
/* pvm_barrier() in memory. True: that was it, with *status. False: the daemon is to be asked, for
 * *count; *generation is the one for which this task waited here, or 0. */
bool barrier_in_memory(const char *group, int *count, uint32_t *generation, int *status);
/* The connection is gone. */
void barriers_leave(void);
/* In the child of a fork: descriptors are closed, everything else is forgotten. */
void barriers_forked(void);

#pragma GCC visibility pop

#endif
