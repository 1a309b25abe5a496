/* SPDX-License-Identifier: BSD-3-Clause */
/* Membership as this daemon sees it. This file exchanges log messages, applies committed entries,
 * and tells the rest of the node when a host joins or is removed. */
#ifndef CORE_HOSTS_MEMBER_H
#define CORE_HOSTS_MEMBER_H

#include "core/state/state.h"

/* Proposes to remove hosts; returns as command_propose(). Request |id|, unless NULL, gets
 * |answer|. */
uint64_t member_propose_removal(struct node *node, const uint32_t *numbers, size_t count,
                                int32_t reason, const struct command_id *id,
                                const struct message *answer);
/* While joining: accepts a link from |host| with this key of the virtual machine. */
void member_expect(struct node *node, const struct wire_host *host, const uint8_t *psk,
                   uint32_t psk_epoch);
/* After the join: drops each PEER_WELCOMER that does not enter the host table within PARTING_NS. */
void member_drop_welcomers(struct node *node);
/* Saves the replicated state as the log's snapshot. Returns 0, or -1 without memory. */
int member_compact(struct node *node);
/* Applies committed entries, acts on them and sends the log's messages. Call at the end of every
 * step. */
void member_run_log(struct node *node);
/* Gives a voter one peer for each entry of core/tables/lost.h, and other hosts none. */
void member_sync_lost(struct node *node);

/* Events and messages. */
event_handler member_peer_up;
event_handler member_peer_down;
peer_handler member_log_message;
peer_handler member_goodbye;
timer_handler member_peer_timer;

#endif
