/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the marks of this task's messages to other hosts, and sends them as fences or names. */
#include "client/fence.h"

#include "base/each.h"
#include "base/mem.h"
#include "client/debt.h"
#include "client/marks.h"
#include "client/relayed.h"
#include "client/send.h"
#include "client/seq.h"

enum {
    CIRCLE_MAX = 256,      /* receivers on one host among which a task turns without the daemons */
    OPENED_MAX = 4096,     /* receivers of one opening fence, whose list must fit a frame */
    NAMES_BYTES_MAX = 4096 /* a direct route copies no longer body */
};

/* The recent receivers on one host. Each change of receivers is a *turn*. */
struct circle {
    struct list receivers; /* latest turn first */
    size_t count;
    uint64_t turn;
    size_t turn_count; /* receivers of that turn */
    bool has_dropped;  /* receivers whose closing fences may still be on their way */
};

struct receiver {
    struct list link;
    struct circle *circle;
    struct peer *peer;
    uint64_t turn;   /* of its last message */
    uint64_t marked; /* the sequence of its last mark */
    struct marks marks;
};

void fences_forget(struct peer *peer)
{
    if (!peer->receiver)
        return;
    list_remove(&peer->receiver->link);
    peer->receiver->circle->count--;
    mem_free(peer->receiver);
    peer->receiver = NULL;
}

void fences_clear(struct client *client)
{
    map_free_values(&client->circles);
    map_fini(&client->unfenced);
    LIST_EACH_ENTRY(struct msg, handed, &client->handed, link)
        msg_destroy(handed);
}

/* A send may have failed after its mark was made. */
static uint32_t wait_id_for(struct peer *peer, uint64_t last)
{
    const bool may_lose = *peer_direct(peer) || peer->direct_losses;
    return (uint32_t)MIN_OF(last, peer->sent) << 1 | (may_lose ? FENCE_MAY_LOSE : 0);
}

/* True if a task whose last message was of |turn| could overtake that of |mark|. */
static bool is_news(const struct mark *mark, uint64_t turn)
{
    return mark->turn > turn || (mark->turn == turn && !mark->is_dealt);
}

/* ---- through the daemons ---- */

/* Closes the marks that are news since |turn|. Returns their number, or PvmNoMem. */
static int close_since(struct client *client, struct circle *circle, uint64_t turn)
{
    int count = 0;
    LIST_EACH_ENTRY(struct receiver, receiver, &circle->receivers, link) {
        if (receiver->turn < turn)
            break;
        ARRAY_EACH(mark, receiver->marks.items, receiver->marks.count) {
            if (!is_news(mark, turn))
                continue;
            const uint32_t wait_id = wait_id_for(receiver->peer, mark->last);
            if (!mark->is_closed &&
                send_closing(client, (uint32_t)receiver->peer->tid,
                             desc_quiet(TAG_CONTROL_FENCE, mark->label, wait_id, NULL)) < 0)
                return CLIENT_PvmNoMem;
            mark->is_closed = true;
            count++;
        }
    }
    return count;
}

static int open_to(struct client *client, const uint32_t *tids, size_t count)
{
    uint32_t wait_id = 0;
    for (size_t i = 0; i < count; i++)
        wait_id |= wait_id_for(peer_find(client, (int)tids[i]), 0);
    for (size_t done = 0; done < count; done += OPENED_MAX)
        if (send_opening(client, tids + done, MIN_OF(count - done, (size_t)OPENED_MAX),
                         desc_quiet(TAG_CONTROL_FENCE, ENCODING_NAMES, wait_id, NULL)) < 0)
            return CLIENT_PvmNoMem;
    return 0;
}

/* ---- by names ---- */

struct names {
    struct wr wr;
    struct name last;
};

/* Only a task with a direct route can tell whether a debt is meant for it (client/debt.h). Any
 * other spoils the list. */
static void add_name(const struct client *client, struct names *names,
                     const struct receiver *receiver, const struct mark *mark)
{
    const struct name name = {(uint32_t)client->identity.tid,
                              (uint32_t)receiver->peer->tid & TID_LOCAL,
                              wait_id_for(receiver->peer, mark->last), mark->label};
    name_write(&names->wr, &names->last, &name);
    names->wr.bad |= !receiver->peer->route;
}

/* False if |peer| has no route that takes the opening fence. */
static bool send_names(struct peer *peer, const struct wr *names)
{
    struct msg_desc desc = desc_quiet(TAG_CONTROL_FENCE, ENCODING_NAMES, 0, names);
    desc.sequence = peer->sent + 1;
    if (!peer->route || names->length > NAMES_BYTES_MAX ||
        peer->route->send(peer->route, &desc) != 1)
        return false;
    peer->sent++;
    return true;
}

