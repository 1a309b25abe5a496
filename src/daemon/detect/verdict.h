/* SPDX-License-Identifier: BSD-3-Clause */
/* The leader's decision to remove a suspect. Private to this folder; times are in times.h.
 *
 * In an inquiry the leader asks all current and recent voters when they last heard from the
 * suspect, and they probe it. A sign of life within FRESH ends the inquiry. Otherwise the leader
 * asks again, at the latest when the newest sign is REMOVE old.
 *
 * It removes the suspect when all answers report REMOVE of silence and form a majority in each
 * relevant configuration (lease.h). It waits until GIVE_UP for the other live voters, because the
 * suspect may reach only them. */
#ifndef DETECT_VERDICT_H
#define DETECT_VERDICT_H

#include "detect/state.h"

/* Opens an inquiry, unless one is open or we heard from |member| recently. */
void verdict_open(struct detect *detect, struct member *member);
/* Reports DETECT_REMOVE until |member| is removed. */
void verdict_mark_for_removal(struct detect *detect, struct member *member);
/* Frees the inquiry, if any. */
void verdict_drop(struct member *member);
void verdict_drop_all(struct detect *detect);
void verdict_run(struct detect *detect);
uint64_t verdict_deadline(const struct detect *detect);
/* Allows more time for answers after this daemon did not run. */
void verdict_postpone(struct detect *detect);

void verdict_receive_suspected(struct detect *detect, const struct wire_dm_suspected *suspected);
void verdict_receive_ask(struct detect *detect, uint64_t from,
                         const struct wire_dm_ask_heard *asked);
void verdict_receive_last(struct detect *detect, uint64_t from,
                          const struct wire_dm_last_heard *last);

#endif
