/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_addhosts(). The request travels through the log (core/replicated/command.h), and the master
 * runs it as a job (core/add/add.h). The answer has a host tid or an error for each name, or
 * PvmAlready while another such request adds one of its hosts. It waits up to ADD_ANSWER_NS until
 * all hosts know the new ones. */
#ifndef CORE_ADD_ADDHOSTS_H
#define CORE_ADD_ADDHOSTS_H

#include "core/messages/service_msg.h"
#include "core/state/wait.h"

/* TM_ADDHOSTS. */
void addhosts_request(struct node *node, struct conn *conn, const struct message *message);
/* TM_AGENT. */
void agent_request(struct node *node, struct conn *conn, const struct message *message);
/* SM_ADD: the same request from the resource manager. */
void addhosts_for_manager(struct node *node, struct service_msg *service_msg);
/* DM_ADDHOSTS, at the master. */
void addhosts_work(struct node *node, const struct command_id *id, const struct message *request);
/* Records the answer after CMD_HOSTS_ADD was applied. Returns 0, or -1 without memory. */
int added_answer(struct node *node, struct command_origin *origin,
                 const struct wire_cmd_hosts_add *add);

#endif
