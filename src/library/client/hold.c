/* SPDX-License-Identifier: BSD-3-Clause */
/* Receives fences, keeps the holds, and dates the messages for which they have waited. */
#include "client/hold.h"

#include "base/each.h"
#include "client/debt.h"
#include "client/fence.h"
#include "client/relayed.h"
#include "client/seq.h"

enum { EXACT_MAX = 32 }; /* of one sender's missing messages; the others count by their labels */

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
    /* Whatever its time, the message may still be staged. A sweep queues it or runs its handler. */
    if (client->queue.horizon != UINT64_MAX)
        client->queue.horizon = MIN_OF(client->queue.horizon, time);
    msg_destroy(hold);
}

NOINLINE void holds_release(struct client *client, struct peer *peer)
{
    LIST_EACH_ENTRY(struct msg, hold, &peer->holds, link) {
        if (is_missing(peer, hold))
            return;
        client->held_time = client->queue.latest_time;
        end_hold(client, peer, hold);
    }
    list_remove(&peer->held_link);
}

static struct msg *msg_at(const struct list *node)
{
    return LIST_ENTRY(node, struct msg, link);
}

/* Returns false if no time of |hold| is above that of |later|. */
static bool lower_times(struct msg *hold, const struct msg *later)
{
    const bool is_above = hold->time > later->time || hold->reported > later->reported;
    hold->time = MIN_OF(hold->time, later->time);
    hold->reported = MIN_OF(hold->reported, later->reported);
    return is_above;
}

/* A report that overtakes a message overtakes the earlier ones too. So both times rise along the
 * list. */
static void insert_hold(struct list *holds, struct msg *hold)
{
    struct list *place = holds->prev;
    for (; place != holds && msg_at(place)->sequence > hold->sequence; place = place->prev)
        lower_times(hold, msg_at(place));
    list_insert_between(&hold->link, place, place->next);
    while (place != holds && lower_times(msg_at(place), hold))
        place = place->prev;
}

static void take_closing(struct client *client, struct peer *peer, struct msg *hold)
{
    date_fence(&client->queue, hold);
    hold->sequence = peer->next == SEQUENCE_CUT ? SEQUENCE_CUT - 1 : sequence_before(peer, hold);
    if (!is_missing(peer, hold)) {
        end_hold(client, peer, hold);
        return;
    }
    insert_hold(&peer->holds, hold);
    labels_add(&peer->awaited, hold->encoding);
    list_move_back(&client->held_peers, &peer->held_link);
    if (hold->wait_id & FENCE_MAY_LOSE) /* its end limits the wait */
        client_watch(client, hold->source);
}

/* The time of a sender's reports must not fall, whatever their routes. A report that has
 * waited for |opening| counts from then, and so is later than the holds before it.
 *
 * A fence from before the enrolment has no time. Its cause may assume the present, but its place in
 * the queue may not, or the messages that have come since would pass it. */
static void take_opening(struct client *client, struct peer *peer, struct msg *opening)
{
    const uint64_t arrived = opening->time ? opening->time : client->queue.latest_time;
    peer->time = MAX_OF(peer->time, arrived);
    if (opening->time == 0)
        opening->time = chain_now(client);
    peer->report_time = MAX_OF(peer->report_time, opening->time);
    chain_take_report(client, peer, peer->report_time);
    if (opening->length > 0)
        debts_take_names(client, opening);
    msg_destroy(opening);
}

