/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends a peer's messages as datagrams and keeps them until they are acknowledged. */
#include "base/mem.h"
#include "fabric/state.h"
#include "wire/rw.h"

enum { BODY_PIECES_MAX = 8, BUFFERED_BYTES_MIN = 16 * 1024 /* Linux's first TCP send buffer */ };

static uint32_t bit_of(enum word word)
{
    return UINT32_C(1) << word;
}

/* ---- the unacknowledged queue ---- */

static void unacked_free(struct unacked *unacked)
{
    unacked_empty(unacked);
    mem_free(unacked);
}

/* Records whether all fragments of the zero-copy send are in flight. */
static void fetched(struct fabric_peer *peer, bool is_fetched)
{
    peer->fabric->fetched += (unsigned)is_fetched - (unsigned)peer->is_fetched;
    peer->is_fetched = is_fetched;
}

/* If |unacked| is the zero-copy send, lets the program continue. */
static void returned(struct fabric_peer *peer, const struct unacked *unacked)
{
    if (peer->zero_copy != unacked)
        return;
    peer->zero_copy = NULL;
    peer->fabric->has_returned = true;
    fetched(peer, false);
}

/* Defers the free while the endpoint still reads the message. */
static void unacked_drop(struct fabric_peer *peer, struct unacked *unacked)
{
    peer->unacked_bytes -= unacked->desc.length;
    list_remove(&unacked->link);
    unacked->is_orphan = unacked->under_way > 0;
    if (unacked->is_orphan)
        return;
    returned(peer, unacked);
    unacked_free(unacked);
}

static struct unacked *unacked_after(const struct fabric_peer *peer, const struct unacked *unacked)
{
    return unacked->link.next == &peer->unacked
               ? NULL
               : LIST_ENTRY(unacked->link.next, struct unacked, link);
}

/* ---- datagrams ---- */

static struct sending *sending_create(struct fabric_peer *peer, size_t length)
{
    struct sending *sending = mem_alloc(sizeof(*sending) + length);
    if (sending)
        *sending = (struct sending){
            .operation = {.kind = OP_SEND}, .peer = peer, .length = length};
    return sending;
}

static void write_word(struct fabric_peer *peer, struct wr *wr, enum word word)
{
    wr_u32(wr, word);
    wr_u32(wr, peer->fabric->config.tid);
    wr_u64(wr, peer->id);
    wr_u64(wr, peer->had);
    wr_u64(wr, peer->placed);
}

/* Every head and control datagram carries an acknowledgement. */
static void told(struct fabric_peer *peer)
{
    peer->told = peer->had;
    peer->ack_due_bytes = 0;
    peer->due &= ~bit_of(WORD_TAKEN);
}

/* Returns true if the send was posted. */
static bool post(struct sending *sending, uint64_t tag, const struct endpoint_piece *pieces,
                 size_t count)
{
    struct fabric_peer *peer = sending->peer;
    struct fabric *fabric = peer->fabric;
    struct endpoint *endpoint = fabric->config.endpoint;
    const enum endpoint_result result = endpoint->ops->send(endpoint, peer->address, tag, pieces,
                                                            count, &sending->operation.op);
    if (result != ENDPOINT_OK) {
        mem_free(sending);
        fabric->stats.refused += result == ENDPOINT_AGAIN;
        if (result == ENDPOINT_LOST)
            peer_lost(peer);
        return false;
    }
    fabric->stats.sends++;
    list_push_back(&fabric->sendings, &sending->operation.link);
    return true;
}

/* Posts the next control datagram. WORD_CALL adds the endpoint's name, WORD_CANCEL a message
 * number. */
