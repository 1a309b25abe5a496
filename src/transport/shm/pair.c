/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates, joins and closes a pair, and moves small messages: no call, no allocation, one cache
 * line each way. lend.c and borrow.c move large messages. */
#include "shm/pair.h"

#include "base/mem.h"
#include "shm/pair_state.h"

enum { CLAIMED_SLOTS = 8 };

/* ---- life ---- */

struct shm_pair *shm_pair_create(struct shm_heap *own)
{
    void *allocation = mem_calloc(1, sizeof(struct shm_pair) + SHM_LINE_BYTES);
    if (!allocation)
        return NULL;
    const uintptr_t past = (uintptr_t)allocation % SHM_LINE_BYTES;
    struct shm_pair *pair = (void *)((uint8_t *)allocation + (SHM_LINE_BYTES - past));
    pair->allocation = allocation;
    pair->heap = own;
    pair->out_back = &shm_no_back;
    pair->in_slot = pair->in_ring = &shm_no_slot;
    pair->in_idle = SHM_NONE;
    pair->loan_free = UINT32_MAX;
    pair->back_buf = shm_heap_get(own, sizeof(struct shm_back));
    if (!pair->back_buf || shm_ring_init(pair) != SHM_OK) {
        buf_drop(pair->back_buf);
        mem_free(allocation);
        return NULL;
    }
    pair->in_back = (void *)pair->back_buf->data;
    pair->first_ring_offset = shm_heap_offset(shm_heap_base(own), pair->out_ring);
    memset(pair->back_buf->data, 0, sizeof(struct shm_back));
    return pair;
}

struct shm_offer shm_pair_offer(const struct shm_pair *pair)
{
    const uint8_t *base = shm_heap_base(pair->heap);
    return (struct shm_offer){.ring_offset = pair->first_ring_offset,
                              .ring_slots = SHM_RING_SLOTS_FIRST,
                              .back_offset = shm_heap_offset(base, pair->in_back)};
}

enum shm_result shm_pair_join(struct shm_pair *pair, const struct shm_view *view,
                              const struct shm_offer *offer)
{
    CHECK(!pair->is_joined);
    if (!shm_ring_is_sane(view, offer->ring_offset, offer->ring_slots) ||
        offer->back_offset % SHM_LINE_BYTES != 0 || offer->back_offset > view->size_bytes ||
        sizeof(struct shm_back) > view->size_bytes - offer->back_offset)
        return SHM_BAD;
    pair->view = *view;
    pair->out_back = (const void *)(view->base + offer->back_offset);
    shm_ring_enter(pair, offer->ring_offset, offer->ring_slots);
    pair->is_joined = true;
    return SHM_OK;
}

void shm_pair_free(struct shm_pair *pair)
{
    const struct shm_view view = pair->view;
    const bool was_joined = pair->is_joined;
    mem_free(pair->in_pieces);
    buf_drop(pair->in_span.buf);
    mem_free(pair->allocation);
    if (was_joined)
        view.gone(view.context);
}

void shm_pair_close(struct shm_pair *pair)
{
    CHECK(!pair->is_closed);
    pair->is_closed = true;
    shm_lend_fini(pair);
    shm_ring_fini(pair);
    buf_drop(pair->back_buf);
    shm_borrow_fini(pair);
}

/* ---- sending ---- */

/* Copies 25 bytes or more with overlapping fixed-size moves, and reads nothing beyond |length|. */
static inline void copy_more(uint8_t *to, const uint8_t *from, size_t length)
{
    memcpy(to, from, 16);
    for (size_t i = 16; i + 16 < length; i += 16)
        memcpy(to + i, from + i, 16);
    memcpy(to + length - 16, from + length - 16, 16);
}

/* The same for at most SHM_INLINE_FIRST_LINE. */
static inline void copy_small(uint8_t *to, const uint8_t *from, size_t length)
{
    if (length >= 8) {
        memcpy(to, from, 8);
        if (length > 16)
            memcpy(to + 8, from + 8, 8);
        memcpy(to + length - 8, from + length - 8, 8);
    } else if (length >= 4) {
        memcpy(to, from, 4);
        memcpy(to + length - 4, from + length - 4, 4);
    } else if (length > 0) {
        to[0] = from[0];
        to[length / 2] = from[length / 2];
        to[length - 1] = from[length - 1];
    }
}

static inline void fill_head(struct shm_slot *slot, const struct msg_desc *desc, enum shm_kind kind,
                             uint8_t flags, size_t count)
{
    slot->kind = (uint8_t)kind;
    slot->flags = flags;
    slot->count = (uint16_t)count;
    slot->tag = desc->tag;
    slot->context = desc->context;
    slot->sequence = desc->sequence;
    slot->time = desc->time;
    slot->encoding = desc->encoding;
}

