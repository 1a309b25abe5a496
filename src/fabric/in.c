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

void in_took(struct fabric_peer *peer, uint64_t number, size_t length)
{
    had(peer, number);
    peer->untold_bytes += length;
    if (peer->had - peer->told >= TELL_MESSAGES || peer->untold_bytes >= TELL_BYTES)
        fabric_tell(peer);
}

/* ---- fragments ---- */

void in_drop(struct coming *coming)
{
    coming->fabric->zero_copy -= coming->is_zero_copy;
    if (coming->fabric->targeted == coming)
        coming->fabric->targeted = NULL;
    for (size_t i = 0; i < coming->desc.piece_count; i++)
        slice_drop(&coming->pieces[i]);
    list_remove(&coming->link);
    list_remove(&coming->ready);
    mem_free(coming->ins);
    mem_free(coming);
}

/* Returns false without memory or a handle. */
static bool post_fragment(struct fabric *fabric, struct coming *coming)
{
    struct endpoint *endpoint = fabric->config.endpoint;
    struct slice *piece = &coming->pieces[coming->posted];
    struct fragment_in *in = &coming->ins[coming->posted];
    struct buf *buf = coming->target ? NULL : fabric->config.room(piece->length);
    if (!buf && !coming->target)
        return false;
    uint8_t *place = buf ? buf->data : coming->target + coming->posted_bytes;
    *in = (struct fragment_in){.errand = {.kind = ERRAND_FRAGMENT}, .coming = coming};
    const enum endpoint_result result = endpoint->ops->receive(
        endpoint, fragments_tag(fabric, coming->peer), place, piece->length, &in->errand.op);
    if (result != ENDPOINT_OK) {
        buf_drop(buf);
        if (result == ENDPOINT_LOST)
            peer_lost(coming->peer);
        return false;
    }
    piece->buf = buf;
    piece->data = place;
    coming->posted++;
    coming->posted_bytes += piece->length;
    coming->under_way++;
    fabric->expected++;
    coming->peer->placed++;
    return true;
}

/* Posts in sending order, because all fragments have one tag, and then notifies the sender. */
void in_push(struct fabric_peer *peer)
{
    const uint64_t before = peer->placed;
    LIST_EACH(pos, following, &peer->coming)
    {
        struct coming *coming = LIST_ENTRY(pos, struct coming, link);
        while (coming->posted < coming->desc.piece_count && !peer->is_lost &&
               post_fragment(peer->fabric, coming))
            continue;
        if (coming->posted < coming->desc.piece_count) {
            peer->fabric->must_tend |= !peer->is_lost;
            break;
        }
    }
    if (peer->placed != before)
        out_say(peer, WORD_TAKEN);
}

void in_over(struct fragment_in *in, bool has_failed)
{
    struct coming *coming = in->coming;
    coming->under_way--;
    coming->fabric->expected--;
    if (!coming->peer) {
        if (coming->under_way == 0)
            in_drop(coming);
        return;
    }
    if (has_failed)
        peer_lost(coming->peer);
    else if (in_is_whole(coming))
        list_push_back(&coming->peer->fabric->ready, &coming->ready);
}

/* Do not free posted buffers before the endpoint has cancelled them. */
static void leave(struct fabric *fabric, struct coming *coming)
{
    struct endpoint *endpoint = fabric->config.endpoint;
    fabric->zero_copy -= coming->is_zero_copy;
    coming->is_zero_copy = false;
    coming->peer = NULL;
    if (coming->under_way == 0) {
        in_drop(coming);
        return;
    }
    list_remove(&coming->link);
    list_push_back(&fabric->left, &coming->link);
    for (size_t i = 0; i < coming->posted; i++)
        endpoint->ops->cancel(endpoint, &coming->ins[i].errand.op);
}

void in_close(struct fabric_peer *peer)
{
    LIST_EACH(pos, following, &peer->coming)
    leave(peer->fabric, LIST_ENTRY(pos, struct coming, link));
    map_fini(&peer->early);
}

/* Cancels the last long message. Returns -1 if |number| is another one or a fragment has
 * arrived. */
static int called_off(struct fabric_peer *peer, uint64_t number)
{
    struct coming *last = LIST_ENTRY(peer->coming.prev, struct coming, link);
    if (list_is_empty(&peer->coming) || last->number != number || last->under_way != last->posted)
        return -1;
    peer->placed += last->desc.piece_count - last->posted;
    leave(peer->fabric, last);
    had(peer, number);
    return 0;
}

/* ---- memory of the program ---- */

static void aim(struct fabric *fabric, struct coming *coming)
{
    if (fabric->targeted || !fabric->config.target)
        return;
    coming->target = fabric->config.target(coming->peer->owner, &coming->desc);
    fabric->targeted = coming->target ? coming : NULL;
}

