/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What people ask of daemons, each answered by the host it is about, as text:
 *
 *     host    this host: its part in the machine, how long it has been up, what it holds
 *     ended   its tasks that ended lately, and what they used
 *     log     the last lines of the daemon's log
 *     wait    what a task waits for: it is asked itself, and who does not wait does not answer
 *     stack   where a task is, by a debugger
 *     nodes   its compute nodes that are ours, and which tasks are there (core/tasks/mpp.h)
 *     gates   the barriers that are not full yet, and who is missing: the master counts
 *
 * All but log and stack are reports (base/report.h). What only the shell can look at it is asked
 * for by EFFECT_LOOK.
 */
#ifndef CORE_INQUIRY_H
#define CORE_INQUIRY_H

#include "core/state.h"

void inquire_request(struct node *node, struct conn *conn, const struct message *message);
/* TM_UNREAD, TM_WANTS. */
void unread_request(struct node *node, struct conn *conn, const struct message *message);
void wants_request(struct node *node, struct conn *conn, const struct message *message);
void inquire_question(struct node *node, uint64_t peer, const struct message *message);
void report_answer(struct node *node, uint64_t peer, const struct message *message);
/* EVENT_LOOKED. */
void looked(struct node *node, const struct event *event);

#endif
