/* SPDX-License-Identifier: BSD-3-Clause */
/* All copies of a service: it starts their agents, takes the messages, and leads each entry to its
 * copy. A copy stays in the table when its agent has ended, and its host can get a new one. */
#ifndef RUN_COPIES_FLEET_H
#define RUN_COPIES_FLEET_H

#include "run/copies/host_copy.h"

/* Begins as zeros, but for |hub|. */
struct fleet {
    struct hub hub;
    bool copies_everywhere; /* --all-copy */
    struct map copies;      /* by their numbers, from 1 */
    struct map agents;      /* the same by tid, while the agent lives */
    bool is_ending;         /* no further task is let in */
    bool is_cut_off;        /* the daemon is gone, or halts */
    struct transfer_timer timer;
};

#define FLEET_EACH(copy, fleet) MAP_EACH(struct host_copy, copy, &(fleet)->copies)

/* Returns the copy of that daemon's host, after starting its agent if it has none. */
struct host_copy *fleet_provide(struct fleet *fleet, int host_tid);
/* Serves agents and entries until no agent is busy, and |fd| is -1 or has input. */
void fleet_serve(struct fleet *fleet, int fd);
/* Prints the |line| about a long transfer, if that is due. Returns false if the launcher no longer
 * needs new copies. |context| is the fleet. */
bool fleet_tell_progress(void *context, const struct strbuf *line);

#endif
