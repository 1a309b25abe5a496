/* SPDX-License-Identifier: BSD-3-Clause */
/* Opens the records of a direct route and reassembles messages. */
#include "direct/in.h"

#include "base/check.h"
#include "base/mem.h"
#include "direct/out.h"
#include "direct/spare.h"
#include "wire/halves.h"
#include "wire/rw.h"

#include <string.h>

enum {
    SMALL_BYTES = DIRECT_OUT_SMALL_BYTES,
    LARGE_BYTES = 4 * RECORD_BYTES_MAX + SMALL_BYTES,
    DRIFT_DIVISOR = 1024 /* clocks drift apart by less than one such part of the time */
};
_Static_assert(SMALL_BYTES >= MESSAGE_HEAD_RECORD_BYTES + DIRECT_SHORT_BYTES + RECORD_OVERHEAD,
               "a short message fits");

#define BODY_BYTES_MAX ((uint64_t)INT32_MAX)
#define CLOCK_NS_MAX ((uint64_t)INT64_MAX / 2) /* so that no sum with a peer's time overflows */

static uint8_t *spare;

int direct_in_init(struct direct_in *in, const struct direct_secret *secret, enum direct_side side,
                   direct_room_f room)
{
    *in = (struct direct_in){
        .id = secret->id, .room = room, .capacity = SMALL_BYTES, .bytes = mem_alloc(SMALL_BYTES)};
    in->small = in->bytes;
    if (in->bytes && record_seal_init(&in->seal, secret, side) == 0)
        return 0;
    mem_free(in->bytes);
    in->bytes = NULL;
    return -1;
}

static void body_drop(struct direct_in *in)
{
    for (size_t i = 0; i < in->body_count; i++)
        slice_drop(&in->body[i]);
    mem_free(in->body);
    in->body = NULL;
    in->body_count = in->body_filled = 0;
    in->target = NULL;
}

/* Drops the bytes. */
static void shrink(struct direct_in *in)
{
    if (in->bytes != in->small)
        spare_put(&spare, in->bytes);
    in->bytes = in->small;
    in->capacity = SMALL_BYTES;
    in->start = in->end = 0;
}

void direct_in_fini(struct direct_in *in)
{
    if (!in->bytes)
        return;
    record_seal_fini(&in->seal);
    body_drop(in);
    shrink(in);
    spare_put(&spare, NULL);
    mem_free(in->bytes);
    in->bytes = NULL;
}

/* ---- bytes ---- */

/* Enlarges the buffer for the records of long messages. */
static int grow(struct direct_in *in)
{
    if (in->capacity == LARGE_BYTES)
        return 0;
    uint8_t *bytes = spare_take(&spare, LARGE_BYTES);
    if (!bytes)
        return -1;
    memcpy(bytes, in->bytes + in->start, in->end - in->start);
    in->bytes = bytes;
    in->capacity = LARGE_BYTES;
    in->end -= in->start;
    in->start = 0;
    return 0;
}

static uint8_t *body_place(struct direct_in *in);

static size_t piece_left(const struct direct_in *in)
{
    return DIRECT_PIECE_BYTES - in->body_filled % DIRECT_PIECE_BYTES;
}

/* A plain payload is read into its place. The next header comes along, if the body has room. */
uint8_t *direct_in_room(struct direct_in *in, size_t *length)
{
    CHECK(!in->has_desc);
    if (in->plain_left > 0) {
        *length = MIN_OF(MIN_OF(piece_left(in), in->desc.length - in->body_filled),
                         in->plain_left + RECORD_HEADER_BYTES);
        return body_place(in);
    }
    if (in->had_long && in->seal.mode != SEAL_OFF && grow(in) < 0)
        return NULL;
    if (in->start > 0) {
        memmove(in->bytes, in->bytes + in->start, in->end - in->start);
        in->end -= in->start;
        in->start = 0;
    }
    *length = in->capacity - in->end;
    const size_t left = in->desc.length - in->body_filled;
    const size_t sealed_left = left + (left / RECORD_PAYLOAD_MAX + 1) * RECORD_OVERHEAD;
    if (in->target && sealed_left > in->end) /* the next message may get a target too */
        *length = MIN_OF(*length, sealed_left - in->end);
    return in->bytes + in->end;
}

void direct_in_filled(struct direct_in *in, size_t length)
{
    if (in->plain_left > 0 && length > 0) {
        const size_t landed = MIN_OF(length, in->plain_left);
        length -= landed;
        memcpy(in->bytes, body_place(in) + landed, length);
        in->start = in->end = 0;
        in->body_filled += landed;
        in->plain_left -= landed;
    }
    CHECK(length <= in->capacity - in->end);
    in->end += length;
    if (in->end == 0)
        shrink(in);
}

/* ---- records ---- */

static enum direct_in_result take_count(struct direct_in *in, struct rd *rd,
                                        enum direct_in_result result)
{
    in->told = rd_u64(rd);
    return rd_done(rd) ? result : DIRECT_IN_BAD;
}