void shm_slot_fill_head(struct shm_slot *slot, const struct msg_desc *desc, enum shm_kind kind,
                        size_t count)
{
    const bool has_extra = (desc->wait_id | desc->other_tid) != 0;
    fill_head(slot, desc, kind,
              (uint8_t)((has_extra ? SHM_HAS_EXTRA : 0) | (desc->is_mcast ? SHM_IS_MCAST : 0)),
              count);
    if (has_extra) {
        slot->wait_id = desc->wait_id;
        slot->other_tid = desc->other_tid;
    }
}

static void gather(uint8_t *to, const struct msg_desc *desc)
{
    size_t done = 0;
    for (size_t i = 0; i < desc->piece_count; i++) {
        const struct slice *piece = &desc->pieces[i];
        CHECK(piece->length <= desc->length - done);
        if (piece->length > 0)
            memcpy(to + done, piece->data, piece->length);
        done += piece->length;
    }
}

static inline void copy_inline(uint8_t *to, const uint8_t *from, size_t length)
{
    if (length <= SHM_INLINE_FIRST_LINE)
        copy_small(to, from, length);
    else
        copy_more(to, from, length);
}

/* The slow path: the ring is full, or the message is large, in pieces or has extra fields. */
static NOINLINE FLATTEN enum shm_result send_other(struct shm_pair *pair,
                                                   const struct msg_desc *desc)
{
    if (desc->length > SHM_INLINE_BYTES_MAX || desc->is_mcast)
        return shm_lend(pair, desc);
    const enum shm_result room = shm_ring_room(pair);
    if (room != SHM_OK)
        return room;
    struct shm_slot *slot = pair->out_slot;
    SHM_POINT("slot before");
    shm_slot_fill_head(slot, desc, SHM_BYTES, desc->length);
    if (desc->bytes)
        copy_inline(slot->payload, desc->bytes, desc->length);
    else
        gather(slot->payload, desc);
    shm_ring_publish(pair, slot);
    return SHM_OK;
}

bool shm_pair_can_send_short(const struct shm_pair *pair, const struct msg_desc *desc)
{
    return desc->length <= SHM_INLINE_BYTES_MAX && desc->bytes &&
           (desc->wait_id | desc->other_tid | desc->is_mcast) == 0 &&
           pair->out_next != pair->out_limit;
}

void shm_pair_send_short(struct shm_pair *pair, const struct msg_desc *desc, uint64_t time)
{
    const size_t length = desc->length;
    const uint8_t *bytes = desc->bytes;
    struct shm_slot *slot = pair->out_slot;
    SHM_POINT("slot before");
    fill_head(slot, desc, SHM_BYTES, 0, length);
    slot->time = time;
    copy_inline(slot->payload, bytes, length);
    shm_ring_publish(pair, slot);
}

enum shm_result shm_pair_send(struct shm_pair *pair, const struct msg_desc *desc)
{
    if (desc->length > SHM_INLINE_BYTES_MAX && shm_span_send(pair, desc))
        return SHM_OK;
    if (!shm_pair_can_send_short(pair, desc))
        return send_other(pair, desc);
    shm_pair_send_short(pair, desc, desc->time);
    return SHM_OK;
}

enum shm_result shm_pair_send_part(struct shm_pair *pair, const struct msg_desc *desc,
                                   struct slice bytes, size_t offset)
{
    const enum shm_result room = shm_ring_room(pair);
    if (room != SHM_OK)
        return room;
    const uint64_t piece =
        shm_piece(shm_heap_offset(shm_heap_base(pair->heap), bytes.data), (uint32_t)bytes.length);
    const struct shm_part part = {.offset = (uint32_t)offset,
                                  .total_bytes = (uint32_t)desc->length};
    struct shm_slot *slot = pair->out_slot;
    fill_head(slot, desc, SHM_PART, 0, 0);
    memcpy(slot->payload, &piece, sizeof(piece));
    memcpy(slot->payload + sizeof(piece), &part, sizeof(part));
    shm_ring_publish(pair, slot);
    return SHM_OK;
}

void shm_pair_claim_next(const struct shm_pair *pair)
{
    shm_claim_line((uint8_t *)pair->out_slot);
}

const void *shm_pair_next_slot(const struct shm_pair *pair)
{
    return pair->out_slot;
}

void shm_pair_claim_ahead(const struct shm_pair *pair)
{
    if (pair->out_next % CLAIMED_SLOTS != 0)
        return;
    const uint64_t end = MIN_OF(pair->out_next + CLAIMED_SLOTS, pair->out_limit);
    for (uint64_t position = pair->out_next; position < end; position++)
        shm_claim_line((uint8_t *)&pair->out_ring[position & pair->out_mask]);
}

