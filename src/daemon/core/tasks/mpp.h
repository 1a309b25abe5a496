/* SPDX-License-Identifier: BSD-3-Clause */
/* A multiprocessor as one host: the daemon runs on its service node and tasks run on its compute
 * nodes (pvm-mpp(7)). The pool (pool/pool.h) chooses the node of each task. This file requests
 * nodes from the shell, lets spawns wait for them in order of arrival, and returns nodes.
 *
 * A spawn waits in the scheduler's queue only if it cannot start otherwise and no task runs on the
 * nodes. Else the request is brief, and the spawn then makes do with the nodes already held. Under
 * the policy `parts` it always waits, since the nodes held are no larger than their tasks need. */
#ifndef CORE_TASKS_MPP_H
#define CORE_TASKS_MPP_H

#include "base/map.h"
#include "core/state/timer.h"
#include "pool/pool.h"

struct node;
struct child;
struct conn;
struct event;
struct message;
struct strbuf;
struct wait;

enum mpp_state {
    MPP_NONE,    /* an ordinary host */
    MPP_OPENING, /* the shell lists the nodes */
    MPP_READY,
    MPP_BROKEN /* it found none; the next spawn tries again */
};

struct mpp_node {
    char *listed;                     /* the machine's name for this number, if it has one */
    char *name;                       /* while it is held */
    uint32_t rounds[POOL_TID_PLACES]; /* of the next tid of each place: pool_address() */
};

/* A part of struct node. */
struct mpp {
    enum mpp_state state;
    struct pool pool;
    struct mpp_node *nodes; /* pool.count */
    uint64_t ticket;        /* of the request under way; 0 = none */
    struct pool_want want;
    bool is_named;        /* that request names its nodes */
    bool may_queue;       /* it may wait without a limit */
    uint64_t retry_at_ns; /* until then only spawns that lack room ask the scheduler again */
    struct timer idle;
    struct map demands; /* by key: wire/demand.h */
    struct timer review;
};

/* Called when the daemon has become a host. */
void mpp_begin(struct node *node);
void mpp_fini(struct node *node);
/* Returns true if the tasks of a spawn with |flags| go to compute nodes. */
bool mpp_is_meant(const struct node *node, uint32_t flags);
/* Starts the tasks of the WAIT_START |wait| once there are nodes for them. */
void mpp_start(struct node *node, struct wait *wait);
/* The task on |conn| is gone or gives up: the parts of its spawns stop waiting for nodes. */
void mpp_abandon(struct node *node, const struct conn *conn);
/* Likewise for the parts of |peer|'s spawn |number|, or of all its spawns if that is 0. */
void mpp_cancel(struct node *node, uint64_t peer, uint32_t number);
/* TIMER_CANCELLED: refuses the tasks of a cancelled part and withdraws its request for nodes. */
void mpp_cancelled_timer(struct node *node, struct timer *timer);
/* Returns a free tid for a task at |place|, or 0. */
uint32_t mpp_tid(struct node *node, struct pool_place place);
/* The process at |place| has ended or did not start. */
void mpp_leave(struct node *node, struct pool_place place);
/* Returns the child on a compute node whose process is |pid|, or NULL. */
const struct child *mpp_child(const struct node *node, uint32_t pid);
uint64_t mpp_allocation(const struct node *node, struct pool_place place);
const char *mpp_node_name(const struct node *node, struct pool_place place);
/* Add lines about the pool to the report of this host, or a record for each node held. */
void mpp_report(const struct node *node, struct strbuf *report);
void mpp_report_nodes(const struct node *node, struct strbuf *report);

/* Answers the |words| of wire/demand.h. With |seconds| the demand only lapses that soon. */
void mpp_state_demand(struct node *node, const char *words, uint32_t seconds,
                      struct strbuf *report);

/* Events, and DM_SPAWN_CANCEL. */
void mpp_opened(struct node *node, const struct event *event);
void mpp_queued(struct node *node, const struct event *event);
void mpp_allocated(struct node *node, const struct event *event);
void mpp_lost(struct node *node, const struct event *event);
void mpp_ended(struct node *node, const struct event *event);
void mpp_limited(struct node *node, const struct event *event);
void mpp_timer(struct node *node, struct timer *timer);
void mpp_cancel_message(struct node *node, uint64_t peer, const struct message *message);

#endif
