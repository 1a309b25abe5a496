/* SPDX-License-Identifier: BSD-3-Clause */
/* Validates a peer's datagrams and reassembles its messages. */
#include "base/mem.h"
#include "fabric/state.h"
#include "wire/rw.h"

#define BODY_BYTES_MAX ((uint32_t)INT32_MAX)

/* Records message |number| as received or cancelled. Without memory the peer counts as lost. */
static void had(struct fabric_peer *peer, uint64_t number)
{
    if (number != peer->had + 1) {
        if (map_put(&peer->early, number, peer) < 0)
            peer_lost(peer);
        return;
    }
    do
        peer->had++;
    while (peer->early.count > 0 && map_remove(&peer->early, peer->had + 1));
}

void in_consumed(struct fabric_peer *peer, uint64_t number, size_t length)
{
    had(peer, number);
    peer->ack_due_bytes += length;
    if (peer->had - peer->told >= ACK_MESSAGES || peer->ack_due_bytes >= ACK_BYTES)
        fabric_ack(peer);
}

/* ---- fragments ---- */

void in_drop(struct incoming *incoming)
{
    incoming->fabric->zero_copy -= incoming->is_zero_copy;
    if (incoming->fabric->targeted == incoming)
        incoming->fabric->targeted = NULL;
    for (size_t i = 0; i < incoming->desc.piece_count; i++)
        slice_drop(&incoming->pieces[i]);
    list_remove(&incoming->link);
    list_remove(&incoming->ready);
    mem_free(incoming->ins);
    mem_free(incoming);
}

/* Returns false without memory or a handle. */
static bool post_fragment(struct fabric *fabric, struct incoming *incoming)
{
    struct endpoint *endpoint = fabric->config.endpoint;
    struct slice *piece = &incoming->pieces[incoming->posted];
    struct fragment_in *in = &incoming->ins[incoming->posted];
    struct buf *buf = incoming->target ? NULL : fabric->config.room(piece->length);
    if (!buf && !incoming->target)
        return false;
    uint8_t *place = buf ? buf->data : incoming->target + incoming->posted_bytes;
    *in = (struct fragment_in){.operation = {.kind = OP_FRAGMENT}, .incoming = incoming};
    const enum endpoint_result result = endpoint->ops->receive(
        endpoint, fragments_tag(fabric, incoming->peer), place, piece->length, &in->operation.op);
    if (result != ENDPOINT_OK) {
        buf_drop(buf);
        if (result == ENDPOINT_LOST)
            peer_lost(incoming->peer);
        return false;
    }
    piece->buf = buf;
    piece->data = place;
    incoming->posted++;
    incoming->posted_bytes += piece->length;
    incoming->under_way++;
    fabric->expected++;
    incoming->peer->placed++;
    return true;
}

/* Posts in sending order, because all fragments have one tag, and then notifies the sender. */
void in_push(struct fabric_peer *peer)
{
    const uint64_t before = peer->placed;
    LIST_EACH_ENTRY(struct incoming, incoming, &peer->incoming, link) {
        while (incoming->posted < incoming->desc.piece_count && !peer->is_lost &&
               post_fragment(peer->fabric, incoming))
            continue;
        if (incoming->posted < incoming->desc.piece_count) {
            peer->fabric->must_retry |= !peer->is_lost;
            break;
        }
    }
    if (peer->placed != before)
        out_control(peer, WORD_TAKEN);
}

void in_complete(struct fragment_in *in, bool has_failed)
{
    struct incoming *incoming = in->incoming;
    incoming->under_way--;
    incoming->fabric->expected--;
    if (!incoming->peer) {
        if (incoming->under_way == 0)
            in_drop(incoming);
        return;
    }
    if (has_failed)
        peer_lost(incoming->peer);
    else if (in_is_whole(incoming))
        list_push_back(&incoming->peer->fabric->ready, &incoming->ready);
}

/* Do not free posted buffers before the endpoint has cancelled them. */
static void leave(struct fabric *fabric, struct incoming *incoming)
{
    struct endpoint *endpoint = fabric->config.endpoint;
    fabric->zero_copy -= incoming->is_zero_copy;
    incoming->is_zero_copy = false;
    incoming->peer = NULL;
    if (incoming->under_way == 0) {
        in_drop(incoming);
        return;
    }
    list_move_back(&fabric->left, &incoming->link);
    for (size_t i = 0; i < incoming->posted; i++)
        endpoint->ops->cancel(endpoint, &incoming->ins[i].operation.op);
}

void in_close(struct fabric_peer *peer)
{
    LIST_EACH_ENTRY(struct incoming, incoming, &peer->incoming, link)
        leave(peer->fabric, incoming);
    map_fini(&peer->early);
}

/* Cancels the last long message. Returns -1 if |number| is another one or a fragment has
 * arrived. */
static int cancel_incoming(struct fabric_peer *peer, uint64_t number)
{
    struct incoming *last = LIST_ENTRY(peer->incoming.prev, struct incoming, link);
    if (list_is_empty(&peer->incoming) || last->number != number || last->under_way != last->posted)
        return -1;
    peer->placed += last->desc.piece_count - last->posted;
    leave(peer->fabric, last);
    had(peer, number);
    return 0;
}

/* ---- memory of the program ---- */

static void aim(struct fabric *fabric, struct incoming *incoming)
{
    if (fabric->targeted || !fabric->config.target)
        return;
    incoming->target = fabric->config.target(incoming->peer->owner, &incoming->desc);
    fabric->targeted = incoming->target ? incoming : NULL;
}

