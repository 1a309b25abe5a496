/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Answers that wait until every host has applied their command. Then whoever hears of the change,
 * from the one who was answered or from whom he told, finds it wherever he looks: what changes
 * seldom (hosts, members of groups) costs more to change and nothing to read.
 *
 * The daemon of the asker keeps the answer and asks the master, who tells it when all have the
 * entry (DM_ASK_ALL_APPLIED, DM_ALL_APPLIED). A master that ends forgets, so the next one is asked.
 * A silent host holds the answer up until it is removed: then its lease is over (docs/faults.md),
 * and nobody reads there any more.
 *
 * When a host goes, others come to be sent entries by somebody else, who may have said that all
 * below him have the entry before they were below him. So all must have applied the last removal
 * and the last change of voters too: whoever says so has applied the new tree (log/tree.h).
 */
#ifndef CORE_REPLICATED_ALL_APPLIED_H
#define CORE_REPLICATED_ALL_APPLIED_H

#include "core/wait.h"

#define ALL_APPLIED_NO_TIMEOUT UINT64_MAX

/* To be called from a command_finish_f: |answer| goes to the asker of |command| when all have the
 * entry that is being applied, or after |patience_ns|; 0 = at once, ALL_APPLIED_NO_TIMEOUT = not
 * before. */
void all_applied_answer(struct node *node, struct command *command, struct message *answer,
                        uint64_t patience_ns);
/* The master's turn, in every step. */
void all_applied_run(struct node *node);
/* DM_ALL_APPLIED. */
void all_applied_message(struct node *node, uint64_t peer, const struct message *message);
/* There is another master, or the link to it was down: it is asked about all answers kept here. */
void all_applied_resend(struct node *node);
/* DM_ASK_ALL_APPLIED. */
void all_applied_question(struct node *node, uint64_t peer, const struct message *message);
void all_applied_fini(struct node *node);

#endif