/* ---- receiving ---- */

/* Decides from the first cache line of |slot| whether the second is in use. */
static bool needs_second_line(const struct shm_slot *slot)
{
    return (slot->flags & SHM_HAS_EXTRA) || slot->kind == SHM_LIST ||
           (slot->kind == SHM_PIECES && slot->count * 8 > SHM_INLINE_FIRST_LINE) ||
           (slot->kind == SHM_RELEASE && slot->count * 4 > SHM_INLINE_FIRST_LINE);
}

/* Copies the slot at in_next. The fences keep the compiler from reading it twice. */
static void copy_slot(const struct shm_pair *pair, struct shm_slot *copy)
{
    const uint8_t *from = (const uint8_t *)pair->in_slot;
    memcpy(copy, from, SHM_LINE_BYTES);
    atomic_signal_fence(memory_order_seq_cst);
    if (needs_second_line(copy)) {
        memcpy((uint8_t *)copy + SHM_LINE_BYTES, from + SHM_LINE_BYTES, SHM_LINE_BYTES);
        atomic_signal_fence(memory_order_seq_cst);
    }
}

static void fill_desc_head(struct msg_desc *desc, const struct shm_slot *slot)
{
    const bool has_extra = slot->flags & SHM_HAS_EXTRA;
    *desc = (struct msg_desc){.tag = slot->tag,
                              .context = slot->context,
                              .encoding = slot->encoding,
                              .wait_id = has_extra ? slot->wait_id : 0,
                              .other_tid = has_extra ? slot->other_tid : 0,
                              .is_mcast = slot->flags & SHM_IS_MCAST,
                              .sequence = slot->sequence,
                              .time = slot->time};
}

void shm_pair_extend(struct shm_pair *pair)
{
    pair->is_extended = true;
}

struct shm_part shm_pair_part(const struct shm_pair *pair)
{
    return pair->in_part;
}

static enum shm_result take_part(struct shm_pair *pair, const struct shm_slot *slot,
                                 struct msg_desc *desc)
{
    struct shm_part *part = &pair->in_part;
    uint64_t piece;
    memcpy(&piece, slot->payload, sizeof(piece));
    memcpy(part, slot->payload + sizeof(piece), sizeof(*part));
    const struct slice bytes = shm_piece_open(pair, piece);
    if (bytes.length == 0 || (uint64_t)part->offset + bytes.length > part->total_bytes)
        return shm_pair_fail(pair);
    fill_desc_head(desc, slot);
    desc->bytes = bytes.data;
    desc->length = bytes.length;
    return SHM_GOT_PART;
}

static enum shm_result take_release(struct shm_pair *pair, const struct shm_slot *slot)
{
    uint32_t handles[SHM_RELEASES_MAX];
    if (slot->count == 0 || slot->count > SHM_RELEASES_MAX || slot->flags != 0)
        return SHM_BAD;
    memcpy(handles, slot->payload, slot->count * sizeof(handles[0]));
    const enum shm_result result = shm_lend_back(pair, handles, slot->count);
    if (result == SHM_OK)
        shm_ring_consume(pair);
    return result;
}

/* Rejects a ring whose first slot is a MOVE: a cycle of those would never let the reader go. */
static enum shm_result take_move(struct shm_pair *pair, const struct shm_slot *slot)
{
    uint64_t offset;
    uint32_t slots;
    memcpy(&offset, slot->payload, sizeof(offset));
    memcpy(&slots, slot->payload + sizeof(offset), sizeof(slots));
    if (pair->in_next == pair->in_ring_start || !shm_ring_is_sane(&pair->view, offset, slots))
        return SHM_BAD;
    SHM_POINT("move read");
    shm_ring_consume(pair);
    shm_ring_enter(pair, offset, slots);
    return SHM_OK;
}

/* Handles a RELEASE or MOVE slot. */
static enum shm_result take_control(struct shm_pair *pair, const struct shm_slot *slot)
{
    if (slot->kind == SHM_RELEASE)
        return take_release(pair, slot);
    return slot->kind == SHM_MOVE ? take_move(pair, slot) : SHM_BAD;
}

static bool is_control(const struct shm_slot *slot)
{
    return slot->kind == SHM_RELEASE || slot->kind == SHM_MOVE;
}

/* The fields of a slot that are read together, in a single load. */
struct slot_kind {
    uint8_t kind;
    uint8_t flags;
    uint16_t count;
};
_Static_assert(offsetof(struct shm_slot, kind) == 4 && offsetof(struct shm_slot, count) == 6 &&
                   sizeof(struct slot_kind) == 4,
               "one word");

static inline struct slot_kind read_kind(const struct shm_slot *slot)
{
    struct slot_kind kind;
    memcpy(&kind, (const uint8_t *)slot + offsetof(struct shm_slot, kind), sizeof(kind));
    atomic_signal_fence(memory_order_seq_cst);
    return kind;
}