static bool post_control(struct fabric_peer *peer)
{
    const struct fabric *fabric = peer->fabric;
    struct endpoint *endpoint = fabric->config.endpoint;
    enum word word = WORD_CALL;
    while (!(peer->due & bit_of(word)))
        word++;
    uint8_t name[ENDPOINT_NAME_BYTES_MAX];
    const size_t name_length = word == WORD_CALL ? endpoint->ops->name(endpoint, name) : 0;
    const bool has_number = word == WORD_CALL || word == WORD_CANCEL;
    struct sending *sending = sending_create(peer, WORD_BYTES + (has_number ? 8 : 0) + name_length);
    if (!sending)
        return false;
    struct wr wr;
    wr_init_fixed(&wr, sending->bytes, sending->length);
    write_word(peer, &wr, word);
    if (has_number)
        wr_u64(&wr, word == WORD_CALL ? fabric->config.tag : peer->begun);
    wr_bytes(&wr, name, name_length);
    const struct endpoint_piece piece = {sending->bytes, sending->length};
    if (!post(sending, heads_tag(fabric, peer->tag), &piece, 1))
        return false;
    peer->due &= ~bit_of(word);
    told(peer);
    return true;
}

/* ---- messages ---- */

static bool is_inline(const struct fabric_peer *peer, const struct msg_desc *desc)
{
    const struct endpoint *endpoint = peer->fabric->config.endpoint;
    const size_t most = MIN_OF(endpoint->pieces_max, (size_t)BODY_PIECES_MAX) - 1;
    return desc->bytes ||
           (desc->length <= INLINE_BYTES_MAX && desc->length + HEAD_BYTES <= endpoint->at_once &&
            desc->piece_count <= most);
}

/* A short message whose send has not completed may be stuck behind full buffers, and most endpoints
 * would move it only during this task's next call. Waiting for every completion would halve the
 * message rate, so it is skipped while all unacknowledged bytes fit into any buffer. */
static bool is_held(const struct fabric_peer *peer, const struct list *link)
{
    const uint64_t bytes = peer->unacked_bytes + (peer->begun - peer->taken) * HEAD_BYTES;
    if (link == &peer->unacked || bytes <= BUFFERED_BYTES_MIN)
        return false;
    const struct unacked *unacked = LIST_ENTRY(link, struct unacked, link);
    return unacked->under_way > 0 && !unacked->was_diverted && is_inline(peer, &unacked->desc);
}

static void write_head(struct wr *wr, const struct msg_desc *desc, size_t fragments,
                       bool is_zero_copy)
{
    wr_u64(wr, desc->sequence);
    wr_u32(wr, (uint32_t)desc->tag);
    wr_u32(wr, desc->context);
    wr_u32(wr, desc->encoding);
    wr_u32(wr, desc->wait_id);
    wr_u32(wr, (uint32_t)desc->length);
    wr_u32(wr, (uint32_t)fragments | (is_zero_copy ? IS_ZERO_COPY : 0));
    for (size_t i = 0; i < fragments; i++)
        wr_u32(wr, (uint32_t)desc->pieces[i].length);
}

/* The head, with the body behind it or the lengths of its fragments. */
static bool post_head(struct fabric_peer *peer, struct unacked *unacked)
{
    const struct msg_desc *desc = &unacked->desc;
    const size_t fragments = is_inline(peer, desc) ? 0 : desc->piece_count;
    struct sending *sending = sending_create(peer, HEAD_BYTES + 4 * fragments);
    if (!sending)
        return false;
    struct wr wr;
    wr_init_fixed(&wr, sending->bytes, sending->length);
    write_word(peer, &wr, WORD_MESSAGE);
    wr_u64(&wr, peer->begun + 1);
    write_head(&wr, desc, fragments, unacked == peer->zero_copy);
    sending->unacked = unacked;
    struct endpoint_piece pieces[BODY_PIECES_MAX] = {{sending->bytes, sending->length}};
    size_t count = 1;
    if (desc->bytes && desc->length > 0)
        pieces[count++] = (struct endpoint_piece){desc->bytes, desc->length};
    for (size_t i = 0; fragments == 0 && i < desc->piece_count; i++)
        pieces[count++] = (struct endpoint_piece){desc->pieces[i].data, desc->pieces[i].length};
    if (!post(sending, heads_tag(peer->fabric, peer->tag), pieces, count))
        return false;
    told(peer);
    return true;
}

