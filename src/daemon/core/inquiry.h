/* SPDX-License-Identifier: BSD-3-Clause */
/* Diagnostics for users (pvm_inquire). The host concerned answers each topic with text:
 *
 *     host    its role, uptime and counters
 *     tasks   the state and resource usage of its tasks (pvmd/tasks/samples.h)
 *     changes "host", and those records of "tasks" that have changed
 *     mixed   whether the hosts' releases may differ
 *     absent  the hosts that are being added or were deleted, and whether this one is suspended
 *     voters  the voters that it knows, with their weights
 *     lost    the hosts that were removed without being deleted (core/hosts/losses.h)
 *     teams   the teams, and the seats for which they wait (core/teams/report.h)
 *     added   how far the master has come with each new host (core/add/add_progress.h)
 *     line LINE: the host that a line of a hostfile means (core/add/identify.h)
 *     versions "host", without the hosts that do not answer within 2 s
 *     settings the variables that are set for it, or by its options (base/settings.def)
 *     ended   its recently ended tasks and their resource usage
 *     owned   its tasks that have an owner (core/tasks/owner.h)
 *     owner   whether an owner was killed
 *     leaving its ended tasks whose messages are still under way
 *     inventory FOLDER, folder FOLDER: list the caller's folder, and compare a host's own folder
 *             with that list (os/inventory.h); without the hosts that take over 5 s
 *     marked VARIABLE=VALUE: its name, if a task or another process of the user's there has that
 *             variable of base/checkpoint.h
 *     paths   the hosts that it does not reach by plain UDP (pvmd/carry/paths.h)
 *     log     the last lines of its log file
 *     wait    the call in which a task is blocked
 *     stack   a task's stack, from a debugger
 *     unqueue no text; the task's spawns stop waiting for compute nodes
 *     nodes   its allocated compute nodes and their tasks (core/tasks/mpp.h)
 *     "gates" the pending barriers and their missing members, from the master
 *
 * All but log, stack, inventory and folder are reports (base/report.h). EFFECT_LOOK fetches facts
 * from the shell.
 *
 * For "wait" the daemon asks the task itself (TM_ASK); a task that does not reply is running its
 * own code. Publishing each wait in shared memory would cost every call time, and would miss tasks
 * that share no memory yet. The answer may be out of date when it arrives. */
#ifndef CORE_INQUIRY_H
#define CORE_INQUIRY_H

#include "core/state/wait.h"

task_handler inquire_request;
/* TM_UNREAD, TM_TALLIES, TM_WANTS. */
task_handler unread_request;
task_handler tallies_request;
task_handler wants_request;
peer_handler inquire_question;
peer_handler report_answer;
/* EVENT_LOOKED. */
event_handler inquiry_looked;

/* For wait_rules in core/node.c. */
void inquiry_part_lost(struct node *node, struct wait *wait, struct wait_part *part);
finish_handler inquiry_finish;

#endif