/* Names to |to| what has gone to others since its last message. False if that is impossible. */
static bool name_others(const struct client *client, const struct receiver *to)
{
    struct names names = {0};
    LIST_EACH_ENTRY(const struct receiver, other, &to->circle->receivers, link) {
        if (other->turn < to->turn || names.wr.bad)
            break;
        ARRAY_EACH(mark, other->marks.items, other->marks.count) {
            if (other != to && is_news(mark, to->turn))
                add_name(client, &names, other, mark);
        }
    }
    const bool is_done = !names.wr.bad && (names.wr.length == 0 || send_names(to->peer, &names.wr));
    wr_fini(&names.wr);
    return is_done;
}

/* ---- turns ---- */

/* A new one has the turn 0. NULL without memory. */
static struct receiver *receiver_get(struct client *client, struct circle *circle, uint32_t tid)
{
    struct peer *peer = peer_get(client, (int)tid);
    if (!peer || peer->receiver)
        return peer ? peer->receiver : NULL;
    struct receiver *receiver = mem_alloc(sizeof(*receiver));
    if (!receiver)
        return NULL;
    *receiver = (struct receiver){.circle = circle, .peer = peer};
    list_push_back(&circle->receivers, &receiver->link);
    circle->count++;
    return peer->receiver = receiver;
}

/* Sends the fences before a turn to |tids|, of which none had its last message before the turn
 * |oldest|. A multicast takes the daemons anyway. Returns 0 or PvmNoMem. */
static int begin_turn(struct client *client, struct circle *circle, const uint32_t *tids,
                      size_t count, uint64_t oldest)
{
    if (count == 1 && oldest > 0 && name_others(client, peer_find(client, (int)tids[0])->receiver))
        return 0;
    const int closed = close_since(client, circle, oldest);
    if (closed < 0 || (closed == 0 && oldest > 0))
        return closed;
    return open_to(client, tids, count);
}

static void add_mark(struct receiver *receiver, uint64_t last, uint32_t label, bool is_dealt)
{
    const struct mark mark = {
        .last = last, .label = label, .turn = receiver->circle->turn, .is_dealt = is_dealt};
    marks_add(&receiver->marks, &mark);
    receiver->marked = last;
}

/* Call when all marks of earlier turns are closed. */
static void drop_former_receivers(struct circle *circle)
{
    LIST_EACH_ENTRY(struct receiver, receiver, &circle->receivers, link)
        if (receiver->turn < circle->turn)
            fences_forget(receiver->peer);
    circle->has_dropped = true;
}

/* Makes |tids| the receivers of the present turn. Returns 0 or PvmNoMem. A multicast may wait at
 * one receiver behind a message without a mark, while the others have it. So that gets a mark. */
static int turn_to(struct client *client, struct circle *circle, const uint32_t *tids, size_t count)
{
    uint64_t oldest = circle->turn;
    bool had_unmarked = false;
    for (size_t i = 0; i < count; i++) {
        struct receiver *receiver = receiver_get(client, circle, tids[i]);
        if (!receiver)
            return CLIENT_PvmNoMem;
        oldest = MIN_OF(oldest, receiver->turn);
        if (count > 1 && receiver->marked < receiver->peer->sent) {
            add_mark(receiver, receiver->peer->sent, label_of(TID_CONTEXT_CONTROL, 0), false);
            had_unmarked = true;
        }
    }
    if (oldest == circle->turn && count == circle->turn_count && !had_unmarked)
        return 0;
    const bool is_crowded = circle->count > CIRCLE_MAX;
    if ((circle->turn > 0 || had_unmarked) &&
        begin_turn(client, circle, tids, count, is_crowded ? 0 : oldest) < 0)
        return CLIENT_PvmNoMem;
    circle->turn++;
    circle->turn_count = count;
    for (size_t i = 0; i < count; i++) {
        struct receiver *receiver = peer_find(client, (int)tids[i])->receiver;
        receiver->turn = circle->turn;
        list_remove(&receiver->link);
        list_push_front(&circle->receivers, &receiver->link);
    }
    if (is_crowded)
        drop_former_receivers(circle);
    return 0;
}

