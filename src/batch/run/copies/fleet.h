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
    bool has_prepared, has_told_home;
    struct map copies;        /* by their numbers, from 1 */
    struct map agents;        /* the same by tid, while the agent lives */
    int serving_tid;          /* of the daemon of --share, once its directory is there */
    struct host_copy *served; /* its copy; nullptr if the service's computer serves the folder */
    bool is_ending;           /* no further task is let in */
    bool is_cut_off;          /* the daemon is gone, or halts */
    struct transfer_timer timer;
};

#define FLEET_EACH(copy, fleet) MAP_EACH(struct host_copy, copy, &(fleet)->copies)

/* Returns the copy of that daemon's host, after starting its agent if it has none. */
struct host_copy *fleet_provide(struct fleet *fleet, int host_tid);
/* Makes the one copy of --share, unless the folder itself is served. */
void fleet_provide_served(struct fleet *fleet);
/* Serves agents and entries until no agent is busy, and |fd| is -1 or has input. A request that
 * concerns only some hosts does not wait for the others. */
void fleet_serve(struct fleet *fleet, int fd);
/* Serves them until the copies of |hosts| are not busy, or with "" until all reports are here. */
void fleet_serve_hosts(struct fleet *fleet, const char *hosts);
/* These two do host_copy_recall() and host_copy_close() for all copies, and serve them. */
void fleet_recall(struct fleet *fleet, unsigned flags);
void fleet_close(struct fleet *fleet);
/* Answers with FOLDER_LOST if the served copy is lost. */
void fleet_answer_lost_directory(struct fleet *fleet);
/* Prints the |line| about a long transfer, if that is due. Returns false if the launcher no longer
 * needs new copies. |context| is the fleet. */
bool fleet_tell_progress(void *context, const struct strbuf *line);

/* These take the number of a site or place: run/copies/usage.h. The first gives nullptr for 0. */
const struct host_copy *fleet_copy_of(const struct fleet *fleet, uint32_t site);
const struct site_report *fleet_report_of(const struct fleet *fleet, uint32_t site);
uint32_t fleet_place_of(const struct fleet *fleet, uint32_t site);
const char *fleet_host_of(const struct fleet *fleet, uint32_t site);

/* After files were fetched: names the places in which others remain. */
void fleet_explain_lost_files(struct fleet *fleet, const char *hosts);
/* After |hosts| were judged. A host that has come back has a new copy; if |spares_returned|, its
 * old one is no failure. */
void fleet_explain_losses(struct fleet *fleet, const char *hosts, bool spares_returned);

#endif