/* After a failure, the pieces already copied stay copied. */
int in_copy_out(struct coming *coming)
{
    for (size_t i = 0; i < coming->posted; i++) {
        struct slice *piece = &coming->pieces[i];
        const struct slice copy = piece->buf ? *piece : slice_copy(piece->data, piece->length);
        if (!copy.buf)
            return -1;
        *piece = copy;
    }
    coming->target = NULL;
    coming->fabric->targeted = NULL;
    return 0;
}

/* ---- heads ---- */

/* Posts buffers for a long message. Returns 0, -1 without memory, or 1 if the head is invalid. */
static int begin_long(struct fabric_peer *peer, const struct fabric_news *news, struct rd *rd,
                      size_t fragments, bool is_zero_copy)
{
    struct coming *coming = mem_alloc(sizeof(*coming) + fragments * sizeof(coming->pieces[0]));
    struct fragment_in *ins = mem_calloc(fragments, sizeof(*ins));
    uint64_t total = 0;
    if (!coming || !ins) {
        mem_free(coming);
        mem_free(ins);
        return -1;
    }
    *coming = (struct coming){
        .fabric = peer->fabric, .peer = peer, .desc = news->desc, .ins = ins};
    list_init(&coming->ready);
    list_init(&coming->link);
    coming->desc.pieces = coming->pieces;
    for (size_t i = 0; i < fragments; i++) {
        const uint32_t length = rd_u32(rd);
        coming->pieces[i] = (struct slice){.length = length};
        total += length;
        if (length == 0 || length > DIRECT_PIECE_BYTES)
            rd->bad = true;
    }
    if (!rd_done(rd) || total != news->desc.length) {
        in_drop(coming);
        return 1;
    }
    coming->desc.piece_count = fragments;
    coming->number = news->number;
    coming->is_zero_copy = is_zero_copy;
    peer->fabric->zero_copy += is_zero_copy;
    aim(peer->fabric, coming);
    list_push_back(&peer->coming, &coming->link);
    in_push(peer);
    return 0;
}

/* Copies a small body, because the program could otherwise pin the whole receive buffer for
 * long. */
static void body_inline(const struct landing *landing, const struct rd *rd,
                        struct fabric_news *news, struct slice *piece)
{
    if (news->desc.length <= DIRECT_SHORT_BYTES) {
        news->desc.bytes = rd->at;
        return;
    }
    const size_t length = news->desc.length;
    *piece = length < LANDING_BYTES / 4 ? slice_copy(rd->at, length) : (struct slice){0};
    if (!piece->buf)
        *piece = slice_of(landing->buf, (size_t)(rd->at - landing->buf->data), length);
    news->desc.pieces = piece;
    news->desc.piece_count = 1;
}

static enum fabric_kind read_message(struct fabric_peer *peer, const struct landing *landing,
                                     struct rd *rd, struct fabric_news *news)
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
        body_inline(landing, rd, news, &peer->fabric->piece);
        return FABRIC_MESSAGE;
    }
    const int status = is_possible && fragments > 0 && rd_left(rd) == 4 * fragments
                           ? begin_long(peer, news, rd, fragments, count & IS_ZERO_COPY)
                           : 1;
    if (status > 0)
        peer_lost(peer);
    return status < 0 ? FABRIC_NO_MEMORY : FABRIC_NOTHING;
}

static enum fabric_kind read_call(struct rd *rd, struct fabric_news *news)
{
    news->tag = rd_u64(rd);
    news->name_length = rd_left(rd);
    news->name = rd->at;
    return rd_ok(rd) && news->name_length <= ENDPOINT_NAME_BYTES_MAX ? FABRIC_CALL : FABRIC_NOTHING;
}

enum fabric_kind in_read(struct fabric *fabric, const struct landing *landing,
                         struct fabric_news *news)
{
    struct rd rd = rd_init(landing->buf->data, landing->length);
    const uint32_t word = rd_u32(&rd);
    *news = (struct fabric_news){.tid = rd_u32(&rd), .id = rd_u64(&rd)};
    const uint64_t taken = rd_u64(&rd), places = rd_u64(&rd);
    if (!rd_ok(&rd))
        return FABRIC_NOTHING;
    if (word == WORD_CALL)
        return read_call(&rd, news);
    struct fabric_peer *peer = map_get(&fabric->peers, news->tid);
    if (!peer || peer->id != news->id || peer->is_lost)
        return FABRIC_NOTHING; /* from a closed route */
    if (out_told(peer, taken, places) < 0 ||
        (word == WORD_CANCEL && called_off(peer, rd_u64(&rd)) < 0)) {
        peer_lost(peer);
        return FABRIC_NOTHING;
    }
    news->peer = peer;
    switch (word) {
    case WORD_READY:
        return FABRIC_READY;
    case WORD_BYE:
        out_say(peer, WORD_TAKEN);
        return FABRIC_BYE;
    case WORD_MESSAGE:
        return read_message(peer, landing, &rd, news);
    default:
        return FABRIC_NOTHING;
    }
}
