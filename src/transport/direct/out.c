/* SPDX-License-Identifier: BSD-3-Clause */
/* Seals messages into records and keeps them until they are acknowledged. */
#include "direct/out.h"

#include "base/mem.h"
#include "direct/spare.h"
#include "wire/halves.h"
#include "wire/rw.h"
#include "wire/status.h"

#include <string.h>

static uint8_t *spare;

static uint32_t bit_of(enum record_kind kind)
{
    return UINT32_C(1) << kind;
}

int direct_out_init(struct direct_out *out, const struct direct_secret *secret,
                    enum direct_side side, direct_room_f room)
{
    *out = (struct direct_out){.id = secret->id, .room = room};
    list_init(&out->unacked);
    out->bytes = out->small = mem_alloc(DIRECT_OUT_SMALL_BYTES);
    out->capacity = DIRECT_OUT_SMALL_BYTES;
    if (out->bytes && record_seal_init(&out->seal, secret, side) == 0)
        return 0;
    mem_free(out->bytes);
    out->bytes = NULL;
    return -1;
}

/* The buffer in which |start| and |end| count. */
static uint8_t *buffer_of(const struct direct_out *out)
{
    return out->kept ? out->kept->data : out->bytes;
}

/* Moves the unsent rest of a kept record or a plain payload to |bytes|. */
static void drop_kept(struct direct_out *out)
{
    if (out->plain.length > 0)
        memcpy(out->bytes + out->end, out->plain.data, out->plain.length);
    out->end += out->plain.length;
    out->plain.length = 0;
    if (!out->kept)
        return;
    memcpy(out->bytes + out->start, out->kept->data + out->start, out->end - out->start);
    buf_drop(out->kept);
    out->kept = NULL;
}

/* ---- the unacknowledged queue ---- */

static void unacked_drop(struct direct_out *out, struct unacked *unacked)
{
    if (out->current == unacked)
        out->current = NULL;
    if (out->zero_copy == unacked)
        out->zero_copy = NULL;
    out->unacked_bytes -= unacked->desc.length;
    unacked_empty(unacked);
    list_remove(&unacked->link);
    mem_free(unacked);
}

static void shrink_buffer(struct direct_out *out)
{
    if (out->bytes != out->small)
        spare_put(&spare, out->bytes);
    out->bytes = out->small;
    out->capacity = DIRECT_OUT_SMALL_BYTES;
}

void direct_out_fini(struct direct_out *out)
{
    if (!out->bytes)
        return;
    drop_kept(out);
    LIST_EACH_ENTRY(struct unacked, unacked, &out->unacked, link)
        unacked_drop(out, unacked);
    record_seal_fini(&out->seal);
    shrink_buffer(out);
    spare_put(&spare, NULL);
    mem_free(out->bytes);
    out->bytes = NULL;
}

/* Enlarges the buffer for long messages, until all is sent. Returns 0 or -1. */
static int grow_buffer(struct direct_out *out)
{
    if (out->capacity == DIRECT_OUT_LARGE_BYTES)
        return 0;
    uint8_t *bytes = spare_take(&spare, DIRECT_OUT_LARGE_BYTES);
    if (!bytes)
        return -1;
    CHECK(out->start == out->end);
    out->bytes = bytes;
    out->capacity = DIRECT_OUT_LARGE_BYTES;
    out->start = out->end = 0;
    return 0;
}

int direct_out_put(struct direct_out *out, const struct msg_desc *desc)
{
    const bool is_short = desc->length <= DIRECT_SHORT_BYTES;
    if (!is_short && grow_buffer(out) < 0)
        return -1;
    struct unacked *unacked = unacked_create_sealed(desc, out->room);
    if (!unacked)
        return -1;
    list_push_back(&out->unacked, &unacked->link);
    out->unacked_bytes += desc->length;
    return 0;
}

void direct_out_copy(struct direct_out *out)
{
    drop_kept(out);
    out->zero_copy = NULL;
    LIST_EACH_ENTRY(struct unacked, unacked, &out->unacked, link)
        unacked_copy(unacked);
}

/* ---- sealing ---- */