static bool post_fragment(struct fabric_peer *peer, struct unacked *unacked, size_t number)
{
    struct sending *sending = sending_create(peer, 0);
    if (!sending)
        return false;
    const struct slice *piece = &unacked->desc.pieces[number];
    sending->unacked = unacked;
    return post(sending, fragments_tag(peer->fabric, peer),
                &(struct endpoint_piece){piece->data, piece->length}, 1);
}

static void sent_whole(struct fabric_peer *peer)
{
    fetched(peer, peer->next == peer->zero_copy);
    peer->fragment = 0;
    peer->begun++;
    peer->next = unacked_after(peer, peer->next);
}

/* The next datagram of the messages that wait. */
static bool post_next(struct fabric_peer *peer)
{
    struct unacked *unacked = peer->next;
    const bool is_posted = peer->fragment == 0 ? post_head(peer, unacked)
                                               : post_fragment(peer, unacked, peer->fragment - 1);
    if (!is_posted)
        return false;
    unacked->under_way++;
    unacked->has_begun = true;
    peer->under_way++;
    peer->fragments += peer->fragment > 0;
    const size_t fragments = is_inline(peer, &unacked->desc) ? 0 : unacked->desc.piece_count;
    if (peer->fragment++ == fragments)
        sent_whole(peer);
    return true;
}

/* The peer has not posted a buffer for the next fragment yet. */
static bool lacks_place(const struct fabric_peer *peer)
{
    return peer->fragment > 0 && peer->fragments == peer->places;
}

void out_push(struct fabric_peer *peer)
{
    bool goes_on = !peer->is_lost;
    while (goes_on && peer->due)
        goes_on = post_control(peer);
    while (goes_on && peer->next && !lacks_place(peer) &&
           peer->under_way < peer->fabric->config.sends_max)
        goes_on = post_next(peer);
    peer->fabric->must_retry |= !goes_on && !peer->is_lost;
}

void out_complete(struct sending *sending, bool has_failed)
{
    struct fabric_peer *peer = sending->peer;
    struct unacked *unacked = sending->unacked;
    list_remove(&sending->operation.link);
    mem_free(sending);
    if (peer && unacked && is_held(peer, &unacked->link))
        peer->fabric->has_returned = true; /* the sender waits for this */
    if (unacked && --unacked->under_way == 0 && unacked->is_orphan) {
        if (peer)
            returned(peer, unacked);
        unacked_free(unacked);
    }
    if (!peer)
        return;
    peer->under_way -= unacked != NULL;
    if (has_failed)
        peer_lost(peer);
    out_push(peer);
}

int out_acked(struct fabric_peer *peer, uint64_t taken, uint64_t places)
{
    const size_t waiting = peer->fragment > 0 ? peer->next->desc.piece_count + 1 - peer->fragment
                                              : 0;
    if (taken > peer->begun || places > peer->fragments + waiting)
        return -1;
    for (; peer->taken < taken; peer->taken++)
        unacked_drop(peer, LIST_FIRST_ENTRY(struct unacked, &peer->unacked, link));
    if (places > peer->places) {
        peer->places = places;
        out_push(peer);
    }
    return 0;
}

void out_close(struct fabric_peer *peer)
{
    fetched(peer, false);
    LIST_EACH_ENTRY(struct sending, sending, &peer->fabric->sendings, operation.link) {
        if (sending->peer == peer)
            sending->peer = NULL;
    }
    LIST_EACH_ENTRY(struct unacked, unacked, &peer->unacked, link)
        unacked_drop(peer, unacked);
    peer->next = NULL;
}

void out_control(struct fabric_peer *peer, enum word word)
{
    peer->due |= bit_of(word);
    out_push(peer);
}

/* ---- for the shell ---- */

void fabric_call(struct fabric_peer *peer)
{
    out_control(peer, WORD_CALL);
}

void fabric_control(struct fabric_peer *peer, enum fabric_kind kind)
{
    out_control(peer, kind == FABRIC_READY ? WORD_READY : WORD_BYE);
}

bool fabric_owes_ack(const struct fabric_peer *peer)
{
    return !peer->is_lost && peer->had != peer->told;
}

