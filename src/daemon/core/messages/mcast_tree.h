/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends a multicast (core/messages/mcast.h) to other hosts. Up to mcast_width hosts get it from the
 * source. With more, that many become forwarders: each also gets the receivers of its subtree and
 * passes every fragment on as it arrives. On slow links each subtree is a *chain*
 * (core/messages/mcast_chain.h): a host sends only to the next, which forwards to the rest.
 *
 * - Hosts confirm fragments to their forwarder (DM_MCAST), which confirms the minimum to the
 *   source. The source keeps each fragment until all forwarders have confirmed it.
 * - If a forwarder is removed or stalls for MCAST_STALL_NS, the source sends to its subtree
 *   directly, from the last confirmed fragment. The list of such a resumed stream begins with tid 0
 *   and the index of the next fragment.
 * - A host that loses the next one of its chain refuses, and so do all before it. The source then
 *   sends to the whole chain.
 * - A host skips fragments that it has, and ignores forwarders once the source sends to it. It
 *   remembers the last finished multicasts; the library drops older duplicates by their sequence
 *   numbers (docs/decisions/0005).
 * - Slow hosts get direct copies for MCAST_SLOW_NS, so a sleeping task delays other hosts by one
 *   stall at most.
 * - A forwarder returns credit when its subtree has a fragment, so it holds at most one flow window
 *   for each sending task. It skips a host whose flow is full. The source holds as much again.
 *   There is no deadlock, because the source can do without any forwarder. */
#ifndef CORE_MESSAGES_MCAST_TREE_H
#define CORE_MESSAGES_MCAST_TREE_H

#include "core/messages/mcast.h"

/* MCAST_WIDTH, or the square root of |hosts| if that is more. So no forwarder sends more copies
 * than the source. */
size_t mcast_default_width(size_t hosts);
/* These find the other hosts of the list and their forwarders. They return 0, or -1 without
 * memory. |length| is that of the message. */
int mcast_plan_own(struct node *node, struct mcast *mcast, uint64_t length);
int mcast_plan_incoming(struct node *node, struct mcast *mcast);
/* Sends a fragment to all hosts that get it from here. |rest| is the body after the list, and
 * |shared| is as for flow_send(). */
void mcast_forward(struct node *node, struct mcast *mcast, const struct frame *frame,
                   struct slice rest, struct credit *shared);
/* Keeps fragment number |seen|; takes over the reference to |credit|. */
void mcast_keep(struct node *node, struct mcast *mcast, const struct frame *frame,
                struct slice rest, struct credit *credit);
/* Sends due confirmations and drops confirmed fragments. Frees |mcast| when it is complete. */
void mcast_settle(struct node *node, struct mcast *mcast);
/* Stops forwarding and confirming; local delivery continues. */
void mcast_stop_forwarding(struct node *node, struct mcast *mcast);
/* Tells |peer| not to wait for confirmations of this multicast. */
void mcast_refuse(struct node *node, uint64_t peer, const struct frame *frame);
void mcast_destroy(struct node *node, struct mcast *mcast);

/* DM_MCAST */
peer_handler mcast_message;
timer_handler mcast_timer;
/* Drops the unfinished multicasts of the tasks of |peer|, and reroutes those that it forwarded. */
void mcasts_forget_peer(struct node *node, uint64_t peer);

#endif
