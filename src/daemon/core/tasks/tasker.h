/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasker of this host (PLG-2): a task that starts processes for the daemon. The daemon finds
 * the program and sends SM_STTASK. As in PVM 3.4 it assumes that the process runs, until the tasker
 * reports its exit.
 *
 * If the tasker ends, its connected tasks continue and end with their connections. The others count
 * as ended, and are refused if they enrol later. They are not restarted, because the spawner has
 * their tids already and two processes must never have the same one. */
#ifndef CORE_TASKS_TASKER_H
#define CORE_TASKS_TASKER_H

#include "core/state/handlers.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { TASKER_COOKIES_MAX = 256 };

/* A part of struct node. */
struct taskers {
    size_t child_count;                   /* children run by a tasker */
    uint64_t cookies[TASKER_COOKIES_MAX]; /* a ring, of abandoned tasks */
    size_t next_cookie;
};

/* The tid of the connected tasker, or 0. */
uint32_t tasker_connected(const struct node *node);
/* EVENT_CHILD_FOUND. */
event_handler tasker_found;
/* SM_TASKX. */
service_handler tasker_task_exited;
/* Call when any task ends. If |tid| was a tasker, releases its children. */
void tasker_gone(struct node *node, uint32_t tid);
/* True if the task with |cookie| was abandoned. */
bool tasker_gave_up(const struct node *node, uint64_t cookie);

#endif
