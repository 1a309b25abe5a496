/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicated state machine as a whole: it applies commands, and saves and restores all
 * parts of the state (CMD_STATE). Only commands may change that state, and they must be
 * deterministic. To add a part, extend replica_encode(), replica_restore(), and node_table_hash()
 * of tests/lib/core_probe.c. Local reactions to a change belong in core/hosts/member.c. */
#ifndef CORE_HOSTS_REPLICA_H
#define CORE_HOSTS_REPLICA_H

#include "core/state/state.h"

/* Applies one command and answers local requests. |*change| lists the added and removed hosts; the
 * removed ones are gone from all parts. Returns 0, or -1 without memory; the node must then
 * stop. */
int replica_apply(struct node *node, const struct message *command, struct hosts_change *change);
/* Appends a CMD_STATE and its attachments (log/log.h). Sets wr->bad without memory. */
void replica_encode(const struct node *node, struct wr *wr, struct slices *attachments);
/* Replaces all parts; |*change| gets the difference of the host table. Returns 0, or -1 without
 * memory or for an invalid |state|. The caller handles |*change|, then calls
 * commands_restored(). */
int replica_restore(struct node *node, const struct wire_cmd_state *state,
                    const struct slices *attachments, struct hosts_change *change);

#endif
