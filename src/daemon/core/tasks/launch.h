/* SPDX-License-Identifier: BSD-3-Clause */
/* The queue of children waiting to be started. They start in order, LAUNCH_BATCH at a time, and
 * a timer lets the shell serve its sockets between batches, or thousands would make this host look
 * dead. None starts while the host has no lease.
 *
 * A start on this machine may hang on a file server. So the shell gets at most LAUNCH_WINDOW
 * children of one spawn at a time. Its other children wait in wait->aside, and other spawns pass
 * them. */
#ifndef CORE_TASKS_LAUNCH_H
#define CORE_TASKS_LAUNCH_H

#include "base/list.h"
#include "core/state/handlers.h"
#include "core/state/timer.h"

struct child;
struct wait;

/* The daemon serves its sockets between two batches. */
enum { LAUNCH_BATCH = 48, LAUNCH_WINDOW = 8 };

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
/* Call when a child of the WAIT_START |wait| has started or failed. */
void launch_resolved(struct node *node, struct wait *wait);
/* Starts the next children. Call at the end of every step. */
void launch_run(struct node *node);
timer_handler launch_timer;

#endif
