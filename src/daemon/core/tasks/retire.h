/* SPDX-License-Identifier: BSD-3-Clause */
/* Retires the tids of this host, so that a new holder is a new peer for everybody, and nobody keeps
 * anything for a task that ended long ago (docs/decisions/0080).
 *
 * The tid of an ended task is *retiring*, and is not given out. After each batch of ends the daemon
 * asks all hosts about its retiring tids, in rounds. A tid passes two steps:
 *
 *   draining  until no daemon has a frame from it or to it
 *   quiet     each daemon drops its counts and has its tasks forget it (core/messages/contact.h);
 *             until it is no task's contact, parent or sink, and in no group
 *
 * Then it is free. If somebody uses a tid that has no task, it retires again. */
#ifndef CORE_TASKS_RETIRE_H
#define CORE_TASKS_RETIRE_H

#include "base/map.h"
#include "core/state/handlers.h"
#include "core/state/timer.h"

struct retiring {
    struct map tids;      /* with the flags of retire.c */
    size_t fresh;         /* tids that came since the last rounds were started */
    unsigned rounds_left; /* to run, one after the other */
    bool is_asking;       /* a round is under way */
    bool is_short;        /* a task got no tid since the last round */
    struct timer timer;   /* TIMER_RETIRE */
};

void retiring_init(struct retiring *retiring);
void retiring_fini(struct node *node);
/* The number of ends that starts the rounds. */
size_t retire_batch(const struct node *node);
/* Retires |tid|, a tid of this host, unless a task or an ended sender has it. */
void retire_tid(struct node *node, uint32_t tid);
bool retire_has(const struct node *node, uint32_t tid);
/* No tid was free: starts the rounds at once. */
void retire_hurry(struct node *node);

/* TIMER_RETIRE, WAIT_RETIRE, DM_RETIRE and DM_RETIRED. */
timer_handler retire_timer;
finish_handler retire_finish;
peer_handler retire_question;
peer_handler retire_answer;

#endif
