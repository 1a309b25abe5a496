/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of states and moves. */
#include "core/state/node_state.h"

#include "core/state/state.h"

#define TO(state) (1U << NODE_##state)

static const struct {
    const char *name;
    unsigned moves;
} states[] = {
    [NODE_CREATED] = {"CREATED", TO(JOINING) | TO(RUNNING) | TO(HALTING) | TO(STOPPED)},
    [NODE_JOINING] = {"JOINING", TO(RUNNING) | TO(HALTING) | TO(STOPPED)},
    [NODE_RUNNING] = {"RUNNING", TO(HALTING) | TO(LOST) | TO(STOPPED)},
    [NODE_HALTING] = {"HALTING", TO(STOPPED)},
    [NODE_LOST] = {"LOST", TO(STOPPED)},
    [NODE_STOPPED] = {"STOPPED", 0},
};

bool node_move(struct node *node, enum node_state to)
{
    if (!(states[node->state].moves & 1U << to))
        return false;
    node_log(node, LOG_LEVEL_INFO, "daemon: %s -> %s", states[node->state].name, states[to].name);
    node->state = to;
    return true;
}
