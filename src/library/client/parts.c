/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the records of the channels that are out of step, and finds the part of a call. */
#include "client/parts.h"

#include "base/mem.h"
#include "client/bufs.h"
#include "client/match.h"
#include "client/relayed.h"
#include "client/seq.h"
#include "client/state.h"

struct channel {
    struct part_id id; /* with the root of the forgone parts, or 0 if they have several */
    struct list aside; /* struct msg, older than those in the queue */
    size_t forgone;
};

/* ---- channels ---- */

static uint64_t sender_key(const struct part_id *id)
{
    return (uint64_t)(uint32_t)id->tid << 32 | (uint32_t)id->tag;
}

static uint64_t group_key(const struct part_id *id)
{
    return (uint64_t)id->group << 1 | (id->stamp & PART_VERDICT);
}

static struct part_id id_of(const struct client *client, const struct msg *msg)
{
    return (struct part_id){msg->source, msg->tag, match_first_int(client, msg),
                            (uint32_t)msg->wait_id};
}

static struct channel *channel_find(const struct client *client, const struct part_id *id)
{
    const struct map *channels = &client->parts.channels;
    return channels->count ? map_get2(channels, sender_key(id), group_key(id)) : NULL;
}

/* NULL without memory. */
static struct channel *channel_make(struct client *client, const struct part_id *id)
{
    struct channel *channel = channel_find(client, id);
    if (channel)
        return channel;
    channel = mem_calloc(1, sizeof(*channel));
    if (!channel || map_put2(&client->parts.channels, sender_key(id), group_key(id), channel) < 0) {
        mem_free(channel);
        return NULL;
    }
    channel->id = *id;
    list_init(&channel->aside);
    return channel;
}

/* Frees |channel| if it is in step again. It may be NULL. */
static void channel_tidy(struct client *client, struct channel *channel)
{
    if (!channel || channel->forgone || !list_is_empty(&channel->aside))
        return;
    mem_free(
        map_remove2(&client->parts.channels, sender_key(&channel->id), group_key(&channel->id)));
    if (client->parts.channels.count == 0)
        map_fini(&client->parts.channels);
}

/* ---- finding ---- */

/* The oldest message for the root of |id| in its |channel|, which may be NULL.
 * Returns 1, 0 or PvmNoMem. */
static int find_oldest(struct client *client, const struct part_id *id,
                       const struct channel *channel, struct msg **msg)
{
    if (channel) {
        LIST_EACH(node, following, &channel->aside) {
            *msg = LIST_ENTRY(node, struct msg, link);
            if (parts_have_same_root(id->stamp, (uint32_t)(*msg)->wait_id))
                return 1;
        }
    }
    while ((*msg = queue_find(&client->queue, id->tid, id->tag, TID_CONTEXT_GROUPS))) {
        const struct part_id found = id_of(client, *msg);
        if (group_key(&found) == group_key(id) && parts_have_same_root(id->stamp, found.stamp))
            return 1;
        struct channel *other = channel_make(client, &found);
        if (!other)
            return CLIENT_PvmNoMem;
        queue_take(&client->queue, *msg);
        list_push_back(&other->aside, &(*msg)->link);
    }
    return 0;
}

/* Counts |msg| and returns true if its call has forgone it. */
static bool is_forgone(struct channel *channel, const struct msg *msg)
{
    if (!channel->forgone || !parts_have_same_root(channel->id.stamp, (uint32_t)msg->wait_id))
        return false;
    channel->forgone--;
    return true;
}

/* The same as find_oldest(), but it drops what is forgone. channel_tidy() must follow. */
static int find_wanted(struct client *client, const struct part_id *id, struct channel *channel,
                       struct msg **msg)
{
    int found = client->parts.is_broken ? CLIENT_PvmNoMem : 1;
    while (found > 0 && (found = find_oldest(client, id, channel, msg)) > 0 && channel &&
           is_forgone(channel, *msg))
        bufs_release(client, *msg);
    return found;
}

/* ---- receiving ---- */

/* True if the arriving |msg| is forgone. Older parts of its channel use up the count of forgone
 * ones first. While messages are staged for handlers, parts_queued() decides instead. */
static COLD bool is_unwanted(struct client *client, const struct msg *msg)
{
    const struct part_id id = id_of(client, msg);
    struct channel *channel = channel_find(client, &id);
    struct msg *older = NULL;
    if (!channel || !list_is_empty(&client->handlers.staged))
        return false;
    const bool is_dropped = channel->forgone && find_wanted(client, &id, channel, &older) == 0 &&
                            is_forgone(channel, msg);
    channel_tidy(client, channel);
    return is_dropped;
}

bool parts_arrive(struct client *client, struct msg *msg)
{
    struct peer *peer = peer_find(client, msg->source);
    if (peer)
        msg->wait_id = (int)peer_take_stamp(peer, (uint32_t)msg->wait_id);
    if ((msg->wait_id & PART_COMBINED_BIT) && msg->tag >= 0 &&
        !is_on_this_host(client, msg->source))
        chain_hear_all(client);
    return client->parts.channels.count == 0 || !is_unwanted(client, msg);
}

void parts_queued(struct client *client, const struct msg *msg)
{
    if (client->parts.channels.count == 0)
        return;
    const struct part_id id = id_of(client, msg);
    struct channel *channel = channel_find(client, &id);
    struct msg *oldest = NULL;
    if (channel && channel->forgone)
        find_wanted(client, &id, channel, &oldest);
    channel_tidy(client, channel);
}

