/* SPDX-License-Identifier: BSD-3-Clause */
/* This host's part in its teams (core/teams/rules.h). A member sends TM_TEAM to its daemon, which
 * passes the call to the log. Every host applies it to its table of teams. Each daemon then sends
 * the new state to its own members (TM_TEAM_STATE), and spawns the replacements that the log has
 * assigned to one of them.
 *
 * The daemon reads the table and not the command. So it misses nothing when it gets a snapshot in
 * place of several commands. */
#ifndef CORE_GROUPS_TEAM_CALL_H
#define CORE_GROUPS_TEAM_CALL_H

#include "core/state/state.h"

/* TM_TEAM. */
void team_request(struct node *node, struct conn *conn, const struct message *message);
/* Call after each command and snapshot. A member must hear of a break before it gets the answer to
 * a group call that the break has ended. */
void teams_react(struct node *node);
/* OWNER_TAG_STORED. */
void team_stored(struct node *node, struct service_msg *service_msg);

#endif
