/* SPDX-License-Identifier: BSD-3-Clause */
/* The queue of children waiting to be started. Each start may block the shell for milliseconds, so
 * thousands at once would make this host look dead. Children therefore start in order, LAUNCH_BATCH
 * at a time, and a timer lets the shell serve its sockets between batches. None starts while the
 * host has no lease. */
#ifndef CORE_TASKS_LAUNCH_H
#define CORE_TASKS_LAUNCH_H

#include "base/list.h"
#include "core/state/timer.h"

#include <stdbool.h>

struct node;
struct child;

/* The daemon serves its sockets between two batches. */
enum { LAUNCH_BATCH = 48 };

/* A part of struct node. */
struct launches {
    struct list queue;  /* struct child */
    unsigned in_batch;  /* started since the last deadline */
    bool was_used;      /* this daemon has started a child */
    struct timer timer; /* TIMER_LAUNCH */
};

void launches_init(struct launches *launches);
/* Queues |child|, whose WAIT_START holds the request. child_destroy() dequeues it. */
void launch_queue(struct node *node, struct child *child);
/* Starts the next children. Call at the end of every step. */
void launch_run(struct node *node);
void launch_timer(struct node *node, struct timer *timer);

#endif