bool fabric_ack(struct fabric_peer *peer)
{
    const bool owes_ack = fabric_owes_ack(peer);
    if (owes_ack)
        out_control(peer, WORD_TAKEN);
    return owes_ack;
}

static bool wants_zero_copy(const struct msg_desc *desc)
{
    bool is_zero_copy = desc->bytes;
    for (size_t i = 0; i < desc->piece_count; i++)
        is_zero_copy |= !desc->pieces[i].buf;
    return is_zero_copy && desc->length >= ZERO_COPY_BYTES_MIN;
}

/* Checks the limits on the size and number of fragments. */
static bool can_carry(const struct msg_desc *desc)
{
    size_t longest = 0;
    for (size_t i = 0; i < desc->piece_count; i++)
        longest = MAX_OF(longest, desc->pieces[i].buf ? desc->pieces[i].length : 0);
    return longest <= DIRECT_PIECE_BYTES &&
           desc->piece_count + desc->length / DIRECT_PIECE_BYTES < FRAGMENTS_MAX;
}

int fabric_put(struct fabric_peer *peer, const struct msg_desc *desc)
{
    if (peer->is_lost || peer->next || peer->zero_copy ||
        peer->held_at == peer->fabric->stats.over || peer->unacked_bytes > UNACKED_BYTES_MAX ||
        !can_carry(desc))
        return 0;
    const bool is_zero_copy = wants_zero_copy(desc);
    struct unacked *unacked = unacked_create(desc, is_zero_copy ? NULL : peer->fabric->config.room);
    if (!unacked)
        return -1;
    unacked_copy(unacked);
    peer->zero_copy = is_zero_copy ? unacked : NULL;
    list_push_back(&peer->unacked, &unacked->link);
    peer->unacked_bytes += desc->length;
    peer->next = unacked;
    out_push(peer);
    peer->fabric->stats.forced += peer->next && !lacks_place(peer);
    return 1;
}

bool fabric_is_unsent(const struct fabric_peer *peer)
{
    return peer->zero_copy || (peer->next && !peer->next->was_diverted);
}

bool fabric_is_held(const struct fabric_peer *peer)
{
    return is_held(peer, peer->unacked.prev);
}

bool fabric_has_unacked(const struct fabric_peer *peer)
{
    return !list_is_empty(&peer->unacked);
}

/* Cancels a message whose fragments were not requested yet. Its empty entry stays, because
 * acknowledgements count it. */
static void cancel_message(struct fabric_peer *peer, struct unacked *unacked)
{
    peer->fragments += unacked->desc.piece_count;
    peer->places = MAX_OF(peer->places, peer->fragments);
    sent_whole(peer);
    peer->unacked_bytes -= unacked->desc.length;
    unacked->desc.length = 0;
    unacked_empty(unacked);
    returned(peer, unacked);
    out_control(peer, WORD_CANCEL);
}

int fabric_divert(struct fabric_peer *peer, bool all, direct_divert_f give, void *context)
{
    struct list *first = all ? peer->unacked.next : peer->next ? &peer->next->link : &peer->unacked;
    while (is_held(peer, first->prev))
        first = first->prev;
    for (struct list *pos = first, *following; pos != &peer->unacked; pos = following) {
        struct unacked *unacked = LIST_ENTRY(pos, struct unacked, link);
        following = pos->next;
        if (unacked == peer->zero_copy && peer->fragment > 1 && !all)
            continue; /* in flight, and sends cannot be cancelled */
        const int status = unacked->was_diverted ? 0 : give(context, &unacked->desc);
        if (status < 0)
            return status;
        unacked->was_diverted = true;
        if (peer->next == unacked && peer->fragment == 1 && !peer->is_lost)
            cancel_message(peer, unacked);
        if (unacked->has_begun)
            continue; /* the rest is still sent; the receiver drops the duplicate */
        if (peer->next == unacked)
            peer->next = unacked_after(peer, unacked);
        unacked_drop(peer, unacked);
    }
    peer->held_at = peer->fabric->stats.over;
    return 0;
}
