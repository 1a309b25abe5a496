/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Groups as the rest of a daemon sees them: requests of its tasks, and the commands of the log that
 * change core/replicated/group.h on all hosts alike.
 *
 * Joining and leaving are answered when all hosts have applied them
 * (core/replicated/all_applied.h). So whoever asks who is in a group is answered by his own daemon,
 * at once, and finds everybody of whom he can have heard. Calls that wait for other members:
 * core/replicated/group_call.h. Contexts are here too.
 */
#ifndef CORE_REPLICATED_GROUP_REQUEST_H
#define CORE_REPLICATED_GROUP_REQUEST_H

#include "core/state.h"

/* TM_JOINGROUP, TM_LVGROUP, TM_GROUP, TM_CONTEXT. */
void joingroup_request(struct node *node, struct conn *conn, const struct message *message);
void lvgroup_request(struct node *node, struct conn *conn, const struct message *message);
void group_request(struct node *node, struct conn *conn, const struct message *message);
void context_request(struct node *node, struct conn *conn, const struct message *message);
/* DM_GROUPS, DM_GROUPLIST. */
void groups_question(struct node *node, uint64_t peer, const struct message *message);
void groups_answer(struct node *node, uint64_t peer, const struct message *message);

/* What tasks are told of |group|, in |arena|. 0, -1 without memory. */
int group_describe(const struct node *node, const struct group *group, struct arena *arena,
                   struct wire_group_info *info);

/* Applies |command| when it is one of groups. 0, -1 without memory. */
int group_apply(struct node *node, struct command_origin *origin, const struct message *command);

#endif
