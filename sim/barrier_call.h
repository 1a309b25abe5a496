/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_barrier() of a simulated task in one group, in the steps of libpvm: receipts, the page
 * (page.h), tokens (client/tokens.h), the daemon. The result goes to the task's listener.
 *
 * Such a task also has direct routes. They deliver each message after a time of its own, which is
 * longer for those of the program than for tokens. */
#ifndef SIM_BARRIER_CALL_H
#define SIM_BARRIER_CALL_H

#include "shm/barrier.h"
#include "sim/task.h"

struct sim_barrier_group {
    const char *name;
    const int *tids;
    uint32_t size;
    uint32_t late_ppm; /* of tokens that take over a second; ten times as many messages do */
};

/* Sets task->call. |group| must outlive the task. */
void sim_call_create(struct sim_task *task, const struct sim_barrier_group *group);
void sim_call_destroy(struct sim_barrier_call *call);

/* Returns true if the tokens carry its receipts. */
bool sim_call_begin(struct sim_barrier_call *call);
/* Does what it can. Returns the time for the next turn, unless something happens before. */
uint64_t sim_call_run(struct sim_barrier_call *call);
/* After |deeds| more messages on direct routes or changes of the page, it does nothing any more. */
void sim_call_die_after(struct sim_barrier_call *call, uint32_t deeds);
bool sim_call_is_dead(const struct sim_barrier_call *call);

/* The page of the next TM_SHM_BARRIER. */
void sim_call_offer(struct sim_barrier_call *call, struct shm_barrier *page);
/* Takes TM_SHM_BARRIER or TM_ROUNDS. */
void sim_call_hear(struct sim_barrier_call *call, const struct message *message);
/* Takes the library's own message |mid|. */
void sim_call_take(struct sim_barrier_call *call, int mid);

#endif
