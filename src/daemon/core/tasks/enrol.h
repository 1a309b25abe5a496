/* SPDX-License-Identifier: BSD-3-Clause */
/* Handlers of TM_ENROL, TM_EXIT and TM_SETSINKS. A spawned process claims its task by a cookie; any
 * other process gets a new task. A refusal carries PvmBadVersion, PvmSysErr, PvmOutOfRes or
 * PvmNoMem with a text, and closes the connection. */
#ifndef CORE_TASKS_ENROL_H
#define CORE_TASKS_ENROL_H

#include "core/state/state.h"

task_handler enrol_request;
task_handler exit_request;
task_handler setsinks_request;
/* Answers the TM_ENROL that came before |child| was reported as started, if there is one. */
void enrol_resume(struct node *node, const struct child *child);
/* Tells |task| whether this host is suspended: TM_SUSPENDED. */
void enrol_tell_suspension(struct node *node, const struct task *task);

#endif
