/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvmsim barriers`: the members of one group run the same program of barriers, tries and
 * agreements (libpvm/private.h), and faults strike in the middle of a step. Under any of them:
 * - nobody passes a step before all have called it;
 * - all survivors get the same result of each step, and the same view;
 * - a step fails only after the loss of a member;
 * - every call is answered.
 *
 * In `pvmsim tokens` they share memory, soon run the rounds themselves (barrier_call.h), and send a
 * message before each barrier. One may also die between any two of its own messages. Then also:
 * - a barrier overtakes no message. Once the group has changed that holds for a second, and beside
 *   an old host for tokens only;
 * - in a run without faults no barrier waits for the end of anybody's patience. */
#ifndef SIM_BARRIER_H
#define SIM_BARRIER_H

#include "sim/script.h"

struct sim_barrier_outcome {
    enum sim_verdict verdict;
    char reason[512];
    bool has_tokens;                                     /* set by the caller */
    uint64_t passes, views, by_tokens, failures, faults; /* added to */
};

/* |write| gets the lines of the classes in |shown|. */
void sim_barrier_run(uint64_t seed, uint32_t shown, void (*write)(void *context, const char *line),
                     void *context, struct sim_barrier_outcome *outcome);

#endif
