/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A multiprocessor as one host: this daemon runs on its service node, tasks run on its compute
 * nodes (docs/mpp.md). Which node a task gets, the pool says (pool/pool.h); this file asks the
 * shell for nodes, lets spawns wait for them in the order in which they came, and gives nodes back.
 *
 * A task on a node has a tid of its own kind (tid_is_node()): its node and its place there can be
 * read from it.
 */
#ifndef CORE_TASKS_MPP_H
#define CORE_TASKS_MPP_H

#include "core/timer.h"
#include "pool/pool.h"

struct node;
struct child;
struct event;
struct strbuf;
struct wait;

enum mpp_state {
    MPP_NONE,    /* an ordinary host */
    MPP_OPENING, /* the shell looks how many nodes there are */
    MPP_READY,
    MPP_BROKEN   /* there are none: every spawn on nodes fails */
};

struct mpp_node {
    char *listed;   /* its name by its number, where the machine says so */
    char *name;     /* while it is held */
    uint32_t rounds[POOL_PLACES_MAX]; /* of the next tid of each place: pool_address() */
};

/* A part of struct node. */
struct mpp {
    enum mpp_state state;
    struct pool pool;
    struct mpp_node *nodes;  /* pool.count */
    struct pool_want want;   /* asked of the shell under |ticket|; 0 = nothing */
    uint64_t ticket;
    bool was_refused;        /* who waits longest gets what there is */
    struct timer idle;
};

/* EVENT_START of the daemon is over, it is a host. */
void mpp_begin(struct node *node);
void mpp_fini(struct node *node);
/* Tasks of a spawn with |flags| go to compute nodes. */
bool mpp_is_meant(const struct node *node, uint32_t flags);
/* Starts the part |wait|, whose request it keeps, when there are nodes for it. */
void mpp_start(struct node *node, struct wait *wait);
/* A free tid for a task at |place|; 0 = none. */
uint32_t mpp_tid(struct node *node, struct pool_place place);
/* The process at |place| is gone, or never was. */
void mpp_leave(struct node *node, struct pool_place place);
/* The one on a compute node whose process is |pid|, or NULL. */
const struct child *mpp_child(const struct node *node, uint32_t pid);
uint64_t mpp_allocation(const struct node *node, struct pool_place place);
const char *mpp_node_name(const struct node *node, struct pool_place place);
/* For people: lines about all nodes, for the report of this host; or a record for each that is
 * ours. */
void mpp_report(const struct node *node, struct strbuf *report);
void mpp_report_nodes(const struct node *node, struct strbuf *report);

/* Events. */
void mpp_opened(struct node *node, const struct event *event);
void mpp_allocated(struct node *node, const struct event *event);
void mpp_lost(struct node *node, const struct event *event);
void mpp_timer(struct node *node, struct timer *timer);

#endif
