/* SPDX-License-Identifier: BSD-3-Clause */
/* Introduces the tasks of this host to each other for shared memory. It assigns indexes, forwards
 * offers and descriptors, and reports departures. It never touches the memory (shm/pair.h).
 *
 * A task with the daemon's data signature gets an index at enrolment: its position in the other
 * processes' inboxes. Each task of a pair offers its side once, with TM_ATTACH. An offer to a task
 * that has not enrolled yet waits for it. When a task leaves, its peers get TM_GONE, after the
 * shell has read all that it sent and before any notice of its end. Its index is then free.
 *
 * Tasks on a remote compute node share memory only within that node, and their descriptors stay
 * there (TM_BROKER). */
#ifndef CORE_TASKS_SHARE_H
#define CORE_TASKS_SHARE_H

#include "core/state/state.h"

enum share_side {
    SHARE_ASKED_BY_OTHER = 1, /* it has received an offer but not made its own */
    SHARE_ASKED = 2           /* its offer was forwarded */
};

/* Gives the newly enrolled |conn| an index, if it can use shared memory. */
void share_begin(struct node *node, struct conn *conn, uint32_t signature);
/* Forwards the offers that waited for |task|. */
void share_task_enrolled(struct node *node, struct task *task);
/* Refuses the offers that waited for |task|. */
void share_task_ended(struct node *node, struct task *task);
/* Sends TM_GONE to the peers of |conn|, if any, and frees its index. */
void share_end(struct node *node, struct conn *conn);
/* Free the state without sending anything. */
void share_forget(struct node *node, struct conn *conn);
void share_drop_waiting(struct task *task);

/* TM_ATTACH, TM_WAKE, TM_BROKER. */
task_handler attach_request;
task_handler wake_request;
task_handler broker_request;
/* EVENT_SHARE_ATTACHED. */
event_handler share_attached;

#endif
