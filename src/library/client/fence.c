/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends fences, and dates the messages before them. */
#include "client/fence.h"

#include "base/mem.h"
#include "client/relayed.h"
#include "client/send.h"
#include "client/seq.h"

#include <string.h>

enum {
    CIRCLE_MAX = 32, /* receivers on one host among which a task turns without the daemons */
    DEBTS_MAX = 4096
};

/* ---- sending ---- */

static uint32_t wait_id_for(struct peer *peer)
{
    const bool may_lose = *peer_direct(peer) || peer->direct_losses;
    return (uint32_t)peer->sent << 1 | (may_lose ? FENCE_MAY_LOSE : 0);
}

/* The recent receivers on one host. Each message to that host is a turn. */
struct circle {
    struct map turns; /* tid -> uint64_t, that of its last message */
    uint64_t turn, closed_turn;
    size_t last_count; /* receivers of the last message */
};

static uint64_t turn_of(const struct circle *circle, uint32_t tid)
{
    const uint64_t *turn = map_get(&circle->turns, tid);
    return turn ? *turn : 0;
}

/* The tid of a task that this one has forgotten may have a new owner. */
static int close_circle(struct client *client, struct circle *circle)
{
    for (size_t i = 0; i < circle->turns.count; i++) {
        const uint32_t tid = (uint32_t)circle->turns.entries[i].key;
        struct peer *peer = map_get(&client->peers, tid);
        if (peer && peer->sent && turn_of(circle, tid) > circle->closed_turn &&
            send_fence(client, tid, 0, wait_id_for(peer), NULL) < 0)
            return CLIENT_PvmNoMem;
    }
    circle->closed_turn = circle->turn;
    return 0;
}

static int open_to(struct client *client, uint32_t tid)
{
    struct peer *peer = peer_get(client, (int)tid);
    if (!peer || send_fence(client, tid, peer->sent + 1, wait_id_for(peer), NULL) < 0)
        return CLIENT_PvmNoMem;
    peer->sent++;
    return 0;
}

/* False if |peer| has no route that takes the fence. */
static bool send_by_route(const struct peer *peer, uint64_t sequence, uint32_t wait_id,
                          const struct wr *body)
{
    const struct msg_desc desc = {.tag = TAG_CONTROL_FENCE,
                                  .context = TID_CONTEXT_CONTROL,
                                  .encoding = ENCODING_XDR,
                                  .wait_id = wait_id,
                                  .sequence = sequence,
                                  .bytes = body->bytes,
                                  .length = body->length};
    return peer->route && peer->route->send(peer->route, &desc) == 1;
}

/* Names to |tid| the other receivers since its last message. False if one has no direct route. */
static bool name_others(struct client *client, const struct circle *circle, uint32_t tid)
{
    const uint64_t since = turn_of(circle, tid);
    uint8_t bytes[CIRCLE_MAX * 8];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    for (size_t i = 0; i < circle->turns.count; i++) {
        const uint32_t other = (uint32_t)circle->turns.entries[i].key;
        if (other == tid || turn_of(circle, other) < since)
            continue;
        struct peer *peer = map_get(&client->peers, other);
        if (!peer || !peer->route)
            return false;
        wr_u32(&wr, other);
        wr_u32(&wr, wait_id_for(peer));
    }
    struct peer *peer = map_get(&client->peers, tid);
    if (wr.length == 0)
        return true;
    if (!peer || !send_by_route(peer, peer->sent + 1, wait_id_for(peer), &wr))
        return false;
    peer->sent++;
    return true;
}

static int send_turn(struct client *client, struct circle *circle, const uint32_t *tids,
                     size_t count)
{
    uint64_t oldest = circle->turn;
    for (size_t i = 0; i < count; i++)
        oldest = MIN_OF(oldest, turn_of(circle, tids[i]));
    if (circle->turn == 0 || (oldest == circle->turn && count == circle->last_count))
        return 0;
    bool is_named = oldest > 0 && circle->turns.count <= CIRCLE_MAX;
    for (size_t i = 0; is_named && i < count; i++)
        is_named = name_others(client, circle, tids[i]);
    if (is_named)
        return 0;
    int status = close_circle(client, circle);
    for (size_t i = 0; status == 0 && i < count; i++)
        status = open_to(client, tids[i]);
    if (status == 0 && circle->turns.count + count > CIRCLE_MAX)
        map_free_values(&circle->turns);
    return status;
}

