/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The tasker of this host (PLG-2): a task that starts the processes of others, under whatever
 * limits it likes. The daemon finds the program, as for one it starts itself, and hands it over;
 * that it runs is taken for granted, as ever; its end is what the tasker says.
 *
 * When the tasker is gone, its processes that are connected go on, and end with their connection.
 * Whether the others run nobody can know any more: they count as ended, and if one comes after all
 * it is refused. So no task is ever started twice.
 */
#ifndef CORE_TASKS_TASKER_H
#define CORE_TASKS_TASKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct node;
struct child;
struct event;
struct service_msg;

enum { TASKER_COOKIES_MAX = 256 };

/* A part of struct node. */
struct taskers {
    size_t child_count;                   /* children that a tasker has */
    uint64_t cookies[TASKER_COOKIES_MAX]; /* of the last that were given up */
    size_t next_cookie;
};

/* Who starts the next process of this host: its tid, 0 = the daemon. */
uint32_t tasker_now(const struct node *node);
/* EVENT_CHILD_FOUND. */
void tasker_found(struct node *node, const struct event *event);
/* SM_TASKX. */
void tasker_says_ended(struct node *node, struct service_msg *service_msg);
/* Task |tid| ended: if it had children, nobody tells of them any more. */
void tasker_gone(struct node *node, uint32_t tid);
/* The task that waited for |cookie| was given up. */
bool tasker_gave_up(const struct node *node, uint64_t cookie);

#endif
