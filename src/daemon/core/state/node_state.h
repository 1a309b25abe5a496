/* SPDX-License-Identifier: BSD-3-Clause */
/* The life of a daemon. The table in node_state.c lists the states and the moves between them.
 *
 *     CREATED -> JOINING -> RUNNING -> HALTING -> STOPPED
 *                              |
 *                              +-----> LOST
 *
 * The founder does not join. A halt may begin before RUNNING, and a stop anywhere. No move leads
 * back: a lost host joins again as a new node. */
#ifndef CORE_STATE_NODE_STATE_H
#define CORE_STATE_NODE_STATE_H

#include <stdbool.h>

struct node;

enum node_state {
    NODE_CREATED, /* before EVENT_START */
    NODE_JOINING, /* until the host table contains this daemon */
    NODE_RUNNING,
    NODE_HALTING, /* ends its tasks */
    NODE_LOST,    /* removed as failed: ignores events until node_rejoin() */
    NODE_STOPPED  /* after EFFECT_STOP: ignores events */
};

/* The only function that changes node->state; it logs the move. Returns false, and does nothing, if
 * the table has no such move. */
bool node_move(struct node *node, enum node_state to);

#endif