/* |tids| are on |host|. */
static int turn_to(struct client *client, uint32_t host, const uint32_t *tids, size_t count)
{
    struct circle *circle = map_make(&client->circles, host, sizeof(*circle));
    if (!circle || send_turn(client, circle, tids, count) < 0)
        return CLIENT_PvmNoMem;
    circle->turn++;
    circle->last_count = count;
    for (size_t i = 0; i < count; i++) {
        uint64_t *turn = map_make(&circle->turns, tids[i], sizeof(*turn));
        if (!turn || (client->thread->context != TID_CONTEXT_GROUPS &&
                      map_put_flags(&client->unfenced, tids[i], 1) < 0))
            return CLIENT_PvmNoMem;
        *turn = circle->turn;
    }
    return 0;
}

int fences_send(struct client *client, const uint32_t *tids, size_t count)
{
    int status = 0;
    for (size_t first = 0, end = 0; first < count && status == 0; first = end) {
        const uint32_t host = tids[first] & TID_HOST;
        while (end < count && (tids[end] & TID_HOST) == host)
            end++;
        if (!is_on_this_host(client, (int)host))
            status = turn_to(client, host, tids + first, end - first);
    }
    return status;
}

void fences_clear(struct client *client)
{
    for (size_t i = 0; i < client->circles.count; i++)
        map_free_values(&((struct circle *)client->circles.entries[i].value)->turns);
    map_free_values(&client->circles);
    map_fini(&client->unfenced);
    map_free_values(&client->debts);
    list_init(&client->fences);
}

void client_spare_fence(struct client *client, int tid)
{
    map_remove(&client->unfenced, (uint32_t)tid);
}

int client_close_fences(struct client *client)
{
    if (client->unfenced.count == 0)
        return 0;
    for (size_t i = 0; i < client->circles.count; i++)
        if (close_circle(client, client->circles.entries[i].value) < 0)
            return CLIENT_PvmNoMem;
    map_fini(&client->unfenced);
    return 1;
}

void client_skip_fences(struct client *client, bool is_on)
{
    client->thread->skips_fences = is_on;
}

/* ---- passing on ---- */

struct debt {
    uint32_t wait_id;
    uint64_t time; /* at which this task learnt of it */
};

uint64_t fence_clock(const struct client *client)
{
    return client->config.routes.next_time ? client->config.routes.next_time() : 1;
}

bool client_has_debts(const struct client *client)
{
    return client->debts.count > 0;
}

/* Makes no record of the receiver, which may have retired. */
static int pass_debt(struct client *client, uint64_t key, const struct debt *debt)
{
    const uint32_t tid = (uint32_t)key;
    struct peer *peer = map_get(&client->peers, tid);
    uint8_t bytes[16];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    wr_u32(&wr, (uint32_t)(key >> 32));
    wr_u32(&wr, debt->wait_id);
    wr_u64(&wr, debt->time);
    if (peer && peer->is_near && send_by_route(peer, 0, 0, &wr))
        return 0;
    client->relayed++;
    client->relayed_by = NULL;
    return send_fence(client, tid, 0, 0, &wr);
}

int client_pass_debts(struct client *client)
{
    for (size_t i = 0; i < client->debts.count; i++)
        if (pass_debt(client, client->debts.entries[i].key, client->debts.entries[i].value) < 0)
            return CLIENT_PvmNoMem;
    map_free_values(&client->debts);
    return 0;
}

