/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_delhosts() (API-11). The request travels to the master (core/replicated/command.h), which
 * checks each name and removes the valid hosts (core/hosts/leave.h). The result for a name is 0,
 * PvmNoHost, PvmDupHost (named twice) or PvmBadParam ("." or the last host). */
#ifndef CORE_HOSTS_DELETE_H
#define CORE_HOSTS_DELETE_H

#include "core/state/state.h"

/* TM_DELHOSTS. */
task_handler delhosts_request;
/* DM_DELHOSTS, at the master. */
void delhosts_work(struct node *node, const struct command_id *id, const struct message *request);

#endif
