/* SPDX-License-Identifier: BSD-3-Clause */
/* The master's part in ending a view (core/tables/view.h).
 *
 * The first report of a host that has stopped closes the view, which stops the others. When all its
 * hosts have reported or were removed, the master knows the last barrier that any has passed. All
 * members had arrived at that barrier, so the command that ends the view releases the calls that
 * still wait there. Hence a barrier succeeds for all surviving members or for none.
 *
 * Calls for the following barrier become a pending barrier at once. They were first, and so set the
 * count. Nothing here is replicated: hosts report again to each new master. */
#ifndef CORE_GROUPS_VIEW_END_H
#define CORE_GROUPS_VIEW_END_H

#include "core/state/handlers.h"
#include "core/tables/group.h"

/* A part of struct group_calls, initially zero. */
struct view_ends {
    struct map by_group; /* id -> struct view_end */
};

/* DM_STOPPED. */
peer_handler stopped_message;
/* Proposes to close and to end views. Returns false if it must be called again in the next step. */
bool view_ends_run(struct node *node);
/* Call when this daemon stops being the master. */
void view_ends_fini(struct node *node);

#endif