static void take_names(struct client *client, int source, struct rd *rd)
{
    const uint64_t time = fence_clock(client);
    while (rd_left(rd) >= 8) {
        const uint64_t key = (uint64_t)source << 32 | rd_u32(rd);
        const struct debt debt = {rd_u32(rd), time};
        struct debt *kept = map_make(&client->debts, key, sizeof(debt));
        if (kept)
            *kept = debt;
        else
            pass_debt(client, key, &debt);
    }
    if (client->debts.count > DEBTS_MAX)
        client_pass_debts(client);
}

/* A debt from before the direct route is meant for an earlier holder of this task's tid. */
static void take_debt(struct client *client, uint64_t time, struct rd *rd)
{
    const uint32_t source = rd_u32(rd);
    const struct msg_desc closing = {.tag = TAG_CONTROL_FENCE,
                                     .context = TID_CONTEXT_CONTROL,
                                     .wait_id = rd_u32(rd),
                                     .time = time};
    const struct peer *peer = map_get(&client->peers, source);
    if (peer && peer->opened_time && peer->opened_time <= rd_u64(rd))
        client_input_desc(client, (int)source, &closing);
}

static bool is_debt(const struct msg *fence)
{
    return (fence->sequence & FENCE_CLOSES) && fence->length > 0;
}

static void take_body(struct client *client, struct msg *fence)
{
    uint8_t bytes[CIRCLE_MAX * 8] = {0};
    struct rd rd = rd_init(bytes, MIN_OF(fence->length, sizeof(bytes)));
    msg_read(fence, bytes, rd_left(&rd));
    if (is_debt(fence))
        take_debt(client, fence->time, &rd);
    else if (client->identity.protocol >= PROTOCOL_TASK_FENCES)
        take_names(client, fence->source, &rd);
}

/* ---- receiving ---- */

/* How many messages before |fence| are not delivered; negative if later ones are. */
static int32_t count_missing(const struct peer *peer, const struct msg *fence)
{
    if (!(fence->sequence & FENCE_CLOSES))
        return (int32_t)(fence->sequence - MIN_OF(fence->sequence, peer->next));
    return (int32_t)(uint32_t)(fence->sequence - fence_key(peer->next - 1)) / 2;
}

/* The time of the messages before |fence|. Without one from the daemon, they go between those that
 * have come before the fence and those that come after it. */
static uint64_t time_before(struct queue *queue, struct msg *fence)
{
    if (fence->time == 0)
        fence->time = MAX_OF(queue->latest_time, queue->seen_time) + 2;
    queue_date(queue, fence);
    return fence->time - 1;
}

static uint64_t held_time(const struct list *node)
{
    return LIST_ENTRY(node, struct msg, hold_link)->time - 1;
}

bool fence_hold(struct client *client, const struct peer *peer, struct msg *fence)
{
    const uint64_t time = time_before(&client->queue, fence);
    struct list *place = client->fences.prev;
    while (place != &client->fences && held_time(place) > time)
        place = place->prev;
    list_insert_between(&fence->hold_link, place, place->next);
    if (is_debt(fence) || count_missing(peer, fence) <= 0 || peer->is_over ||
        peer->next == SEQUENCE_CUT)
        return false;
    if (fence->wait_id & FENCE_MAY_LOSE) /* its end limits the wait */
        client_watch(client, fence->source);
    return true;
}

uint64_t client_fenced_time(const struct client *client)
{
    return list_is_empty(&client->fences) ? UINT64_MAX : held_time(client->fences.next);
}

void fence_deliver(struct client *client, struct peer *peer, struct msg *fence)
{
    struct handlers *handlers = &client->handlers;
    const uint64_t time = time_before(&client->queue, fence);
    const uint64_t last = peer->next - 1 + (uint64_t)(int64_t)count_missing(peer, fence);
    if (peer->time > time && !is_debt(fence)) {
        if (last >= peer->next - 1)
            peer->time = time;
        queue_backdate(&client->queue, fence->source, last, time);
        queue_backdate_list(&handlers->staged, !handlers->is_unsorted, fence->source, last, time);
        handlers->is_unsorted = true;
    }
    if (fence->length > 0)
        take_body(client, fence);
    msg_destroy(fence);
}
