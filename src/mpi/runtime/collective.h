/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the schedules of collective calls. Blocking, nonblocking and persistent calls take the same
 * way. */
#ifndef RUNTIME_COLLECTIVE_H
#define RUNTIME_COLLECTIVE_H

#include "runtime/request.h"
#include "schedule/schedule.h"

/* The arguments of a call. Those that it lacks are 0. */
struct collective_key {
    enum {
        KEY_BARRIER,
        KEY_BROADCAST,
        KEY_ALLREDUCE,
        KEY_ALLTOALL,
        KEY_ALLGATHER,
        KEY_REDUCE_SCATTER
    } call;
    int root;
    struct op *op;
    struct region from, to;
};

/* The first collective call of a run. The ranks learn whether each has a processor of its own. */
void collectives_open(void);
/* Returns an empty schedule for the next collective call on |comm|. |op| may be NULL. */
struct schedule *collective_begin(struct comm *comm, struct op *op);
/* The same for a call whose schedule follows from |key| and |comm| alone. If a recent call was
 * alike, the schedule has its steps already, and the caller adds none. */
struct schedule *collective_begin_like(struct comm *comm, const struct collective_key *key);
/* Drops the schedules of recent calls, which keep their communicators. */
void collectives_forget(void);
/* Keeps |comm| until the schedule has ended, because it writes there. */
void collective_keep(struct schedule *schedule, struct comm *comm);
/* Runs the schedule and frees it. If |request| is NULL, it waits for the end. Otherwise
 * *|request| is NULL, or points to |collective_to_persist|, and then becomes a persistent request
 * that holds the schedule. Returns MPI_SUCCESS or an error class. */
int collective_run(struct schedule *schedule, struct request **request);
extern struct request collective_to_persist;
/* Starts such a request, which is inactive. */
void collective_start(struct request *request);
/* The result of a nonblocking call, from its request's transfer. */
int collective_outcome(const struct transfer *transfer);

#endif
