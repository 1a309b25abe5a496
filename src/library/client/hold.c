/* SPDX-License-Identifier: BSD-3-Clause */
/* Receives fences, keeps the holds, and dates the messages for which they have waited. */
#include "client/hold.h"

#include "client/debt.h"
#include "client/fence.h"
#include "client/relayed.h"
#include "client/seq.h"

/* ---- beginning and ending ---- */

/* A fence without a time from the daemon goes between the messages before and after it. */
static void date_fence(struct queue *queue, struct msg *fence)
{
    if (fence->time == 0)
        fence->time = MAX_OF(queue->latest_time, queue->seen_time) + 2;
    queue_date(queue, fence);
}

/* The wait id has only the lower bits of the sequence. */
static uint64_t sequence_before(const struct peer *peer, const struct msg *closing)
{
    const uint64_t delivered = peer->next - 1;
    const uint32_t twice = ((uint32_t)closing->wait_id & ~1U) - (uint32_t)(delivered << 1);
    return (uint64_t)MAX_OF((int64_t)delivered + (int32_t)twice / 2, 0);
}

static bool is_missing(const struct peer *peer, const struct msg *hold)
{
    return hold->sequence >= peer->next && !peer->is_over;
}

static void end_hold(struct client *client, struct peer *peer, struct msg *hold)
{
    struct handlers *handlers = &client->handlers;
    const uint64_t time = hold->time - 1;
    if (peer->time > time) {
        peer->time = queue_backdate(&client->queue, peer->tid, hold->sequence, time);
        peer->time = queue_backdate_list(&handlers->staged, !handlers->is_unsorted, peer->tid,
                                         hold->sequence, peer->time);
        handlers->is_unsorted = true;
    }
    msg_destroy(hold);
}

NOINLINE void holds_release(struct client *client, struct peer *peer)
{
    LIST_EACH_ENTRY(struct msg, hold, &peer->holds, link) {
        if (is_missing(peer, hold))
            return;
        end_hold(client, peer, hold);
    }
    list_remove(&peer->held_link);
}

static void take_closing(struct client *client, struct peer *peer, struct msg *hold)
{
    date_fence(&client->queue, hold);
    hold->sequence = peer->next == SEQUENCE_CUT ? SEQUENCE_CUT - 1 : sequence_before(peer, hold);
    hold->hold.is_skipped = hold->hold.is_polled = false;
    if (!is_missing(peer, hold)) {
        end_hold(client, peer, hold);
        return;
    }
    struct list *place = peer->holds.prev;
    while (place != &peer->holds && LIST_ENTRY(place, struct msg, link)->sequence > hold->sequence)
        place = place->prev;
    list_insert_between(&hold->link, place, place->next);
    list_move_back(&client->held_peers, &peer->held_link);
    if (hold->wait_id & FENCE_MAY_LOSE) /* its end limits the wait */
        client_watch(client, hold->source);
}

/* The time of a sender's reports must not fall, whatever their routes. */
static void take_opening(struct client *client, struct peer *peer, struct msg *opening)
{
    if (opening->time == 0)
        opening->time = chain_now(client);
    peer->report_time = MAX_OF(peer->report_time, opening->time);
    chain_take_report(client, peer, peer->report_time);
    if (opening->length > 0 && client->identity.protocol >= PROTOCOL_TASK_FENCES)
        debts_take_names(client, opening);
    msg_destroy(opening);
}

void fence_deliver(struct client *client, struct peer *peer, struct msg *fence)
{
    fence->hold.reported = fence->time;
    if (fence->sequence != 0 && fence->encoding == ENCODING_HANDED)
        fences_keep_handed(client, fence);
    else if (fence->sequence != 0)
        take_opening(client, peer, fence);
    else if (fence->length == 0)
        take_closing(client, peer, fence);
    else if (debt_to_closing(client, fence))
        take_closing(client, peer_find(client, fence->source), fence);
    else
        msg_destroy(fence);
}

/* ---- holding ---- */

