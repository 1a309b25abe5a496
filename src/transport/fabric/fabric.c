/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps receives posted on the endpoint, and dispatches completions to peers. */
#include "fabric/fabric.h"

#include "base/mem.h"
#include "fabric/state.h"

/* ---- receive buffers for heads ---- */

/* Reposts a receive, with a new buffer if a message still holds the old one. retry() retries
 * failures. */
static void recv_buf_post(struct fabric *fabric, struct recv_buf *recv_buf)
{
    struct endpoint *endpoint = fabric->config.endpoint;
    list_remove(&recv_buf->operation.link);
    if (recv_buf->buf && recv_buf->buf->references > 1) {
        buf_drop(recv_buf->buf);
        recv_buf->buf = NULL;
    }
    if (!recv_buf->buf)
        recv_buf->buf = buf_create(RECV_BUF_BYTES);
    const bool is_posted = recv_buf->buf &&
                           endpoint->ops->receive(endpoint, heads_tag(fabric, fabric->config.tag),
                                                  recv_buf->buf->data, RECV_BUF_BYTES,
                                                  &recv_buf->operation.op) == ENDPOINT_OK;
    list_push_back(is_posted ? &fabric->posted : &fabric->unposted, &recv_buf->operation.link);
    fabric->must_retry |= !is_posted;
}

static int recv_bufs_create(struct fabric *fabric)
{
    for (unsigned i = 0; i < fabric->config.receives; i++) {
        struct recv_buf *recv_buf = mem_calloc(1, sizeof(*recv_buf));
        if (!recv_buf)
            return -1;
        recv_buf->operation.kind = OP_RECV_BUF;
        list_init(&recv_buf->operation.link);
        recv_buf_post(fabric, recv_buf);
    }
    return 0;
}

static void recv_bufs_free(struct list *landings)
{
    LIST_EACH_ENTRY(struct recv_buf, recv_buf, landings, operation.link) {
        buf_drop(recv_buf->buf);
        mem_free(recv_buf);
    }
}

/* ---- life ---- */

struct fabric *fabric_create(const struct fabric_config *config)
{
    struct fabric *fabric = mem_calloc(1, sizeof(*fabric));
    if (!fabric) {
        config->endpoint->ops->close(config->endpoint);
        return NULL;
    }
    fabric->config = *config;
    fabric->stats.over = 1;
    struct list *lists[] = {&fabric->sendings, &fabric->posted, &fabric->landed,
                            &fabric->unposted, &fabric->left,   &fabric->ready};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        list_init(lists[i]);
    if (recv_bufs_create(fabric) == 0)
        return fabric;
    fabric_destroy(fabric);
    return NULL;
}

void fabric_destroy(struct fabric *fabric)
{
    while (fabric->peers.count > 0)
        fabric_close(fabric->peers.entries[fabric->peers.count - 1].value);
    /* After this the endpoint no longer touches the memory freed below. */
    fabric->config.endpoint->ops->close(fabric->config.endpoint);
    LIST_EACH_ENTRY(struct sending, sending, &fabric->sendings, operation.link)
        out_complete(sending, true);
    LIST_EACH_ENTRY(struct incoming, incoming, &fabric->left, link)
        in_drop(incoming);
    slice_drop(&fabric->piece);
    recv_bufs_free(&fabric->posted);
    recv_bufs_free(&fabric->landed);
    recv_bufs_free(&fabric->unposted);
    map_fini(&fabric->peers);
    mem_free(fabric);
}

struct fabric_stats fabric_stats(const struct fabric *fabric)
{
    return fabric->stats;
}

struct fabric_peer *fabric_open(struct fabric *fabric, uint32_t tid, uint64_t id, uint64_t tag,
                                const uint8_t *name, size_t name_length, void *owner)
{
    struct endpoint *endpoint = fabric->config.endpoint;
    struct fabric_peer *peer = mem_calloc(1, sizeof(*peer));
    if (!peer)
        return NULL;
    *peer = (struct fabric_peer){
        .fabric = fabric, .owner = owner, .tid = tid, .id = id, .tag = tag};
    list_init(&peer->unacked);
    list_init(&peer->incoming);
    if (endpoint->ops->insert(endpoint, name, name_length, &peer->address) == ENDPOINT_OK &&
        map_put(&fabric->peers, tid, peer) == 0)
        return peer;
    mem_free(peer);
    return NULL;
}