/* After a failure, the pieces already copied stay copied. */
int in_copy_out(struct incoming *incoming)
{
    for (size_t i = 0; i < incoming->posted; i++) {
        struct slice *piece = &incoming->pieces[i];
        const struct slice copy = piece->buf ? *piece : slice_copy(piece->data, piece->length);
        if (!copy.buf)
            return -1;
        *piece = copy;
    }
    incoming->target = NULL;
    incoming->fabric->targeted = NULL;
    return 0;
}

/* ---- heads ---- */

/* Posts buffers for a long message. Returns 0, -1 without memory, or 1 if the head is invalid. */
static int begin_long(struct fabric_peer *peer, const struct fabric_event *news, struct rd *rd,
                      size_t fragments, bool is_zero_copy)
{
    struct incoming *incoming = mem_alloc(sizeof(*incoming) +
                                          fragments * sizeof(incoming->pieces[0]));
    struct fragment_in *ins = mem_calloc(fragments, sizeof(*ins));
    uint64_t total = 0;
    if (!incoming || !ins) {
        mem_free(incoming);
        mem_free(ins);
        return -1;
    }
    *incoming = (struct incoming){
        .fabric = peer->fabric, .peer = peer, .desc = news->desc, .ins = ins};
    list_init(&incoming->ready);
    list_init(&incoming->link);
    incoming->desc.pieces = incoming->pieces;
    for (size_t i = 0; i < fragments; i++) {
        const uint32_t length = rd_u32(rd);
        incoming->pieces[i] = (struct slice){.length = length};
        total += length;
        if (length == 0 || length > DIRECT_PIECE_BYTES)
            rd->bad = true;
    }
    if (!rd_done(rd) || total != news->desc.length) {
        in_drop(incoming);
        return 1;
    }
    incoming->desc.piece_count = fragments;
    incoming->number = news->number;
    incoming->is_zero_copy = is_zero_copy;
    peer->fabric->zero_copy += is_zero_copy;
    aim(peer->fabric, incoming);
    list_push_back(&peer->incoming, &incoming->link);
    in_push(peer);
    return 0;
}

/* Copies a small body, because the program could otherwise pin the whole receive buffer for
 * long. */
static void body_inline(const struct recv_buf *recv_buf, const struct rd *rd,
                        struct fabric_event *news, struct slice *piece)
{
    if (news->desc.length <= DIRECT_SHORT_BYTES) {
        news->desc.bytes = rd->at;
        return;
    }
    const size_t length = news->desc.length;
    *piece = length < RECV_BUF_BYTES / 4 ? slice_copy(rd->at, length) : (struct slice){0};
    if (!piece->buf)
        *piece = slice_of(recv_buf->buf, (size_t)(rd->at - recv_buf->buf->data), length);
    news->desc.pieces = piece;
    news->desc.piece_count = 1;
}

static enum fabric_kind read_message(struct fabric_peer *peer, const struct recv_buf *recv_buf,
                                     struct rd *rd, struct fabric_event *news)
{
    struct msg_desc *desc = &news->desc;
    news->number = rd_u64(rd);
    *desc = (struct msg_desc){.sequence = rd_u64(rd)};
    desc->tag = (int32_t)rd_u32(rd);
    desc->context = rd_u32(rd);
    desc->encoding = rd_u32(rd);
    desc->wait_id = rd_u32(rd);
    desc->length = rd_u32(rd);
    const uint32_t count = rd_u32(rd);
    const size_t fragments = count & ~IS_ZERO_COPY;
    const bool is_possible = rd_ok(rd) && desc->sequence > 0 && news->number > peer->had &&
                             desc->length <= BODY_BYTES_MAX;
    if (is_possible && fragments == 0 && rd_left(rd) == desc->length) {
        body_inline(recv_buf, rd, news, &peer->fabric->piece);
        return FABRIC_MESSAGE;
    }
    const int status = is_possible && fragments > 0 && rd_left(rd) == 4 * fragments
                           ? begin_long(peer, news, rd, fragments, count & IS_ZERO_COPY)
                           : 1;
    if (status > 0)
        peer_lost(peer);
    return status < 0 ? FABRIC_NO_MEMORY : FABRIC_NOTHING;
}

static enum fabric_kind read_call(struct rd *rd, struct fabric_event *news)
{
    news->tag = rd_u64(rd);
    news->name_length = rd_left(rd);
    news->name = rd->at;
    return rd_ok(rd) && news->name_length <= ENDPOINT_NAME_BYTES_MAX ? FABRIC_CALL : FABRIC_NOTHING;
}

enum fabric_kind in_read(struct fabric *fabric, const struct recv_buf *recv_buf,
                         struct fabric_event *news)
{
    struct rd rd = rd_init(recv_buf->buf->data, recv_buf->length);
    const uint32_t word = rd_u32(&rd);
    *news = (struct fabric_event){.tid = rd_u32(&rd), .id = rd_u64(&rd)};
    const uint64_t taken = rd_u64(&rd), places = rd_u64(&rd);
    if (!rd_ok(&rd))
        return FABRIC_NOTHING;
    if (word == WORD_CALL)
        return read_call(&rd, news);
    struct fabric_peer *peer = map_get(&fabric->peers, news->tid);
    if (!peer || peer->id != news->id || peer->is_lost)
        return FABRIC_NOTHING; /* from a closed route */
    if (out_acked(peer, taken, places) < 0 ||
        (word == WORD_CANCEL && cancel_incoming(peer, rd_u64(&rd)) < 0)) {
        peer_lost(peer);
        return FABRIC_NOTHING;
    }
    news->peer = peer;
    switch (word) {
    case WORD_READY:
        return FABRIC_READY;
    case WORD_BYE:
        out_control(peer, WORD_TAKEN);
        return FABRIC_BYE;
    case WORD_MESSAGE:
        return read_message(peer, recv_buf, &rd, news);
    default:
        return FABRIC_NOTHING;
    }
}