/* As any receive, it sees the messages up to its own (client/queue.h). */
static int find_to_receive(struct client *client, const struct part_id *id, struct channel *channel,
                           struct msg **msg)
{
    const int found = find_wanted(client, id, channel, msg);
    if (found > 0)
        match_found(client, *msg);
    else
        queue_see_all(&client->queue);
    return found;
}

static int activate_part(struct client *client, struct msg *msg)
{
    const int mid = bufs_give_mid(client, msg);
    if (mid < 0)
        return mid;
    if (!msg->is_queued) {
        list_remove(&msg->link);
        queue_push(&client->queue, msg);
    }
    return match_receive(client, msg);
}

int parts_receive(struct client *client, struct part_id *part)
{
    struct channel *channel = channel_find(client, part);
    struct msg *msg = NULL;
    int status = find_to_receive(client, part, channel, &msg);
    if (status > 0 && (status = activate_part(client, msg)) > 0)
        part->stamp = (uint32_t)msg->wait_id;
    channel_tidy(client, channel);
    return status;
}

static int copy_out(struct client *client, struct msg *msg, void *bytes, size_t room)
{
    const size_t length = msg->length;
    if (msg->encoding != client->config.signature || length == 0 || length > room)
        return CLIENT_PvmBadMsg;
    msg_rewind(msg);
    msg_read(msg, bytes, length);
    bufs_release(client, msg);
    return (int)length;
}

int parts_take_near(struct client *client, struct part_id *part, void *bytes, size_t room)
{
    struct channel *channel = channel_find(client, part);
    struct msg *msg = NULL;
    int status = find_to_receive(client, part, channel, &msg);
    if (status > 0) {
        part->stamp = (uint32_t)msg->wait_id;
        status = copy_out(client, msg, bytes, room);
    }
    channel_tidy(client, channel);
    return status;
}

bool parts_forgo(struct client *client, struct part_id *part)
{
    struct channel *channel = channel_make(client, part);
    struct msg *msg = NULL;
    if (!channel) {
        parts_break(client);
        return false;
    }
    const bool has_come = find_wanted(client, part, channel, &msg) > 0;
    if (!channel->forgone)
        channel->id.stamp = part->stamp;
    else if (!parts_have_same_root(channel->id.stamp, part->stamp))
        channel->id.stamp &= PART_VERDICT;
    if (has_come)
        part->stamp = (uint32_t)msg->wait_id;
    channel->forgone++;
    find_wanted(client, &channel->id, channel, &msg);
    channel_tidy(client, channel);
    return has_come;
}

/* Returns as parts_find_tag(). The messages of plans have negative tags. */
static int tag_among(const struct client *client, const struct list *messages,
                     const struct part_id *wanted)
{
    LIST_EACH_ENTRY(const struct msg, msg, messages, link) {
        if (msg->tag < 0 || !queue_matches(msg, wanted->tid, wanted->tag, TID_CONTEXT_GROUPS))
            continue;
        const struct part_id id = id_of(client, msg);
        if (group_key(&id) == group_key(wanted))
            return msg->tag;
    }
    return -1;
}

/* Drops the parts of |tid| that are forgone and have come. If |is_last|, no others will. */
static void drop_forgone(struct client *client, int tid, bool is_last)
{
    MAP_EACH_BACKWARDS(struct channel, channel, &client->parts.channels) {
        struct msg *msg = NULL;
        if (channel->id.tid != tid || !channel->forgone)
            continue;
        if (find_wanted(client, &channel->id, channel, &msg) == 0 && is_last)
            channel->forgone = 0;
        channel_tidy(client, channel);
    }
}

int parts_find_tag(struct client *client, int tid, int tag, int group)
{
    const struct part_id wanted = {tid, tag, group, 0};
    int found = -1;
    drop_forgone(client, tid, false);
    MAP_EACH(const struct channel, channel, &client->parts.channels) {
        if (found < 0 && channel->id.tid == tid)
            found = tag_among(client, &channel->aside, &wanted);
    }
    if (found < 0)
        found = tag_among(client, &client->queue.messages, &wanted);
    return found < 0 ? tag_among(client, &client->handlers.staged, &wanted) : found;
}

bool parts_have_rest(const struct client *client)
{
    const struct msg *msg = bufs_find(client, client->thread->receive_mid);
    return msg && msg_left(msg) > 0;
}

/* ---- sending ---- */

int parts_send(struct client *client, const struct part_id *part)
{
    struct peer *peer = peer_get(client, part->tid);
    struct msg *msg = bufs_find(client, client->thread->send_mid);
    if (!peer || !msg || client->parts.is_broken)
        return CLIENT_PvmNoMem;
    msg->wait_id = (int)part->stamp;
    const int status = client_send(client, part->tid, part->tag);
    if (status == 0)
        peer->stamp_out = part->stamp;
    return status;
}

void parts_break(struct client *client)
{
    client->parts.is_broken = true;
}

/* ---- ends ---- */

bool parts_retire(struct client *client, int tid)
{
    drop_forgone(client, tid, true);
    MAP_EACH(const struct channel, channel, &client->parts.channels) {
        if (channel->id.tid == tid)
            return true;
    }
    return false;
}

void parts_clear(struct client *client)
{
    MAP_EACH(struct channel, channel, &client->parts.channels) {
        LIST_EACH_ENTRY(struct msg, msg, &channel->aside, link)
            bufs_release(client, msg);
    }
    map_free_values(&client->parts.channels);
    client->parts = (struct parts){0};
}