static bool seal_record(struct direct_out *out, enum record_kind kind, const void *payload,
                        size_t length)
{
    const size_t sealed =
        record_write(&out->seal, kind, payload, length, buffer_of(out) + out->end);
    out->is_broken |= sealed == 0;
    out->end += sealed;
    out->sealed_bytes += sealed;
    return sealed > 0;
}

static void write_count(struct direct_out *out, struct wr *wr)
{
    wr_u64(wr, out->came);
    out->due &= ~bit_of(RECORD_TAKEN);
}

/* WELCOME, READY, CANCEL and CLOCK come before any message, TAKEN and BYE after all. */
static bool seal_due(struct direct_out *out, enum record_kind first, enum record_kind last)
{
    enum record_kind kind = first;
    while (kind <= last && !(out->due & bit_of(kind)))
        kind++;
    if (kind > last)
        return false;
    uint8_t payload[8];
    struct wr wr;
    wr_init_fixed(&wr, payload, sizeof(payload));
    if (kind == RECORD_WELCOME)
        wr_u64(&wr, out->id);
    else if (kind == RECORD_CLOCK)
        wr_u64(&wr, (uint64_t)out->clock_ns | out->clock_flag);
    else if (kind == RECORD_TAKEN || kind == RECORD_BYE)
        write_count(out, &wr);
    out->due &= ~bit_of(kind);
    return seal_record(out, kind, payload, wr.length);
}

/* Builds and seals the head record in place, with the body if that is short. */
static void seal_head(struct direct_out *out, struct unacked *unacked)
{
    const struct msg_desc *desc = &unacked->desc;
    uint8_t *payload = out->bytes + out->end + RECORD_HEADER_BYTES;
    struct wr wr;
    wr_init_fixed(&wr, payload, MESSAGE_HEAD_RECORD_BYTES + DIRECT_SHORT_BYTES);
    write_count(out, &wr);
    wr_u64(&wr, desc->sequence);
    wr_u32(&wr, (uint32_t)desc->tag);
    wr_u32(&wr, desc->context);
    wr_u32(&wr, desc->encoding);
    wr_u32(&wr, desc->wait_id);
    wr_u64(&wr, desc->length);
    if (desc->bytes)
        wr_bytes(&wr, desc->bytes, desc->length);
    unacked->has_begun = true;
    out->begun++;
    out->piece = out->offset = out->done = out->written = 0;
    seal_record(out, RECORD_MESSAGE, payload, wr.length);
    if (desc->bytes)
        unacked->end = out->sealed_bytes;
    else
        out->current = unacked;
}

/* Points *bytes at up to |room| bytes of |current|. Several pieces are gathered at |place|. */
static size_t next_bytes(struct direct_out *out, size_t room, uint8_t *place, const uint8_t **bytes)
{
    const struct msg_desc *desc = &out->current->desc;
    size_t length = 0;
    *bytes = place;
    while (length < room && out->piece < desc->piece_count) {
        const struct slice *piece = &desc->pieces[out->piece];
        const size_t take = MIN_OF(piece->length - out->offset, room - length);
        const uint8_t *from = piece->data + out->offset;
        const bool is_last = out->piece + 1 == desc->piece_count;
        out->offset += take;
        if (out->offset == piece->length) {
            out->piece++;
            out->offset = 0;
        }
        if (length == 0 && (take == room || is_last)) {
            *bytes = from;
            return take;
        }
        if (take > 0)
            memcpy(place + length, from, take);
        length += take;
    }
    return length;
}

/* Copies the previous zero-copy message; |next|, which may be NULL, takes its role. */
static void replace_zero_copy(struct direct_out *out, struct unacked *next)
{
    if (out->zero_copy)
        unacked_copy(out->zero_copy);
    out->zero_copy = next;
}

void direct_out_lend(struct direct_out *out)
{
    struct unacked *newest = LIST_ENTRY(out->unacked.prev, struct unacked, link);
    newest->is_lent = newest->is_zero_copy && out->seal.mode == SEAL_OFF;
}

void direct_out_end_loans(struct direct_out *out)
{
    LIST_EACH_ENTRY(struct unacked, unacked, &out->unacked, link) {
        if (unacked->is_lent)
            replace_zero_copy(out, unacked);
        unacked->is_lent = false;
    }
}

