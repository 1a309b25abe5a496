/* SPDX-License-Identifier: BSD-3-Clause */
/* Applies commands to the teams (wire/team.h).
 *
 * A break takes the members out of all their groups. So every barrier at which one waits ends,
 * and no call of the broken era can be counted in the next.
 *
 * The log also decides each attempt to spawn a replacement: its host, and the waiting member whose
 * daemon makes it. The process starts only when CMD_VACANCY has seated it. So an attempt can be
 * given up at any time, and no seat gets two tasks. core/groups/team_call.h does all that is local.
 *
 * A return value of -1 means that this host is out of memory, and must stop. */
#ifndef CORE_TEAMS_RULES_H
#define CORE_TEAMS_RULES_H

#include "core/teams/table.h"

/* CMD_TEAM. Sets |*status| to 0, or to PvmBadParam if its task has no seat and gets none.
 * |command| has one call. Returns 0 or -1. */
int teams_call(struct teams *teams, const struct wire_cmd_team *command, int32_t *status);
/* CMD_VACANCY. Returns 0 or -1. */
int teams_fill(struct teams *teams, const struct wire_cmd_vacancy *command);
/* Call these before groups_task_ended() and groups_host_gone(). |host| has left the table. */
void teams_task_ended(struct teams *teams, uint32_t tid, int32_t how);
void teams_host_gone(struct teams *teams, const struct wire_host *host);

#endif