/* Something on this host, and the receive that asks whether a missing message comes before it. */
struct event {
    const struct cause *cause; /* or NULL */
    uint64_t time;
    int tid;
    int context;
    int tag;
    bool is_unseen; /* by a poll */
};

static bool precedes(const struct client *client, const struct msg *hold, const struct event *event)
{
    if (hold->time > event->time || (event->tid != -1 && event->tid != hold->source))
        return false;
    return chain_is_blind(client) ||
           (event->cause &&
            cause_covers(event->cause, (uint32_t)hold->source, hold->hold.reported));
}

/* A multicast that has reached this host may have no fence, and wait behind a missing message. */
static bool has_match_behind(const struct peer *peer, const struct event *event)
{
    LIST_EACH_ENTRY(const struct msg, msg, &peer->pending, link)
        if (msg->is_complete && msg->time <= event->time &&
            queue_matches(msg, -1, event->tag, event->context))
            return true;
    return false;
}

static bool lacks_match(const struct client *client, const struct peer *peer,
                        const struct event *event)
{
    bool lacks_any = false;
    LIST_EACH_ENTRY(const struct msg, hold, &peer->holds, link) {
        if (!precedes(client, hold, event))
            continue;
        if (label_matches(hold->encoding, event->context, event->tag) ||
            (event->is_unseen && (hold->hold.is_polled || !hold->hold.is_skipped)))
            return true;
        lacks_any = true;
    }
    return lacks_any && has_match_behind(peer, event);
}

static bool must_wait(const struct client *client, const struct event *event)
{
    LIST_EACH_ENTRY(const struct peer, peer, &client->held_peers, held_link)
        if (lacks_match(client, peer, event))
            return true;
    return false;
}

static bool is_held(const struct client *client, const struct msg *msg, int context, int tag,
                    bool is_unseen)
{
    const bool is_far = msg->cause ? msg->cause->is_far
                                   : msg->source != (int)TID_DAEMON &&
                                         !is_on_this_host(client, msg->source);
    const struct event event = {
        msg->cause ? &msg->cause->cause : NULL, msg->time, -1, context, tag, is_unseen};
    return !is_far && must_wait(client, &event);
}

bool hold_keeps(const struct client *client, const struct msg *msg)
{
    return holds_exist(client) && is_held(client, msg, -1, -1, false);
}

struct msg *holds_skip(const struct client *client, struct msg *msg, int tag, bool is_poll)
{
    const struct queue *queue = &client->queue;
    const int context = client->thread->context;
    for (struct list *node = &msg->link; node != &queue->messages; node = node->next) {
        struct msg *next = LIST_ENTRY(node, struct msg, link);
        if (queue_matches(next, -1, tag, context) &&
            !is_held(client, next, context, tag, is_poll && !queue_is_seen(queue, next)))
            return next;
    }
    return NULL;
}

static bool are_all_unseen_held(const struct client *client, int tag)
{
    const struct queue *queue = &client->queue;
    LIST_EACH_ENTRY(const struct msg, msg, &queue->messages, link)
        if (!queue_is_seen(queue, msg) && !is_held(client, msg, client->thread->context, tag, true))
            return false;
    return true;
}

bool holds_polled(struct client *client, int tid, int tag)
{
    const bool sees_one = tid != -1 || client_has_staged(client) ||
                          !are_all_unseen_held(client, tag);
    LIST_EACH_ENTRY(struct peer, peer, &client->held_peers, held_link) {
        LIST_EACH_ENTRY(struct msg, hold, &peer->holds, link) {
            hold->hold.is_skipped = true;
            hold->hold.is_polled |= (tid == -1 || tid == hold->source) &&
                                    label_matches(hold->encoding, client->thread->context, tag);
        }
    }
    return sees_one;
}

bool client_lacks_older(const struct client *client, int tid, int tag)
{
    struct event heard = {&client->chain.heard, client->queue.seen_time, -1, -1, -1, false};
    if (!client->matcher) {
        heard.tid = tid;
        heard.context = client->thread->context;
        heard.tag = tag;
    }
    return must_wait(client, &heard);
}
