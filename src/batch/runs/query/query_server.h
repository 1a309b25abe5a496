/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Answers the user's requests (runs/journal/request.h) about a detached run, in a process of its
 * own on one computer. If the run's virtual machine is there, it passes them to the controller, and
 * to the next one after a loss. Else it reads the newest journal in the run's folder.
 *
 * Each request comes in a RECORD_BATCH, and its answer in one with the same number.
 */
#ifndef RUNS_QUERY_QUERY_SERVER_H
#define RUNS_QUERY_QUERY_SERVER_H

#include "durable/locator.h"
#include "runs/query/child_channel.h"

/* The number of a REQUEST_FIND that asks for the files alone. */
enum { FIND_STORED = 1 };

struct query {
    const char *name;
    uint64_t id;         /* 0 = the latest run of the name */
    const char *machine; /* a PVM_VMID to try; NULL = that of the environment */
    bool outlasts; /* a suspension of its host; else the server ends, and the client looks anew */
    /* For REQUEST_FORWARD. Returns the number of a query server on |computer| in |child|, or 0. */
    uint64_t (*reach)(struct child_channel *child, const struct locator *locator,
                      const char *computer);
};

/* Serves |channel| until it ends or brings a RECORD_WORKER_END. |context| is the query. */
void query_server_main(struct channel *channel, void *context);
/* Adds the runs of this computer and of all its machines to the table (runs/journal/known_runs.h).
 * This process must be no task. */
void query_server_list(struct map *runs);
/* Makes this process a task, if the environment names a machine with a majority. */
bool query_server_join(void);
/* The same, but says nothing of a lost majority. With |ends| the loss ends this process. */
bool query_server_join_quietly(bool ends);

#endif
