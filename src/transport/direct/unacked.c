/* SPDX-License-Identifier: BSD-3-Clause */
/* Retains the body of an unacknowledged message, by reference or by copy. */
#include "direct/unacked.h"

#include "base/mem.h"
#include "wire/halves.h"

#include <string.h>

enum { STEP_PIECES = 2 };

void unacked_empty(struct unacked *unacked)
{
    for (size_t i = 0; i < unacked->desc.piece_count; i++)
        slice_drop(&unacked->pieces[i]);
    unacked->desc.piece_count = 0;
    if (unacked->records)
        mem_free(unacked->records);
    unacked->records = NULL;
}

void unacked_keep_front(struct unacked *unacked, size_t bytes)
{
    size_t count = 0;
    for (; bytes > 0; bytes -= unacked->pieces[count++].length)
        unacked->pieces[count].length = MIN_OF(unacked->pieces[count].length, bytes);
    for (size_t i = count; i < unacked->desc.piece_count; i++)
        slice_drop(&unacked->pieces[i]);
    unacked->desc = half_desc(ENCODING_FRONT, unacked->desc.sequence, unacked->pieces, count);
    unacked->is_front = true;
}

static struct unacked *keep_short(const struct msg_desc *desc)
{
    struct unacked *unacked = mem_alloc(sizeof(*unacked) + desc->length);
    if (!unacked)
        return NULL;
    uint8_t *bytes = (uint8_t *)unacked->pieces;
    *unacked = (struct unacked){.desc = *desc};
    if (desc->bytes && desc->length > 0)
        memcpy(bytes, desc->bytes, desc->length);
    for (size_t i = 0, at = 0; i < desc->piece_count; at += desc->pieces[i++].length)
        if (desc->pieces[i].length > 0)
            memcpy(bytes + at, desc->pieces[i].data, desc->pieces[i].length);
    unacked->desc.bytes = bytes;
    unacked->desc.pieces = NULL;
    unacked->desc.piece_count = 0;
    return unacked;
}

static bool is_copied(const struct slice *piece)
{
    return piece->data == piece->buf->data;
}

/* Copies the pieces from |first| up to |end| into their reserved buffers. */
static void copy_pieces(struct unacked *unacked, size_t first, size_t end)
{
    for (size_t i = first; i < end; i++) {
        struct slice *piece = &unacked->pieces[i];
        const struct kept_records *records = unacked->records;
        if (!is_copied(piece) && (!records || i < records->first || i >= records->end))
            memcpy(piece->buf->data, piece->data, piece->length);
        piece->data = piece->buf->data;
    }
}

void unacked_copy(struct unacked *unacked)
{
    if (unacked->is_zero_copy)
        copy_pieces(unacked, 0, unacked->desc.piece_count);
    unacked->is_zero_copy = false;
}

/* The end goes first, since it is still in the cache. */
bool unacked_copy_some(struct unacked *unacked)
{
    size_t end = unacked->is_zero_copy ? unacked->desc.piece_count : 0;
    end -= MIN_OF(end, unacked->copied);
    const size_t count = MIN_OF(end, (size_t)STEP_PIECES);
    copy_pieces(unacked, end - count, end);
    unacked->copied += count;
    return end > count;
}

/* Appends the program's |bytes| as pieces and reserves a buffer for each. Returns 0 or -1. */
static int add_room(direct_room_f room, struct unacked *unacked, const uint8_t *bytes,
                    size_t length)
{
    for (size_t take; length > 0; length -= take, bytes += take) {
        take = MIN_OF(length, (size_t)DIRECT_PIECE_BYTES);
        struct buf *buf = room ? room(take) : NULL;
        if (room && !buf)
            return -1;
        unacked->pieces[unacked->desc.piece_count++] = (struct slice){
            .buf = buf, .data = bytes, .length = take};
    }
    return 0;
}

/* References the pieces that lie in buffers, and copies those of the program. */
static int hold_pieces(direct_room_f room, struct unacked *unacked, const struct slice *pieces,
                       size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (pieces[i].length == 0)
            continue;
        if (pieces[i].buf) {
            unacked->pieces[unacked->desc.piece_count++] = slice_hold(pieces[i]);
            continue;
        }
        const size_t first = unacked->desc.piece_count;
        if (add_room(room, unacked, pieces[i].data, pieces[i].length) < 0)
            return -1;
        if (room)
            copy_pieces(unacked, first, unacked->desc.piece_count);
    }
    return 0;
}

static size_t pieces_needed(const struct slice *pieces, size_t count)
{
    size_t needed = 0;
    for (size_t i = 0; i < count; i++)
        needed += pieces[i].buf ? 1 : pieces[i].length / DIRECT_PIECE_BYTES + 1;
    return needed;
}

