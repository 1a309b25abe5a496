/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's part in the order of one task's messages to one host (client/fence.h). It delivers
 * fences, and tells its tasks whether they must follow causes
 * (client/chain.h). It also keeps the last cause of a task for those that watch its end. */
#ifndef CORE_MESSAGES_FENCES_H
#define CORE_MESSAGES_FENCES_H

#include "core/state/state.h"

/* Gives |fence| to a task of this host. No fence gets an earlier time than one before it. */
void fences_deliver(struct node *node, const struct frame *fence);
/* Call after the answer to the enrolment. */
void fences_task_enrolled(struct node *node, struct conn *conn);
/* Precedes the notice to the local task |watcher| that |task| has ended. */
void fences_before_notice(struct node *node, const struct task *task, uint32_t watcher);

/* TM_CAUSE. */
task_handler cause_request;

#endif
