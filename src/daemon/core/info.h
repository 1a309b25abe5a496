/* SPDX-License-Identifier: BSD-3-Clause */
/* Queries about hosts and tasks (pvm_config, pvm_tasks, pvm_pstat, pvm_mstat, pvm_hostsync, this
 * host's addresses), and pvm_sendsig. The daemon answers from its own tables, or asks the daemons
 * concerned and collects their answers (core/state/wait.h).
 *
 * A *_request handles a task's message, a *_question that of another daemon, and an *_answer the
 * reply to it. */
#ifndef CORE_INFO_H
#define CORE_INFO_H

#include "core/state/wait.h"

task_handler config_request;
task_handler reach_request;
task_handler tasks_request;
task_handler pstat_request;
task_handler mstat_request;
task_handler hostsync_request;
task_handler signal_request;

peer_handler tasks_question;
peer_handler tasks_answer;
peer_handler pstat_question;
peer_handler mstat_question;
peer_handler status_answer;
peer_handler clock_question;
peer_handler clock_answer;
peer_handler signal_message;

/* For wait_rules in core/node.c. */
void status_part_lost(struct node *node, struct wait *wait, struct wait_part *part);
finish_handler status_finish;
finish_handler tasklist_finish;
finish_handler clock_finish;

#endif