/* |payload| stays valid until the next record is opened. */
static enum direct_in_result take_head(struct direct_in *in, const uint8_t *payload, size_t length)
{
    struct rd rd = rd_init(payload, length);
    struct msg_desc *desc = &in->desc;
    in->told = rd_u64(&rd);
    *desc = (struct msg_desc){.sequence = rd_u64(&rd)};
    desc->tag = (int32_t)rd_u32(&rd);
    desc->context = rd_u32(&rd);
    desc->encoding = rd_u32(&rd);
    desc->wait_id = rd_u32(&rd);
    const uint64_t body_bytes = rd_u64(&rd);
    const bool is_short = body_bytes <= DIRECT_SHORT_BYTES;
    if (!rd_ok(&rd) || desc->sequence == 0 || body_bytes > BODY_BYTES_MAX ||
        rd_left(&rd) != (is_short ? body_bytes : 0))
        return DIRECT_IN_BAD;
    desc->length = (size_t)body_bytes;
    in->is_open = !is_short;
    in->had_long |= !is_short;
    in->has_desc = is_short;
    desc->bytes = is_short ? rd.at : NULL;
    return is_short ? DIRECT_IN_MESSAGE : DIRECT_IN_ACK;
}

/* Allocates the body piece by piece as its records arrive, not by the announced length. The list
 * has room for one more piece, the target. */
static int body_ready(struct direct_in *in)
{
    const size_t count = (in->desc.length + DIRECT_PIECE_BYTES - 1) / DIRECT_PIECE_BYTES;
    if (!in->body && !(in->body = mem_calloc(count + 1, sizeof(*in->body))))
        return -1;
    if (in->body_filled < in->body_count * DIRECT_PIECE_BYTES)
        return 0;
    const size_t length = MIN_OF(in->desc.length - in->body_filled, (size_t)DIRECT_PIECE_BYTES);
    struct buf *buf = in->room(length);
    if (!buf)
        return -1;
    in->body[in->body_count++] = (struct slice){.buf = buf, .data = buf->data};
    return 0;
}

/* The destination of the next record; NULL without memory. */
static uint8_t *body_place(struct direct_in *in)
{
    if (in->target)
        return in->target + (in->body_filled - in->target_from);
    if (body_ready(in) < 0)
        return NULL;
    return in->body[in->body_count - 1].buf->data + in->body_filled % DIRECT_PIECE_BYTES;
}

static void body_whole(struct direct_in *in)
{
    const size_t own = in->target ? in->target_from : in->desc.length;
    struct slice *pieces = in->body ? in->body : &in->landed;
    size_t count = 0;
    for (; count < in->body_count; count++)
        pieces[count].length = MIN_OF(own - count * DIRECT_PIECE_BYTES, (size_t)DIRECT_PIECE_BYTES);
    if (in->target)
        pieces[count++] = (struct slice){.data = in->target, .length = in->desc.length - own};
    in->desc.pieces = pieces;
    in->desc.piece_count = count;
}

bool direct_in_can_land(const struct direct_in *in, size_t head_bytes)
{
    return in->is_open && !in->target && in->body_filled >= head_bytes;
}

void direct_in_set_target(struct direct_in *in, uint8_t *memory, size_t head_bytes)
{
    in->target = memory + (in->body_filled - head_bytes);
    in->target_from = in->body_filled;
}

int direct_in_reclaim(struct direct_in *in)
{
    const uint8_t *landed = in->target;
    const size_t filled = in->body_filled;
    in->target = NULL;
    in->body_filled = in->target_from;
    while (in->body_filled < filled) {
        uint8_t *place = body_place(in);
        const size_t part = MIN_OF(filled - in->body_filled, piece_left(in));
        if (!place)
            return -1;
        memcpy(place, landed + (in->body_filled - in->target_from), part);
        in->body_filled += part;
    }
    if (in->has_desc)
        body_whole(in);
    return 0;
}

int direct_in_front(struct direct_in *in, struct msg_desc *front)
{
    if (in->target && direct_in_reclaim(in) < 0)
        return -1;
    size_t count = 0;
    for (size_t done = 0; done < in->body_filled; done += DIRECT_PIECE_BYTES)
        in->body[count++].length = MIN_OF(in->body_filled - done, (size_t)DIRECT_PIECE_BYTES);
    *front = half_desc(ENCODING_FRONT, in->desc.sequence, in->body, count);
    return 0;
}

static enum direct_in_result body_result(struct direct_in *in)
{
    if (in->body_filled < in->desc.length)
        return DIRECT_IN_ACK;
    body_whole(in);
    in->is_open = false;
    in->has_desc = true;
    return DIRECT_IN_MESSAGE;
}