/* Is this a message with its body in the ring? */
static inline bool is_in_ring(const struct shm_pair *pair, struct slot_kind kind)
{
    if (kind.flags & ~SHM_HAS_EXTRA)
        return false;
    return kind.kind == SHM_BYTES ? kind.count <= SHM_INLINE_BYTES_MAX
                                  : kind.kind == SHM_SPAN && pair->is_extended;
}

static inline enum shm_result take_from_ring(struct shm_pair *pair, struct slot_kind kind,
                                             struct msg_desc *desc)
{
    const struct shm_slot *slot = pair->in_slot;
    *desc = (struct msg_desc){.tag = slot->tag,
                              .context = slot->context,
                              .encoding = slot->encoding,
                              .sequence = slot->sequence,
                              .time = slot->time,
                              .length = kind.count};
    if (UNLIKELY(kind.flags != 0)) {
        desc->wait_id = slot->wait_id;
        desc->other_tid = slot->other_tid;
    }
    if (kind.kind == SHM_SPAN)
        return shm_span_receive(pair, kind.count, desc);
    memcpy(pair->in_bytes, slot->payload, SHM_INLINE_FIRST_LINE);
    if (kind.count > SHM_INLINE_FIRST_LINE)
        memcpy(pair->in_bytes + SHM_INLINE_FIRST_LINE, slot->payload + SHM_INLINE_FIRST_LINE,
               SHM_INLINE_BYTES_MAX - SHM_INLINE_FIRST_LINE);
    desc->bytes = pair->in_bytes;
    return SHM_OK;
}

/* The slow path: the slot holds a loan, a RELEASE or a MOVE, or is invalid. */
static NOINLINE FLATTEN enum shm_result receive_other(struct shm_pair *pair, struct msg_desc *desc)
{
    CHECK(!pair->in_borrow); /* shm_pair_taken() was called */
    for (;;) {
        struct shm_slot slot;
        copy_slot(pair, &slot);
        if (slot.kind == SHM_PIECES || slot.kind == SHM_LIST) {
            fill_desc_head(desc, &slot);
            const enum shm_result result = shm_borrow(pair, &slot, desc);
            return result == SHM_BAD ? shm_pair_fail(pair) : result;
        }
        if (slot.kind == SHM_PART && pair->is_extended && !(slot.flags & ~SHM_HAS_EXTRA))
            return take_part(pair, &slot, desc);
        if (take_control(pair, &slot) != SHM_OK)
            return shm_pair_fail(pair);
        if (!shm_slot_is_published(pair))
            return pair->in_idle;
        const struct slot_kind kind = read_kind(pair->in_slot);
        if (is_in_ring(pair, kind))
            return take_from_ring(pair, kind, desc);
    }
}

enum shm_result shm_pair_receive(struct shm_pair *pair, struct msg_desc *desc)
{
    if (!shm_slot_is_published(pair))
        return pair->in_idle;
    const struct slot_kind kind = read_kind(pair->in_slot);
    return LIKELY(is_in_ring(pair, kind)) ? take_from_ring(pair, kind, desc)
                                          : receive_other(pair, desc);
}

static NOINLINE void drop_borrow(struct shm_pair *pair)
{
    struct shm_borrow *borrow = pair->in_borrow;
    pair->in_borrow = NULL;
    buf_drop(&borrow->buf);
}

void shm_pair_taken(struct shm_pair *pair)
{
    shm_ring_consume(pair);
    if (UNLIKELY(pair->in_borrow != NULL))
        drop_borrow(pair);
}

bool shm_pair_has_input(const struct shm_pair *pair)
{
    return shm_slot_is_published(pair);
}

/* ---- loans ---- */

enum shm_result shm_pair_release(struct shm_pair *pair)
{
    shm_ring_free_old(pair);
    return shm_borrow_give_back(pair);
}

void shm_pair_collect(struct shm_pair *pair)
{
    struct shm_slot slot;
    while (shm_slot_is_published(pair)) {
        copy_slot(pair, &slot);
        if (!is_control(&slot))
            break;
        if (take_control(pair, &slot) != SHM_OK) {
            shm_pair_fail(pair);
            break;
        }
    }
    shm_ring_free_old(pair);
}

uint64_t shm_pair_lent_bytes(const struct shm_pair *pair)
{
    return pair->lent_bytes;
}

uint64_t shm_pair_waiting_slots(const struct shm_pair *pair)
{
    const uint64_t consumed =
        atomic_load_explicit(&pair->out_back->consumed, memory_order_acquire);
    return consumed <= pair->out_next ? pair->out_next - consumed : 0;
}
