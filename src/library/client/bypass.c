/* SPDX-License-Identifier: BSD-3-Clause */
/* Receives without the queue. After a match, client->recent is the sender. */
#include "client/bypass.h"

#include "client/bufs.h"
#include "client/hold.h"
#include "client/membership.h"
#include "client/seq.h"
#include "client/state.h"

#include <string.h>

bool client_can_bypass(const struct client *client)
{
    return client->queue.count == 0 && !client->matcher && handlers_are_idle(&client->handlers) &&
           !holds_exist(client) &&
           (!client->team || membership_runs_in(client, client->thread->context));
}

bool client_bypass_matches(struct client *client, int source, int tag, int context,
                           const struct msg_desc *desc)
{
    const struct peer *peer = peer_get(client, source);
    return peer && desc->sequence == peer->next && !peer->is_over &&
           list_is_empty(&peer->pending) && list_is_empty(&peer->notices) &&
           (int)desc->context == context && context != TID_CONTEXT_CONTROL && desc->tag >= 0 &&
           (desc->tag == tag || tag == -1) && desc->length <= MSG_BODY_BYTES_MAX;
}

static void count_received(struct client *client, const struct msg_desc *desc)
{
    client->recent->next++;
    if (client->team)
        membership_bypass(client, client->recent_tid, (int)desc->context);
    chain_learn(client, client->recent->cause);
    queue_see_all(&client->queue);
    client->queue.seen_time = MAX_OF(client->queue.seen_time, desc->time);
    client->chain.heard_time = client->queue.seen_time;
}

void client_bypass_copy(struct client *client, const struct msg_desc *desc, void *memory,
                        size_t room)
{
    count_received(client, desc);
    if (desc->bytes)
        msg_copy(memory, desc->bytes, MIN_OF(room, desc->length));
    for (size_t i = 0, done = 0; i < desc->piece_count && done < room; i++) {
        const size_t length = MIN_OF(room - done, desc->pieces[i].length);
        msg_copy_out(&client->pool, (uint8_t *)memory + done, desc->pieces[i].data, length,
                     MIN_OF(room, desc->length));
        done += length;
    }
}

bool client_bypass_part(struct client *client, const struct msg_desc *desc, int group, void *memory,
                        size_t room, uint32_t *stamp)
{
    if (desc->encoding != client->config.signature || desc->length > room || !desc->bytes ||
        desc->length < sizeof(group) || memcmp(desc->bytes, &group, sizeof(group)) != 0 ||
        !parts_are_in_step(&client->parts))
        return false;
    const uint32_t sent = peer_take_stamp(client->recent, desc->wait_id);
    if (!parts_have_same_root(*stamp, sent))
        return false;
    *stamp = sent;
    client_bypass_copy(client, desc, memory, room);
    return true;
}

void client_bypass_free(struct client *client)
{
    client_freebuf(client, client->thread->receive_mid);
}

int client_bypass_receive(struct client *client, const struct msg_desc *desc)
{
    struct msg *msg = msg_from_desc(client, client->recent_tid, desc);
    if (!msg || bufs_give_mid(client, msg) < 0) {
        msg_destroy(msg);
        return 0;
    }
    count_received(client, desc);
    msg->is_reading = true;
    client->thread->receive_mid = msg->mid;
    return msg->mid;
}
