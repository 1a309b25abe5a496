/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies the fields of each task that a shell may see. */
#include "core/tasks/task_view.h"

#include "core/state/state.h"
#include "core/tasks/child.h"

void task_view_each(const struct node *node, task_visit_f visit, void *context)
{
    TASKS_EACH(task, &node->tasks) {
        const bool is_far = task->conn ? task->conn->is_far : task->child && task->child->is_far;
        visit(context, &(struct task_view){.tid = task->tid,
                                           .parent = task->parent,
                                           .pid = is_far ? 0 : task->pid,
                                           .conn = task->conn ? task->conn->id : 0,
                                           .name = task->name,
                                           .is_starting = task->state == TASK_STARTING,
                                           .is_enrolled = task->state == TASK_CONNECTED,
                                           .is_traced = task->sinks[1].tid > 0});
    }
}
