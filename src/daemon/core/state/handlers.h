/* SPDX-License-Identifier: BSD-3-Clause */
/* The types of the functions in the tables of core/node.c. A module declares its handlers by them:
 * "task_handler exit_request;" is the function exit_request(). */
#ifndef CORE_STATE_HANDLERS_H
#define CORE_STATE_HANDLERS_H

#include "core/node.h"

struct conn;
struct service_msg;
struct timer;
struct wait;

/* For a message of a task, and for one of another daemon. */
typedef void task_handler(struct node *node, struct conn *conn, const struct message *message);
typedef void peer_handler(struct node *node, uint64_t peer, const struct message *message);
/* For a task's message to the daemon itself: core/messages/service_msg.h. */
typedef void service_handler(struct node *node, struct service_msg *service_msg);
/* Sends the final answer of an open request: core/state/wait.h. */
typedef void finish_handler(struct node *node, struct wait *wait);
/* For an event of the shell, and for a timer that is due. */
typedef void event_handler(struct node *node, const struct event *event);
typedef void timer_handler(struct node *node, struct timer *timer);

#endif