/* The next record of |current|. False: the buffer has no room for it. */
static bool seal_more(struct direct_out *out)
{
    if (out->capacity - out->end < RECORD_BYTES_MAX)
        return false;
    const uint8_t *bytes;
    struct unacked *unacked = out->current;
    /* The first record shares its packet with the head. */
    const bool is_plain = out->seal.mode == SEAL_OFF;
    out->kept = out->end == 0 && !is_plain ? unacked_keep_record(unacked, out->piece, &out->seal)
                                           : NULL;
    if (out->kept)
        buf_hold(out->kept);
    uint8_t *place = out->bytes + out->end + RECORD_HEADER_BYTES;
    const size_t length = next_bytes(out, record_payload_bytes(unacked->desc.length, out->done),
                                     place, &bytes);
    if (!seal_record(out, RECORD_MORE, is_plain ? place : bytes, length) && out->kept)
        unacked->records->end--; /* so that it is copied */
    if (is_plain && bytes != place) {
        out->plain = (struct slice){.data = bytes, .length = length};
        out->end -= length;
    }
    out->written = out->done;
    out->done += length;
    if (out->done == unacked->desc.length) {
        unacked->end = out->sealed_bytes;
        if (!unacked->is_lent)
            replace_zero_copy(out, unacked);
        out->current = NULL;
    }
    return !out->is_broken;
}

/* The oldest message that has not begun. Those are at the end of the list. */
static struct unacked *next_message(const struct direct_out *out)
{
    struct unacked *next = NULL;
    for (struct list *pos = out->unacked.prev; pos != &out->unacked; pos = pos->prev) {
        struct unacked *unacked = LIST_ENTRY(pos, struct unacked, link);
        if (unacked->has_begun)
            break;
        next = unacked;
    }
    return next;
}

/* One more record into the buffer; false: there is none, or it has no room. */
static bool seal_next(struct direct_out *out)
{
    enum { HEAD_ROOM = MESSAGE_HEAD_RECORD_BYTES + DIRECT_SHORT_BYTES + RECORD_OVERHEAD };
    const size_t room = out->capacity - out->end;
    if (out->is_broken || out->kept || out->plain.length > 0 || room < HEAD_ROOM)
        return false;
    if (out->due &&
        (seal_due(out, RECORD_WELCOME, RECORD_CANCEL) || seal_due(out, RECORD_CLOCK, RECORD_CLOCK)))
        return true;
    if (out->current)
        return seal_more(out);
    struct unacked *next = next_message(out);
    if (next) {
        seal_head(out, next);
        return !out->is_broken;
    }
    return out->due && seal_due(out, RECORD_TAKEN, RECORD_BYE);
}

size_t direct_out_bytes(struct direct_out *out, const uint8_t **bytes)
{
    if (out->start == out->end && out->plain.length > 0) {
        *bytes = out->plain.data;
        return out->plain.length;
    }
    if (out->start == out->end) {
        drop_kept(out);
        out->start = out->end = 0;
        while (seal_next(out))
            continue;
        if (out->end == 0)
            shrink_buffer(out);
    }
    *bytes = buffer_of(out) + out->start;
    return out->end - out->start;
}

static size_t unsent_bytes(const struct direct_out *out)
{
    return out->end - out->start + out->plain.length;
}

static bool is_sent(const struct direct_out *out, const struct unacked *unacked)
{
    return unacked->is_front ||
           (unacked->end > 0 && unacked->end <= out->sealed_bytes - unsent_bytes(out));
}

void direct_out_sent(struct direct_out *out, size_t length)
{
    CHECK(length <= unsent_bytes(out));
    const size_t own = MIN_OF(length, out->end - out->start);
    out->start += own;
    if (length > own) {
        out->plain.data += length - own;
        out->plain.length -= length - own;
    }
    /* Without sealing no records are kept, and the copy is long. */
    if (out->zero_copy && is_sent(out, out->zero_copy) &&
        !(out->seal.mode == SEAL_OFF && out->zero_copy->records))
        replace_zero_copy(out, NULL);
}

