/* SPDX-License-Identifier: BSD-3-Clause */
/* Sets up the distribution tree (log/tree.h), in which each host replicates the log to its
 * children.
 *
 * New hosts get the host table the same way, because adding n hosts would otherwise cost the master
 * n tables of n hosts. A new host knows only its welcomer, which therefore introduces the possible
 * parents (DM_MEMBERS). The virtual machine's key alone would not do as proof, since removed hosts
 * once had it. The new host's side is core/hosts/join.h. */
#ifndef CORE_REPLICATED_REPLICATE_H
#define CORE_REPLICATED_REPLICATE_H

#include "core/state/state.h"

/* Updates this host's children. Call when the table or the voters change. */
void replicate_to_children(struct node *node);
/* Introduces the voters to the new host |epoch|. One of them takes over if its welcomer dies. */
void replicate_announce_voters(struct node *node, uint64_t epoch);
/* Introduces its parent to each of these hosts. Without memory it is repeated at their DM_READY. */
void replicate_announce_parents(struct node *node, const uint64_t *epochs, size_t count);

#endif