/* No receive from any task takes a part of a collective operation, so that needs no mark. */
static int send_to_host(struct client *client, const uint32_t *tids, size_t count, int tag)
{
    const int context = client->thread->context;
    struct circle *circle = map_make(&client->circles, tids[0] & TID_HOST, sizeof(*circle));
    if (circle && circle->count == 0)
        list_init(&circle->receivers);
    if (!circle || turn_to(client, circle, tids, count) < 0)
        return CLIENT_PvmNoMem;
    for (size_t i = 0; i < count && context != TID_CONTEXT_GROUPS; i++) {
        if (map_put_flags(&client->unfenced, tids[i], 1) < 0)
            return CLIENT_PvmNoMem;
        const struct peer *peer = peer_get(client, (int)tids[i]);
        add_mark(peer->receiver, peer->sent + 1, label_of(context, tag),
                 count > 1 && count <= OPENED_MAX);
    }
    return 0;
}

int fences_send(struct client *client, const uint32_t *tids, size_t count, int tag)
{
    int status = 0;
    for (size_t first = 0, end = 0; first < count && status == 0; first = end) {
        const uint32_t host = tids[first] & TID_HOST;
        while (end < count && (tids[end] & TID_HOST) == host)
            end++;
        if (!is_on_this_host(client, (int)host))
            status = send_to_host(client, tids + first, end - first, tag);
    }
    return status;
}

void client_skip_fences(struct client *client, bool is_on)
{
    client->thread->skips_fences = is_on;
}

/* ---- reports that are no messages ---- */

void client_spare_fence(struct client *client, int tid)
{
    map_remove(&client->unfenced, (uint32_t)tid);
}

int client_close_fences(struct client *client)
{
    if (client->unfenced.count == 0)
        return 0;
    MAP_EACH(struct circle, circle, &client->circles) {
        if (close_since(client, circle, 0) < 0)
            return CLIENT_PvmNoMem;
        LIST_EACH_ENTRY(struct receiver, receiver, &circle->receivers, link)
            ARRAY_EACH(mark, receiver->marks.items, receiver->marks.count)
                mark->is_reported = true;
        circle->has_dropped = false;
    }
    map_fini(&client->unfenced);
    return 1;
}

bool client_hand_names(struct client *client, int leader, int root)
{
    struct circle *circle = map_get(&client->circles, (uint32_t)root & TID_HOST);
    if (!circle || client->unfenced.count == 0)
        return true;
    struct peer *peer = peer_get(client, leader);
    if (!peer || circle->has_dropped || client->chain.is_blind)
        return false;
    struct names names = {0};
    LIST_EACH_ENTRY(struct receiver, receiver, &circle->receivers, link) {
        ARRAY_EACH(mark, receiver->marks.items, receiver->marks.count) {
            if (!mark->is_reported && mark->handed_for != (uint32_t)root)
                add_name(client, &names, receiver, mark);
            mark->handed_for = (uint32_t)root;
        }
    }
    const struct msg_desc desc = desc_quiet(TAG_CONTROL_FENCE, ENCODING_HANDED, (uint32_t)root,
                                            &names.wr);
    const bool is_done = !names.wr.bad && (desc.length == 0 || send_ahead(client, peer, desc) == 0);
    wr_fini(&names.wr);
    return is_done;
}

void fences_keep_handed(struct client *client, struct msg *handed)
{
    list_push_back(&client->handed, &handed->link);
}

/* Without a route for names, they become debts that take the flow of fences. Returns 1 then. */
static int forward_names(struct client *client, uint32_t tid, const struct wr *names)
{
    struct peer *peer = peer_find(client, (int)tid);
    if (names->length == 0 || (peer && send_names(peer, names)))
        return 0;
    struct rd rd = rd_init(names->bytes, names->length);
    for (struct name name = {0}; name_read(&rd, &name);)
        if (debt_send_far(client, tid & TID_HOST, &name) < 0)
            return CLIENT_PvmNoMem;
    client_want_direct(client, (int)tid);
    return 1;
}

int client_forward_names(struct client *client, int root)
{
    if (list_is_empty(&client->handed))
        return 0;
    struct wr names = {0};
    LIST_EACH_ENTRY(struct msg, handed, &client->handed, link) {
        uint8_t *room = handed->wait_id == root ? wr_space(&names, handed->length) : NULL;
        msg_rewind(handed);
        if (room)
            msg_read(handed, room, handed->length);
    }
    const int status = names.bad ? CLIENT_PvmNoMem : forward_names(client, (uint32_t)root, &names);
    wr_fini(&names);
    LIST_EACH_ENTRY(struct msg, handed, &client->handed, link)
        if (status >= 0 && handed->wait_id == root)
            msg_destroy(handed);
    return status;
}
