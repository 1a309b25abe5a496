/* SPDX-License-Identifier: BSD-3-Clause */
/* Barriers of a whole group that its hosts settle among themselves, while its view is open
 * (core/tables/view.h). The master and the log take no part.
 *
 * A host arrives when all its members have called, exchanges tokens (wire/rounds.h), and
 * answers them. In any other case it *stops* for the rest of the view: when the view closes, at a
 * call that is not for the whole group, or when a call has waited for
 * VIEW_PATIENCE_NS. It then tells each master how many barriers it has passed and which calls wait
 * (core/groups/view_end.h). So rounds need no recovery of their own, and the master still sees
 * every barrier that does not fill.
 *
 * The members may take the rounds of their barriers over (core/groups/shm_barrier.h). The host then
 * stops when their shared-memory barrier closes, and its report counts what has passed there. */
#ifndef CORE_GROUPS_VIEW_BARRIER_H
#define CORE_GROUPS_VIEW_BARRIER_H

#include "core/state/handlers.h"
#include "core/tables/group.h"
#include "core/state/timer.h"

struct local_arrivals;
struct shm_barrier_outcome;

#define VIEW_PATIENCE_NS UINT64_C(1000000000)

/* A part of struct group_calls. */
struct view_barriers {
    struct map by_group; /* id -> struct view_barrier */
    struct timer timer;  /* TIMER_PATIENCE: not later than the first end of patience */
};

void view_barriers_init(struct view_barriers *barriers);
void view_barriers_fini(struct node *node);

/* Takes care of the open calls of |group|, whose view has not ended. Returns true if they have
 * passed: they are marked, and the caller answers them. */
bool view_barrier_run(struct node *node, const struct group *group,
                      struct local_arrivals *arrivals);
/* Stops after a handover. |arrivals| has the calls of the members if they all wait. */
void view_barrier_take_back(struct node *node, const struct shm_barrier_outcome *outcome,
                            struct local_arrivals *arrivals);
/* Call after a command or a snapshot has changed any group. */
void view_barriers_review(struct node *node);
/* Call when the master changes or the link to it returns. */
void view_barriers_again(struct node *node);
/* DM_ROUND. */
peer_handler round_message;
timer_handler view_barriers_timer;

#endif