void fabric_close(struct fabric_peer *peer)
{
    struct fabric *fabric = peer->fabric;
    if (fabric->given && fabric->given->peer == peer)
        fabric->given = NULL;
    if (fabric->reader == peer)
        fabric->reader = NULL;
    out_close(peer);
    in_close(peer);
    map_remove(&fabric->peers, peer->tid);
    mem_free(peer);
}

void *fabric_owner(const struct fabric_peer *peer)
{
    return peer->owner;
}

bool fabric_is_torn(const struct fabric_peer *peer)
{
    return !list_is_empty(&peer->incoming);
}

void peer_lost(struct fabric_peer *peer)
{
    peer->is_lost = true;
    peer->fabric->has_lost = true;
}

/* ---- completions ---- */

static void event_take(struct fabric *fabric, const struct endpoint_event *event)
{
    struct operation *operation = CONTAINER_OF(event->op, struct operation, op);
    fabric->stats.events++;
    switch (operation->kind) {
    case OP_SEND:
        fabric->stats.over++;
        out_complete(CONTAINER_OF(operation, struct sending, operation), event->has_failed);
        break;
    case OP_FRAGMENT:
        in_complete(CONTAINER_OF(operation, struct fragment_in, operation), event->has_failed);
        break;
    case OP_RECV_BUF: {
        struct recv_buf *recv_buf = CONTAINER_OF(operation, struct recv_buf, operation);
        if (event->has_failed) {
            recv_buf_post(fabric, recv_buf);
            break;
        }
        recv_buf->length = event->length;
        list_move_back(&fabric->landed, &operation->link);
        break;
    }
    }
}

/* Retries operations that lacked a handle or memory. */
static void retry(struct fabric *fabric)
{
    if (!fabric->must_retry)
        return;
    fabric->must_retry = false;
    struct list again;
    list_init(&again);
    list_splice_back(&again, &fabric->unposted);
    LIST_EACH_ENTRY(struct recv_buf, buf, &again, operation.link)
        recv_buf_post(fabric, buf);
    MAP_EACH(struct fabric_peer, peer, &fabric->peers) {
        in_push(peer);
        out_push(peer);
    }
}

/* Polls the endpoint unless events of the last poll remain. */
static bool has_event(struct fabric *fabric)
{
    struct endpoint *endpoint = fabric->config.endpoint;
    if (fabric->event_next < fabric->event_count)
        return true;
    if (fabric->is_broken)
        return false;
    fabric->event_next = 0;
    fabric->event_count = endpoint->ops->poll(endpoint, fabric->events, EVENTS_MAX);
    fabric->is_broken = fabric->event_count < 0;
    return fabric->event_count > 0;
}

bool fabric_has_input(struct fabric *fabric)
{
    return has_event(fabric) || fabric->is_broken || fabric->has_lost || fabric->has_returned ||
           !list_is_empty(&fabric->ready) || !list_is_empty(&fabric->landed);
}

bool fabric_is_awaited(const struct fabric *fabric)
{
    return fabric->zero_copy > 0 || fabric->fetched > 0;
}

bool fabric_has_target(const struct fabric *fabric)
{
    return fabric->targeted;
}

bool fabric_reclaim(struct fabric *fabric)
{
    while (fabric->targeted && !in_is_whole(fabric->targeted) && has_event(fabric))
        event_take(fabric, &fabric->events[fabric->event_next++]);
    return !fabric->targeted ||
           (in_is_whole(fabric->targeted) && in_copy_out(fabric->targeted) == 0);
}

