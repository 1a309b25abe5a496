/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers that wait until every host has applied their command. Any task that learns of the change
 * afterwards finds it on every host. Hosts and group members change rarely, so the change pays and
 * reads stay local.
 *
 * The requester's daemon keeps the answer and sends DM_ASK_ALL_APPLIED to the master, and again to
 * each new master. The master replies with DM_ALL_APPLIED. A silent host delays the answer until it
 * is removed; its lease has expired by then (docs/faults.md), so no task reads there.
 *
 * A removal gives some hosts a new parent (log/tree.h), whose earlier reports did not cover them.
 * The master therefore also waits until all have applied the last removal and the last change of
 * voters: such reports refer to the new tree. */
#ifndef CORE_REPLICATED_ALL_APPLIED_H
#define CORE_REPLICATED_ALL_APPLIED_H

#include "core/state/wait.h"

#define ALL_APPLIED_NO_TIMEOUT UINT64_MAX

/* Copies |answer| and sends it to the requester of |command| when all hosts have applied the
 * current entry, or after |patience_ns| (0 = at once, or ALL_APPLIED_NO_TIMEOUT). Without memory it
 * answers at once. Call from a command_finish_f. */
void all_applied_answer(struct node *node, struct command *command, struct message *answer,
                        uint64_t patience_ns);
/* Replies to the queries that are satisfied. The master calls it in every step. */
void all_applied_run(struct node *node);
/* DM_ALL_APPLIED. */
peer_handler all_applied_message;
/* Repeats all queries. Call when the master changes or the link to it returns. */
void all_applied_resend(struct node *node);
/* DM_ASK_ALL_APPLIED. */
peer_handler all_applied_question;
/* Record the last removal: a new master assumes the last applied entry, then notes its own. */
void all_applied_master_began(struct node *node);
void all_applied_note_removal(struct node *node, uint64_t index);
void all_applied_init(struct node *node);
void all_applied_fini(struct node *node);

/* For wait_rules in core/node.c. */
finish_handler all_applied_finish;

#endif
