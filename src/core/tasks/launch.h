/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The queue of children whose processes are still to be started. Starting a process takes the shell
 * up to milliseconds, in which the daemon gives no sign of life: a spawn of thousands at once would
 * have its host taken for dead. So processes start in order, LAUNCH_BATCH at a time, and after each
 * batch a deadline lets the shell turn to its sockets. None starts while the host has no lease.
 */
#ifndef CORE_TASKS_LAUNCH_H
#define CORE_TASKS_LAUNCH_H

#include "base/list.h"
#include "core/timer.h"

struct node;
struct child;

enum { LAUNCH_BATCH = 16 };

/* A part of struct node. */
struct launches {
    struct list queue;  /* struct child */
    unsigned in_batch;  /* started since the last deadline */
    struct timer timer; /* TIMER_LAUNCH */
};

void launches_init(struct launches *launches);
/* |child| belongs to a WAIT_START that holds its request. child_destroy() takes it out. */
void launch_queue(struct node *node, struct child *child);
/* At the end of every step. */
void launch_run(struct node *node);
void launch_timer(struct node *node, struct timer *timer);

#endif