bool direct_out_copy_some(struct direct_out *out)
{
    if (out->zero_copy && !direct_out_is_stuck(out) && !unacked_copy_some(out->zero_copy))
        out->zero_copy = NULL;
    return out->zero_copy && !direct_out_is_stuck(out);
}

size_t direct_out_left(const struct direct_out *out)
{
    return out->current ? out->current->desc.length - out->done : 0;
}

bool direct_out_is_stuck(const struct direct_out *out)
{
    return unsent_bytes(out) > 0 || out->due & bit_of(RECORD_CANCEL);
}

bool direct_out_is_idle(const struct direct_out *out)
{
    const struct list *last = out->unacked.prev;
    const struct unacked *newest = LIST_ENTRY(last, struct unacked, link);
    return last == &out->unacked ||
           (!out->zero_copy && (is_sent(out, newest) || newest->was_diverted));
}

/* ---- acknowledgements ---- */

int direct_out_acked(struct direct_out *out, uint64_t count)
{
    if (count < out->taken || count > out->begun)
        return -1;
    if (count == out->begun && out->plain.length > 0) /* that message is not all sent */
        return -1;
    for (; out->taken < count; out->taken++)
        unacked_drop(out, LIST_ENTRY(list_first(&out->unacked), struct unacked, link));
    return 0;
}

void direct_out_ack(struct direct_out *out, uint64_t came, bool at_once)
{
    if (at_once)
        out->due |= bit_of(RECORD_TAKEN);
    out->came = came;
}

void direct_out_clock(struct direct_out *out, int64_t wall_ns)
{
    if (wall_ns >= out->clock_ns && wall_ns - out->clock_ns < DIRECT_CLOCK_STEP_NS)
        return;
    out->clock_ns = wall_ns;
    out->due |= bit_of(RECORD_CLOCK);
}

void direct_out_control(struct direct_out *out, enum record_kind kind)
{
    out->due |= bit_of(kind);
}

/* ---- diverting ---- */

static void cancel_rest(struct direct_out *out, const struct unacked *unacked)
{
    if (out->current == unacked) {
        out->current = NULL;
        out->due |= bit_of(RECORD_CANCEL);
    }
}

void direct_out_split(struct direct_out *out, size_t stranded_bytes, direct_rest_f give,
                      void *context)
{
    if (stranded_bytes > 0)
        stranded_bytes += RECORD_PAYLOAD_MAX; /* the receiver opens only whole records */
    if (list_is_empty(&out->unacked) || out->written <= stranded_bytes + HALF_BYTES_MIN)
        return;
    struct unacked *newest = LIST_ENTRY(out->unacked.prev, struct unacked, link);
    if (!newest->has_begun || newest->was_diverted || is_sent(out, newest))
        return;
    const size_t from = MIN_OF(out->written - stranded_bytes,
                               newest->desc.length - HALF_BYTES_MIN);
    drop_kept(out);
    replace_zero_copy(out, NULL);
    if (unacked_restore(newest) < 0 || !give(context, &newest->desc, from))
        return;
    cancel_rest(out, newest);
    out->unacked_bytes -= newest->desc.length - from;
    unacked_keep_front(newest, from);
}

/* Its empty entry stays, because acknowledgements count it. */
static void cancel_message(struct direct_out *out, struct unacked *unacked)
{
    cancel_rest(out, unacked);
    unacked->was_diverted = true;
    unacked_empty(unacked);
    out->unacked_bytes -= unacked->desc.length;
    unacked->desc.length = 0;
    if (!unacked->has_begun)
        unacked_drop(out, unacked);
}

int direct_out_divert(struct direct_out *out, bool all, direct_divert_f give, void *context)
{
    drop_kept(out);
    replace_zero_copy(out, NULL);
    LIST_EACH_ENTRY(struct unacked, unacked, &out->unacked, link) {
        if (unacked->was_diverted || (!all && is_sent(out, unacked)))
            continue;
        const int status =
            unacked_restore(unacked) < 0 ? STATUS_NO_MEM : give(context, &unacked->desc);
        if (status < 0)
            return status;
        cancel_message(out, unacked);
    }
    return 0;
}
