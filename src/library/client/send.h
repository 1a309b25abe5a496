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

/* ---- fences and notes (wire/fences.h), which count in no statistics ---- */

/* |body| may be NULL. */
struct msg_desc desc_quiet(int tag, uint32_t encoding, uint32_t wait_id, const struct wr *body);
/* These return 0 or PvmNoMem. The first two take the flow of fences, and a small body. */
int send_closing(struct client *client, uint32_t tid, struct msg_desc desc);
int send_opening(struct client *client, const uint32_t *tids, size_t count, struct msg_desc desc);
/* For a task of this host, to which a message follows at once. */
int send_ahead(struct client *client, struct peer *peer, struct msg_desc desc);

struct message_head head_of_desc(const struct msg_desc *desc);

#endif
