/* SPDX-License-Identifier: BSD-3-Clause */
/* Shows the table of tasks to a shell that answers the inquiry "tasks" (core/inquiry.h). */
#ifndef CORE_TASKS_TASK_VIEW_H
#define CORE_TASKS_TASK_VIEW_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct task_view {
    uint32_t tid;
    int32_t parent;
    uint32_t pid;  /* 0 = unknown, or on another machine */
    uint64_t conn; /* valid if |is_enrolled| */
    const char *name;
    bool is_starting;
    bool is_enrolled;
    bool is_traced;
};

/* |task| is valid during the call, which must not pass events to the node. */
typedef void (*task_visit_f)(void *context, const struct task_view *task);
void task_view_each(const struct node *node, task_visit_f visit, void *context);

#endif
