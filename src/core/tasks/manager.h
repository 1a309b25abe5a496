/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The resource manager as daemons see it (PLG-3). Tasks ask it instead of their daemon (the
 * library: client/manager.c); it starts tasks and adds hosts through the daemons, which tell it
 * what ends and who comes by itself.
 */
#ifndef CORE_TASKS_MANAGER_H
#define CORE_TASKS_MANAGER_H

#include "core/messages/service_msg.h"
#include "core/wait.h"

/* SM_EXEC: start these tasks here. SM_ADD: add these hosts. SM_HANDOFF: another task is the manager
 * from now on. */
void manager_exec(struct node *node, struct service_msg *service_msg);
void manager_add(struct node *node, struct service_msg *service_msg);
void manager_handoff(struct node *node, struct service_msg *service_msg);
/* What a request of it came to: a DM_SPAWNED or a TM_ADDED. */
void manager_answer(struct node *node, const struct asker *asker, const struct message *message);

/* A task that no daemon started has enrolled here. */
void manager_task_came(struct node *node, const struct task *task);
void manager_task_ended(struct node *node, const struct task *task);
/* Host |number| left the table; said once, by the master. */
void manager_host_gone(struct node *node, uint32_t number);

#endif
