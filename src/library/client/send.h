/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends a message that has no mid. */
#ifndef CLIENT_SEND_H
#define CLIENT_SEND_H

#include "client/state.h"

int send_msg(struct client *client, struct msg *msg, int tid, int tag);
/* The same in TID_CONTEXT_CONTROL. */
int send_control(struct client *client, struct msg *msg, int tid, int tag);
/* As send_msg(), through the daemon, whatever routes there are. */
int send_by_daemon(struct client *client, const struct msg *msg, int tid, int tag);
/* Sends a fence (client/fence.h) through the daemon; |body| may be NULL. Returns 0 or PvmNoMem. */
int send_fence(struct client *client, uint32_t tid, uint64_t sequence, uint32_t wait_id,
               const struct wr *body);

#endif
