/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests about groups, and the log commands that change them (core/tables/group.h).
 *
 * A join or leave is answered only when all hosts have applied it (core/replicated/all_applied.h).
 * A daemon can therefore answer questions about members from its own copy: it holds every member
 * that the asking task can know of. Barriers are in core/groups/group_call.h. */
#ifndef CORE_GROUPS_GROUP_REQUEST_H
#define CORE_GROUPS_GROUP_REQUEST_H

#include "core/state/wait.h"

/* TM_JOINGROUP, TM_LVGROUP, TM_GROUP. */
task_handler joingroup_request;
task_handler lvgroup_request;
task_handler group_request;
/* TM_GIVER_LEAVES, TM_ROLL, TM_ROLL_SETTLED: core/tables/roll.h. */
task_handler giver_leaves_request;
task_handler roll_request;
task_handler roll_settled_request;
/* TM_SPLIT. */
task_handler split_request;
/* DM_GROUPS, DM_GROUPLIST. */
peer_handler groups_question;
peer_handler groups_answer;

/* Fills |info|, which points into |group| and |arena|. Returns 0, or -1 without memory. */
int group_describe(const struct node *node, const struct group *group, struct arena *arena,
                   struct wire_group_info *info);

/* Applies a group command and ignores any other. Returns 0, or -1 without memory. */
int group_apply(struct node *node, struct command_origin *origin, const struct message *command);

/* For wait_rules in core/node.c. */
finish_handler groups_finish;

#endif
