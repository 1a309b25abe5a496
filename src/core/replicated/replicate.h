/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How the log, and with it the table, comes to everybody: each host replicates to those below it in
 * a tree (log/tree.h), new ones too. A new host knows nobody but its welcomer, so it is told over
 * that link who may call (DM_MEMBERS): so little that a thousand new hosts cost the master a
 * thousand times as much as one, and not a thousand tables (docs/faults.md, "How commands reach
 * everybody"). The new host's side: core/hosts/join.h.
 */
#ifndef CORE_REPLICATED_REPLICATE_H
#define CORE_REPLICATED_REPLICATE_H

#include "core/state.h"

/* The table or the voters changed: replicates to who is below this host now. */
void replicate_to_children(struct node *node);
/* Tells |epoch|, who is welcomed, who votes: one of them replicates to it should its welcomer
 * die. */
void replicate_announce_voters(struct node *node, uint64_t epoch);
/* Tells each of these hosts who replicates to it. Without memory it is not told: it will ask. */
void replicate_announce_parents(struct node *node, const uint64_t *epochs, size_t count);

#endif