/* An entry with room for |count| pieces, or NULL. */
static struct unacked *create_long(const struct msg_desc *desc, size_t count)
{
    struct unacked *unacked = mem_alloc(sizeof(*unacked) + count * sizeof(struct slice));
    if (!unacked)
        return NULL;
    *unacked = (struct unacked){.desc = *desc};
    unacked->desc.bytes = NULL;
    unacked->desc.pieces = unacked->pieces;
    unacked->desc.piece_count = 0;
    return unacked;
}

static struct unacked *discard_entry(struct unacked *unacked)
{
    unacked_empty(unacked);
    mem_free(unacked);
    return NULL;
}

/* Data outside any buffer belongs to the program, which may change it after the send. */
static struct unacked *keep_long(direct_room_f room, const struct msg_desc *desc)
{
    const struct slice whole = {.data = desc->bytes, .length = desc->length};
    const struct slice *pieces = desc->bytes ? &whole : desc->pieces;
    const size_t count = desc->bytes ? 1 : desc->piece_count;
    struct unacked *unacked = create_long(desc, pieces_needed(pieces, count));
    if (!unacked)
        return NULL;
    unacked->is_zero_copy = room && count == 1 && !pieces->buf;
    if ((unacked->is_zero_copy ? add_room(room, unacked, pieces->data, desc->length)
                               : hold_pieces(room, unacked, pieces, count)) == 0)
        return unacked;
    return discard_entry(unacked);
}

struct unacked *unacked_create(const struct msg_desc *desc, direct_room_f room)
{
    return desc->length <= DIRECT_SHORT_BYTES ? keep_short(desc) : keep_long(room, desc);
}

/* ---- records in place of a copy ---- */

/* Cuts |head| and then the program's |rest| as record_payload_bytes() does. |head| fits the first
 * record (has_head()), whose piece is copied at once. Returns 0 or -1. */
static int add_records(direct_room_f room, struct unacked *unacked, struct slice head,
                       const uint8_t *rest)
{
    for (size_t done = 0, take; done < unacked->desc.length; done += take) {
        take = record_payload_bytes(unacked->desc.length, done);
        struct buf *buf = room(take + RECORD_OVERHEAD);
        if (!buf)
            return -1;
        if (done < head.length) {
            memcpy(buf->data, head.data, head.length);
            memcpy(buf->data + head.length, rest, take - head.length);
        }
        const uint8_t *data = done < head.length ? buf->data : rest + (done - head.length);
        unacked->pieces[unacked->desc.piece_count++] = (struct slice){
            .buf = buf, .data = data, .length = take};
    }
    unacked->records = mem_calloc(1, sizeof(*unacked->records));
    return unacked->records ? 0 : -1;
}

static bool has_head(const struct msg_desc *desc)
{
    return desc->piece_count == 2 && desc->pieces[0].length <= RECORD_PAYLOAD_MAX &&
           !desc->pieces[1].buf;
}

struct unacked *unacked_create_sealed(const struct msg_desc *desc, direct_room_f room)
{
    if (desc->length <= (size_t)2 * RECORD_PAYLOAD_MAX || !(desc->bytes || has_head(desc)))
        return unacked_create(desc, room);
    /* Each DIRECT_PIECE_BYTES of the body, and its rest, may end with a record that is not full. */
    const size_t most = desc->length / RECORD_PAYLOAD_MAX + desc->length / DIRECT_PIECE_BYTES + 1;
    struct unacked *unacked = create_long(desc, most);
    if (!unacked)
        return NULL;
    unacked->is_zero_copy = true;
    const int status = desc->bytes
                           ? add_records(room, unacked, (struct slice){0}, desc->bytes)
                           : add_records(room, unacked, desc->pieces[0], desc->pieces[1].data);
    return status == 0 ? unacked : discard_entry(unacked);
}

struct buf *unacked_keep_record(struct unacked *unacked, size_t index,
                                const struct record_seal *seal)
{
    struct kept_records *records = unacked->records;
    if (!records || !unacked->is_zero_copy || is_copied(&unacked->pieces[index]))
        return NULL;
    if (records->end == 0) {
        *records = (struct kept_records){.seal = *seal, .first = index, .end = index};
        records->seal.cipher = NULL;
    }
    if (index != records->end || seal->number != records->seal.number + (index - records->first))
        return NULL; /* another record came between */
    return unacked->pieces[records->end++].buf;
}

int unacked_restore(struct unacked *unacked)
{
    struct kept_records *records = unacked->records;
    unacked_copy(unacked);
    for (; records && records->first < records->end; records->first++) {
        struct slice *piece = &unacked->pieces[records->first];
        if (record_reopen(&records->seal, piece->buf->data, piece->length) < 0)
            return -1;
        piece->data = piece->buf->data + RECORD_HEADER_BYTES;
    }
    return 0;
}
