/* SPDX-License-Identifier: BSD-3-Clause */
/* Orders the messages of each sender, and keeps the records of peers. */
#ifndef CLIENT_SEQ_H
#define CLIENT_SEQ_H

#include "client/state.h"

/* The record of |tid|, made when new; NULL without memory. Valid until peer_discard(). */
struct peer *peer_lookup(struct client *client, int tid);
/* Delivers the waiting notices of |tid|, which has ended, and frees its record. */
void peer_discard(struct client *client, int tid);
void peers_clear(struct client *client);
/* Records the exit notice of |tid|. A later task with this tid starts a new sequence. */
void peer_ended(struct client *client, int tid);
/* True if that notice has come, which follows the task's last message. */
bool peer_is_over(const struct client *client, int tid);
/* A complete message with the head and body of |desc|; NULL without memory. */
struct msg *msg_from_desc(struct client *client, int source, const struct msg_desc *desc);

/* The record of |tid|, or NULL. */
static inline struct peer *peer_find(const struct client *client, int tid)
{
    return map_get(&client->peers, (uint32_t)tid);
}

static inline struct peer *peer_get(struct client *client, int tid)
{
    return client->recent && tid == client->recent_tid ? client->recent : peer_lookup(client, tid);
}

#endif
