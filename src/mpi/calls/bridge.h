/* SPDX-License-Identifier: BSD-3-Clause */
/* Joins two groups in an intercommunicator, once their leaders have met. */
#ifndef CALLS_BRIDGE_H
#define CALLS_BRIDGE_H

#include "runtime/comm.h"
#include "runtime/meeting.h"

struct bridge {
    struct comm *local;
    int leader;
    struct meeting meeting; /* only the leader has it */
};

/* Checks the communicator and the leader of a call that will need a bridge. */
int bridge_check(const struct bridge *bridge);
/* Gives all members the leader's |error|, with its description. */
int bridge_share(const struct bridge *bridge, int error);
/* All members of both groups call it. */
int bridge_join(const struct bridge *bridge, struct comm **result);

/* Prints the description of |error| unless the handler of |comm| will, but only once. It is for
 * errors whose remedy is to start the program in another way. Returns |error|. */
int bridge_report(const struct comm *comm, int error);
/* Returns such an error if no launcher has started this process. */
int bridge_check_launched(const struct comm *comm);

static inline bool bridge_leads(const struct bridge *bridge)
{
    return bridge->local->group->rank == bridge->leader;
}

#endif
