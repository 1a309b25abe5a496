/* SPDX-License-Identifier: BSD-3-Clause */
/* Routes each frame to a local task or to a flow to another host, or drops it. Functions borrow the
 * frame and take their own reference if they keep it. See core/messages/mcast.h for multicast, and
 * conn.h and flow.h for back pressure. */
#ifndef CORE_MESSAGES_ROUTE_H
#define CORE_MESSAGES_ROUTE_H

#include "core/state/state.h"

/* Routes a data or multicast frame of a task. Returns NULL, or why the frame is invalid; the caller
 * then closes |conn|. */
const char *route_from_task(struct node *node, struct conn *conn, const struct frame *frame);
/* EVENT_PEER_FRAME. */
void route_from_peer(struct node *node, const struct event *event);
/* Delivers to a local task, queues the frame until it enrols, or drops it if there is no such task.
 * Takes over the reference to |credit|. */
void route_deliver(struct node *node, const struct frame *frame, struct credit *credit);
/* Sends a frame from this host to a task on any host. */
void route_frame(struct node *node, const struct frame *frame);
/* Aborts the unfinished messages of |sender| at their receivers. */
void route_abort_open(struct node *node, struct sender *sender);

/* Sends the XDR in |body| from this daemon to any task, and frees |body|. Such messages arrive in
 * order. |wait_id| is 0 except for services. Returns -1, and sends nothing, if |body| is bad. */
int route_own_message(struct node *node, const struct wire_sink *to, uint32_t wait_id,
                      struct wr *body);
/* Sends a notice of |count| ints to the local task |tid|. Its library delivers it after message
 * |after| of |source|, or at once if both are 0. */
void route_notice(struct node *node, uint32_t tid, uint32_t source, uint64_t after,
                  uint32_t context, int32_t tag, const int32_t *ints, size_t count);
/* Makes all local tasks drop their unfinished messages from the removed host |number|. */
void route_host_gone(struct node *node, uint32_t number);
/* Tells the contacts of |task| that its compute node is lost, and so will close no direct route. */
void route_node_gone(struct node *node, const struct task *task);

#endif