bool fabric_is_drained(const struct fabric *fabric)
{
    return fabric->event_next >= fabric->event_count && list_is_empty(&fabric->landed) &&
           list_is_empty(&fabric->ready);
}

bool fabric_is_moving(const struct fabric *fabric)
{
    return fabric->must_retry || !list_is_empty(&fabric->sendings) || fabric->expected > 0;
}

/* ---- input ---- */

static enum fabric_kind next_lost(struct fabric *fabric, struct fabric_event *news)
{
    MAP_EACH(struct fabric_peer, peer, &fabric->peers) {
        if (!peer->is_lost || peer->was_told_lost)
            continue;
        peer->was_told_lost = true;
        *news = (struct fabric_event){.peer = peer};
        return FABRIC_LOST;
    }
    fabric->has_lost = false;
    return FABRIC_NOTHING;
}

static enum fabric_kind next_long(struct fabric *fabric, struct fabric_event *news)
{
    fabric->given = LIST_FIRST_ENTRY(struct incoming, &fabric->ready, ready);
    *news = (struct fabric_event){.peer = fabric->given->peer, .desc = fabric->given->desc};
    return FABRIC_MESSAGE;
}

/* A message that the shell has not consumed is parsed again. */
static enum fabric_kind next_landed(struct fabric *fabric, struct fabric_event *news)
{
    struct recv_buf *recv_buf = LIST_FIRST_ENTRY(struct recv_buf, &fabric->landed, operation.link);
    const enum fabric_kind kind = in_read(fabric, recv_buf, news);
    if (kind == FABRIC_NOTHING) {
        recv_buf_post(fabric, recv_buf);
    } else if (kind != FABRIC_NO_MEMORY) {
        fabric->read = recv_buf;
        fabric->is_message = kind == FABRIC_MESSAGE;
        fabric->reader = news->peer;
        fabric->read_bytes = news->desc.length;
        fabric->read_number = news->number;
    }
    return kind;
}

static enum fabric_kind next(struct fabric *fabric, struct fabric_event *news)
{
    for (;;) {
        enum fabric_kind kind = FABRIC_NOTHING;
        if (fabric->has_returned) {
            fabric->has_returned = false;
            return FABRIC_RETURNED;
        }
        if (!list_is_empty(&fabric->ready))
            return next_long(fabric, news);
        if (!list_is_empty(&fabric->landed))
            kind = next_landed(fabric, news);
        else if (has_event(fabric))
            event_take(fabric, &fabric->events[fabric->event_next++]);
        else if (fabric->has_lost)
            return next_lost(fabric, news);
        else
            return fabric->is_broken ? FABRIC_BROKEN : FABRIC_NOTHING;
        if (kind != FABRIC_NOTHING)
            return kind;
    }
}

enum fabric_kind fabric_next(struct fabric *fabric, struct fabric_event *news)
{
    slice_drop(&fabric->piece);
    if (fabric->read && !fabric->is_message)
        recv_buf_post(fabric, fabric->read);
    fabric->read = NULL;
    fabric->given = NULL;
    *news = (struct fabric_event){0};
    retry(fabric);
    const enum fabric_kind kind = next(fabric, news);
    news->kind = kind;
    return kind;
}

void fabric_consume(struct fabric *fabric)
{
    struct fabric_peer *peer = fabric->given ? fabric->given->peer : fabric->reader;
    const size_t length = fabric->given ? fabric->given->desc.length : fabric->read_bytes;
    const uint64_t number = fabric->given ? fabric->given->number : fabric->read_number;
    const bool is_awaited = fabric->given && fabric->given->is_zero_copy;
    slice_drop(&fabric->piece);
    fabric->stats.placed += fabric->given && fabric->given->target;
    if (fabric->given)
        in_drop(fabric->given);
    else
        recv_buf_post(fabric, fabric->read);
    fabric->given = NULL;
    fabric->read = NULL;
    fabric->stats.taken++;
    if (peer)
        in_consumed(peer, number, length);
    if (peer && is_awaited)
        fabric_ack(peer);
}
