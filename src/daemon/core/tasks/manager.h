/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemons' side of the resource manager (PLG-3). The library sends requests to the manager
 * instead of the daemon (client/manager.c), because a manager takes the sender for the parent of
 * new tasks. The manager starts tasks and adds hosts through the daemons, which report to it all
 * exits and all tasks that enrol by themselves.
 *
 * Unlike in PVM 3.4, pvm_notify() stays with the daemons: a manager could lose notices by dying, or
 * let them overtake a task's last message (docs/decisions/0009). */
#ifndef CORE_TASKS_MANAGER_H
#define CORE_TASKS_MANAGER_H

#include "core/messages/service_msg.h"
#include "core/state/wait.h"

/* SM_EXEC: start these tasks here. SM_HANDOFF: another task is the manager from now on. For
 * SM_ADD see core/add/addhosts.h. */
service_handler manager_exec;
service_handler manager_handoff;
/* Sends a DM_SPAWNED or TM_ADDED to the manager as SM_EXECACK or SM_ADDACK. */
void manager_answer(struct node *node, const struct asker *asker, const struct message *message);

/* Report a task that enrolled without being spawned, and the end of any task. */
void manager_task_enrolled(struct node *node, const struct task *task);
void manager_task_ended(struct node *node, const struct task *task);
/* Reports the removal of host |number|, if this daemon is the master. */
void manager_host_gone(struct node *node, uint32_t number);

#endif