void fence_deliver(struct client *client, struct peer *peer, struct msg *fence)
{
    fence->reported = fence->time;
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

/* ---- polls in turn ---- */

static bool is_same_poll(const struct client_poll *poll, const struct client_poll *other)
{
    return poll->tag == other->tag && poll->tid == other->tid && poll->context == other->context;
}

void client_begin_poll(struct client *client, int tid, int tag)
{
    struct client_polls *polls = &client->thread->polls;
    struct client_poll poll = {tid, tag, client->thread->context, 0};
    int at = 0;
    while (at < polls->count && !is_same_poll(&polls->items[at], &poll))
        at++;
    polls->is_first = at == polls->count;
    if (!polls->is_first)
        poll = polls->items[at];
    polls->others = MIN_OF(at, CLIENT_POLLS_KEPT - 1);
    polls->count = MAX_OF(polls->count, polls->others + 1);
    for (int i = polls->others; i > 0; i--)
        polls->items[i] = polls->items[i - 1];
    polls->items[0] = poll;
}

void client_end_poll(struct client *client, int status, bool is_probe)
{
    struct client_polls *polls = &client->thread->polls;
    polls->others = 0;
    polls->is_first = false;
    if (status == 0)
        polls->items[0].missed_time = client->chain.heard_time;
    else if (status > 0 && is_probe && polls->count > 0)
        memmove(polls->items, polls->items + 1, (size_t)--polls->count * sizeof(polls->items[0]));
}

/* True if |msg| follows from a report that the program has not heard of. Then nothing that it has
 * taken follows from |msg|, since that would have brought the report. A blind task cannot tell. */
static bool brings_report(const struct client *client, const struct msg *msg)
{
    return msg->cause && !msg->cause->is_far && !client->chain.is_blind &&
           !cause_includes(&client->chain.heard, &msg->cause->cause);
}

/* True if this poll has a match, from |msg| on, that the program may count on. */
static bool has_due_match(const struct client *client, const struct msg *msg)
{
    const struct client_poll *own = client->thread->polls.items;
    for (const struct list *node = &msg->link; node != &client->queue.messages; node = node->next)
        if (queue_matches(msg_at(node), own->tid, own->tag, own->context) &&
            !brings_report(client, msg_at(node)))
            return true;
    return false;
}

/* True if a message for another poll of the loop has come late, and gone ahead of |msg|. A late
 * result that the program has taken tells nothing of |msg|, although its time may be later.
 *
 * Once the program has taken a later message of this host, one poll must find |msg|. The exception
 * is when every match of this poll brings a report, and the other has since missed its result. */
static bool yields_to_other_poll(const struct client *client, const struct msg *msg)
{
    const struct client_polls *polls = &client->thread->polls;
    const bool took_later = msg->time <= client->chain.heard_time;
    if (msg->time > client->held_time || !polls->others)
        return false;
    if (took_later && !brings_report(client, msg))
        return false;
    for (const struct list *node = msg->link.prev; node != &client->queue.messages;
         node = node->prev) {
        ARRAY_EACH(poll, polls->items + 1, polls->others) {
            if (took_later && poll->missed_time < msg->time)
                continue;
            if (queue_matches(msg_at(node), poll->tid, poll->tag, poll->context))
                return !took_later || !has_due_match(client, msg);
        }
    }
    return false;
}

/* ---- holding ---- */

/* A message of this host, or all that the program has heard. */
struct event {
    const struct cause *cause; /* or NULL */
    uint64_t time;
};

/* A receive, which asks whether it lacks a message from before an event. */
struct search {
    struct client_poll own;
    int others; /* polls that count too */
    bool runs_handlers;
};

static struct event all_heard(const struct client *client)
{
    return (struct event){&client->chain.heard, client->chain.heard_time};
}

static bool precedes(const struct client *client, const struct msg *hold, struct event event)
{
    if (hold->time > event.time)
        return false;
    return client->chain.is_blind ||
           (event.cause && cause_covers(event.cause, (uint32_t)hold->source, hold->reported));
}

static bool poll_matches(const struct client_poll *poll, int source, uint32_t label)
{
    return (poll->tid == -1 || poll->tid == source) &&
           label_matches(label, poll->context, poll->tag);
}

/* Once the program has heard of |hold|, the other polls wait for its message themselves. */
static bool could_take(const struct client *client, const struct search *search,
                       const struct msg *hold, uint32_t label)
{
    for (int i = 1; i <= search->others; i++) {
        if (poll_matches(&client->thread->polls.items[i], hold->source, label) &&
            !precedes(client, hold, all_heard(client)))
            return true;
    }
    return poll_matches(&search->own, hold->source, label) ||
           (search->runs_handlers && handlers_match(&client->handlers, hold->source, label));
}

/* A multicast that has reached this host may have no fence, and wait behind a missing message. */
static bool lacks_match(const struct client *client, const struct search *search,
                        const struct peer *peer, struct event event)
{
    const struct msg *last = NULL;
    int steps = 0;
    LIST_EACH_ENTRY(const struct msg, hold, &peer->holds, link) {
        if (!precedes(client, hold, event) || ++steps > EXACT_MAX)
            break;
        if (could_take(client, search, hold, hold->encoding))
            return true;
        last = hold;
    }
    if (!last)
        return false;
    LIST_EACH_ENTRY(const struct msg, msg, &peer->pending, link) {
        if (++steps > EXACT_MAX)
            break;
        if (msg->is_complete && msg->time <= event.time &&
            could_take(client, search, last, label_of(msg->context, msg->tag)))
            return true;
    }
    for (size_t i = 0; steps > EXACT_MAX && i < peer->awaited.count; i++)
        if (could_take(client, search, last, peer->awaited.items[i]))
            return true;
    return false;
}

static bool must_wait(const struct client *client, const struct search *search, struct event event)
{
    LIST_EACH_ENTRY(const struct peer, peer, &client->held_peers, held_link)
        if (lacks_match(client, search, peer, event))
            return true;
    return false;
}

static bool is_held(const struct client *client, const struct search *search, const struct msg *msg)
{
    if (msg->cause)
        return !msg->cause->is_far &&
               must_wait(client, search, (struct event){&msg->cause->cause, msg->time});
    return (msg->source == (int)TID_DAEMON || is_on_this_host(client, msg->source)) &&
           must_wait(client, search, (struct event){NULL, msg->time});
}

static const struct search any_message = {.own = {-1, -1, -1, 0}};

bool hold_keeps(const struct client *client, const struct msg *msg)
{
    return holds_exist(client) && is_held(client, &any_message, msg);
}

/* The first poll of a loop cannot know the others. It meets the missing message as its new one. */
struct msg *holds_skip(const struct client *client, struct msg *msg, int tid, int tag, bool is_poll)
{
    const struct queue *queue = &client->queue;
    const struct client_thread *thread = client->thread;
    const struct search search = {{tid, tag, thread->context, 0}, thread->polls.others, true};
    for (struct list *node = &msg->link; node != &queue->messages; node = node->next) {
        struct msg *next = msg_at(node);
        if (!queue_matches(next, tid, tag, thread->context))
            continue;
        const bool is_new = is_poll && thread->polls.is_first && !queue_is_seen(queue, next);
        if (!is_held(client, is_new ? &any_message : &search, next))
            return is_poll && yields_to_other_poll(client, next) ? NULL : next;
    }
    return NULL;
}

bool client_lacks_older(const struct client *client, int tid, int tag)
{
    const struct search search = {.own = {tid, tag, client->thread->context, 0}};
    return must_wait(client, client->matcher ? &any_message : &search, all_heard(client));
}
