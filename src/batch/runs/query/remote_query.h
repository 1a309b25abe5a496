/* SPDX-License-Identifier: BSD-3-Clause */
/* Reaches a detached run from a computer that is not in its virtual machine, or whose virtual
 * machine has ended. A private virtual machine adds the hosts of the locator, by the usual logins,
 * and starts a task on each that relays to a query server there (runs/query/query_server.h). */
#ifndef RUNS_QUERY_REMOTE_QUERY_H
#define RUNS_QUERY_REMOTE_QUERY_H

#include "durable/locator.h"
#include "run/options/options.h"
#include "runs/query/child_channel.h"

#define REMOTE_QUERY_MACHINE "visit-"

struct remote_visit {
    const struct locator *locator;
    const struct options *options; /* with the hosts; NULL = those of the locator */
    const char *machine;           /* the beginning of the private machine's name */
    const char *speaker;           /* of its notes */
    const struct strbuf *refused;  /* word list: hosts of the locator to leave alone; or NULL */
};

/* Appends the hosts of the locator to the host list, with this computer's own logins if it has any;
 * with |wants_all| also those without a name. */
void remote_query_hosts(const struct locator *locator, bool wants_all, struct options *options);
/* The visitor: the function of a child channel, whose context is a struct remote_visit. Sends a
 * RECORD_WORKER_NEW with the tid and the host of each query task, an ANSWER_REFUSED for each host
 * that has refused the login, then RECORD_SETTLED, and then relays. */
void remote_query(struct channel *channel, void *context);
/* For |reach| of a struct query: opens a visitor to that one computer. */
uint64_t remote_query_reach(struct child_channel *child, const struct locator *locator,
                            const char *computer);
int query_task_main(const char *name, uint64_t id, const char *machine);

#endif