/* Without sealing, |length| may be that of the record's beginning. */
static enum direct_in_result take_more(struct direct_in *in, const uint8_t *record, size_t length,
                                       size_t payload_length)
{
    if (payload_length != record_payload_bytes(in->desc.length, in->body_filled))
        return DIRECT_IN_BAD;
    uint8_t *place = body_place(in);
    if (!place)
        return DIRECT_IN_NO_MEMORY;
    if (record_open(&in->seal, record, length, place) < 0)
        return DIRECT_IN_BAD;
    in->start += length;
    in->plain_left = payload_length - MIN_OF(payload_length, length - RECORD_HEADER_BYTES);
    in->body_filled += payload_length - in->plain_left;
    return body_result(in);
}

static enum direct_in_result cancel(struct direct_in *in, size_t payload_length)
{
    if (!in->is_open || payload_length != 0 || direct_in_front(in, &in->desc) < 0)
        return DIRECT_IN_BAD;
    in->is_open = false;
    in->has_desc = true;
    if (in->desc.length > 0)
        return DIRECT_IN_MESSAGE;
    direct_in_consume(in);
    return DIRECT_IN_ACK;
}

static enum direct_in_result take_record(struct direct_in *in, enum record_kind kind,
                                         uint8_t *record, size_t length, size_t payload_length)
{
    if (kind == RECORD_MORE)
        return take_more(in, record, length, payload_length);
    uint8_t *payload = record + RECORD_HEADER_BYTES;
    if (record_open(&in->seal, record, length, payload) < 0)
        return DIRECT_IN_BAD;
    in->start += length;
    struct rd rd = rd_init(payload, payload_length);
    switch (kind) {
    case RECORD_WELCOME:
        return rd_u64(&rd) == in->id && rd_done(&rd) ? DIRECT_IN_WELCOME : DIRECT_IN_BAD;
    case RECORD_READY:
        return payload_length == 0 ? DIRECT_IN_READY : DIRECT_IN_BAD;
    case RECORD_MESSAGE:
        return in->is_open ? DIRECT_IN_BAD : take_head(in, payload, payload_length);
    case RECORD_CANCEL:
        return cancel(in, payload_length);
    case RECORD_TAKEN:
        return take_count(in, &rd, DIRECT_IN_ACK);
    case RECORD_BYE:
        return take_count(in, &rd, DIRECT_IN_BYE);
    case RECORD_CLOCK: {
        const uint64_t word = rd_u64(&rd);
        in->sent_ns = (int64_t)(word & CLOCK_NS_MAX);
        in->is_alike = word & RECORD_CLOCK_ALIKE;
        return rd_done(&rd) ? DIRECT_IN_ACK : DIRECT_IN_BAD;
    }
    case RECORD_MORE:
    case RECORD_KINDS:
        break;
    }
    return DIRECT_IN_BAD;
}

enum direct_in_result direct_in_next(struct direct_in *in)
{
    if (in->has_desc)
        return DIRECT_IN_MESSAGE;
    if (in->is_open && in->body_filled == in->desc.length)
        return body_result(in);
    const size_t here = in->end - in->start;
    uint8_t *record = in->bytes + in->start;
    enum record_kind kind;
    size_t payload_length;
    if (here == 0)
        shrink(in);
    if (here < RECORD_HEADER_BYTES)
        return DIRECT_IN_NONE;
    const size_t length = record_length(&in->seal, record, &kind, &payload_length);
    if (length == 0 || (kind == RECORD_MORE ? !in->is_open : length > SMALL_BYTES))
        return DIRECT_IN_BAD;
    if (here < length && (kind != RECORD_MORE || in->seal.mode != SEAL_OFF))
        return DIRECT_IN_NONE;
    return take_record(in, kind, record, MIN_OF(here, length), payload_length);
}

/* A late message says little about the clocks. So the offset rises no faster than they can drift
 * apart, except at first, when it only assumes that they agree. */
static void measure_offset(struct direct_in *in)
{
    const int64_t found_ns = in->read.latest_ns - in->sent_ns;
    const int64_t drift_ns = MAX_OF(in->sent_ns - in->measured_ns, 0) / DRIFT_DIVISOR;
    in->offset_ns = in->measured_ns ? MIN_OF(found_ns, in->offset_ns + drift_ns) : found_ns;
    in->measured_ns = in->sent_ns;
}

int64_t direct_in_arrival(struct direct_in *in)
{
    const int64_t latest_ns = in->read.latest_ns;
    const bool is_last = in->read.is_drained && in->start == in->end;
    if (!in->sent_ns)
        return latest_ns;
    const int64_t guess_ns =
        MIN_OF(MAX_OF(in->sent_ns + in->offset_ns, in->earliest_ns), latest_ns);
    in->offset_ns = guess_ns - in->sent_ns;
    if (is_last)
        in->earliest_ns = latest_ns;
    if (!is_last || !in->read.is_exact)
        return guess_ns;
    measure_offset(in);
    return latest_ns;
}

void direct_in_consume(struct direct_in *in)
{
    CHECK(in->has_desc);
    in->has_desc = false;
    in->taken++;
    body_drop(in);
}

bool direct_in_is_torn(const struct direct_in *in)
{
    return in->is_open || in->end > in->start;
}
