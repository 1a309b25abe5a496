/* SPDX-License-Identifier: BSD-3-Clause */
/* Mailbox requests of tasks. Each becomes a log command (core/replicated/command.h), even a read.
 * Applying it changes the tables (core/tables/mbox.h) on all hosts and answers the local task.
 *
 * All hosts keep the result of a deleting or waiting read until the reader's daemon sends
 * CMD_MBOX_CONFIRM. A plain read that a snapshot skips is simply repeated. */
#ifndef CORE_REPLICATED_MBOX_REQUEST_H
#define CORE_REPLICATED_MBOX_REQUEST_H

#include "core/tables/mbox.h"
#include "core/state/state.h"

/* TM_PUTINFO, TM_PUTPIECE, TM_RECVINFO, TM_DELINFO, TM_LISTINFO, TM_RESETINFO. */
task_handler putinfo_request;
task_handler putpiece_request;
task_handler recvinfo_request;
task_handler delinfo_request;
task_handler listinfo_request;
task_handler resetinfo_request;

/* Applies a mailbox command and ignores any other. Returns 0, or -1 without memory. */
int mbox_apply(struct node *node, struct command_origin *origin, const struct message *command);
/* Answers the local waiters that a put has served. |last| is the end of mboxes.taken before it. */
void mbox_answer_waiters(struct node *node, const struct list *last);

/* Handles our request |origin|, which a snapshot covers. Returns true if it is a read that is now
 * answered or still waits. */
bool mbox_restored(struct node *node, struct command_origin *origin);
/* Confirms all of this daemon's taken records. Call after restoring a snapshot. */
void mbox_confirm_own(struct node *node);

#endif
