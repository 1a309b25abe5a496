/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A shared-memory barrier for members on several hosts of one machine (decision 10 makes such
 * hosts): they could all meet in one memory, if their daemons had it.
 *
 * The master makes the shared-memory barrier and lends it: he passes it, by its descriptors, to the
 * task sockets of the other daemons (TM_LEND), and each says over its sealed link that it is there
 * (DM_LENT). The ticket is random, so nobody else can have said it. When all have it the next
 * command that lets the whole group pass names it, and each daemon invites its members before it
 * answers them: so all of them go there or none. From then on it is a shared-memory barrier like
 * any other (core/replicated/shm_barrier.h), which every daemon that has it may close.
 *
 * Who is on this machine is guessed by addresses, and proved by the descriptors that arrive. Where
 * they do not the members of each host meet by themselves, as on hosts that are apart.
 */
#ifndef CORE_REPLICATED_LEND_H
#define CORE_REPLICATED_LEND_H

#include "core/replicated/shm_barrier.h"
#include "core/state.h"

#define LEND_PATIENCE_NS UINT64_C(1000000000) /* for the daemons of this machine */

/* The master's: what CMD_GROUP_PASS says of |group|. |could_meet|: all members pass a barrier, and
 * could have done so in memory. */
uint64_t lend_shm_barrier(struct node *node, const struct group *group, bool could_meet);
/* TM_LEND, from another daemon. */
void lend_request(struct node *node, struct conn *conn, const struct message *message);
/* DM_LENT. */
void lent_message(struct node *node, uint64_t peer, const struct message *message);

#endif
