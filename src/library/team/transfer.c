/* SPDX-License-Identifier: BSD-3-Clause */
/* The pieces and credits of streams. */
#include "team/transfer.h"

#include "base/check.h"
#include "base/mem.h"
#include "wire/status.h"

#include <string.h>

void transfer_reset(struct image_transfer *transfer)
{
    transfer->count = transfer->turn = transfer->open = 0;
}

void transfer_fini(struct image_transfer *transfer)
{
    mem_free(transfer->streams);
}

bool transfer_add(struct image_transfer *transfer, struct image_stream stream)
{
    if (MEM_GROW(&transfer->streams, &transfer->capacity, transfer->count + 1) < 0)
        return false;
    stream.length = SIZE_MAX; /* until its first piece */
    transfer->streams[transfer->count++] = stream;
    transfer->open++;
    return true;
}

/* The credits that a sender needs for the first |length| bytes. */
static size_t credits_for(size_t length)
{
    const size_t windows = (length + TRANSFER_WINDOW_BYTES - 1) / TRANSFER_WINDOW_BYTES;
    return windows > 2 ? windows - 2 : 0;
}

/* ---- sending ---- */

static const uint8_t *piece_at(const struct image_stream *stream, size_t offset, size_t *length)
{
    if (stream->regions)
        return regions_piece(stream->regions, offset, length);
    *length = stream->length - offset;
    return stream->from->bytes + offset;
}

/* Returns the bytes to send next. A long stretch is sent from where it lies. Short stretches are
 * copied together into transfer->gathered, to save messages. */
static const uint8_t *next_piece(struct image_transfer *transfer, const struct image_stream *stream,
                                 size_t *length)
{
    const uint8_t *piece = piece_at(stream, stream->offset, length);
    if (*length >= TRANSFER_SHORT_BYTES) {
        *length = MIN_OF(*length,
                         stream->offset ? (size_t)TRANSFER_PIECE_BYTES : TRANSFER_SHORT_BYTES);
        return piece;
    }
    const size_t wanted = MIN_OF(stream->length - stream->offset, sizeof(transfer->gathered));
    for (*length = 0; *length < wanted;) {
        size_t part;
        piece = piece_at(stream, stream->offset + *length, &part);
        part = MIN_OF(part, wanted - *length);
        memcpy(transfer->gathered + *length, piece, part);
        *length += part;
    }
    return transfer->gathered;
}

static int send_piece(struct image_transfer *transfer, struct image_stream *stream,
                      const struct member_port *port, void *context)
{
    size_t length;
    stream->length = stream->regions ? stream->regions->image_bytes : stream->from->length;
    const uint8_t *piece = next_piece(transfer, stream, &length);
    for (; stream->credits < credits_for(stream->offset + length); stream->credits++) {
        uint8_t credit;
        const int status = port->receive(context, stream->tid, TAG_CREDIT_FIRST + (int)stream->seat,
                                         &credit, sizeof(credit));
        if (status < 0)
            return status;
    }
    const int status = port->send(context, stream->tid, (int)stream->seat, piece, length);
    if (status >= 0)
        stream->offset += length;
    return status;
}

/* ---- receiving ---- */

static int begin_image(struct image_stream *stream, const uint8_t *piece, size_t length)
{
    const uint64_t whole = length >= IMAGE_LENGTH_BYTES ? image_length(piece) : 0;
    if (whole < length || length > TRANSFER_SHORT_BYTES)
        return STATUS_BAD_MSG;
    if (whole > stream->to->capacity) /* the old contents need no copy */
        image_fini(stream->to);
    if (whole > SIZE_MAX / 2 || !image_reserve(stream->to, (size_t)whole))
        return STATUS_NO_MEM;
    stream->length = stream->to->length = (size_t)whole;
    memcpy(stream->to->bytes, piece, length);
    return 0;
}

static int receive_piece(struct image_transfer *transfer, struct image_stream *stream,
                         const struct member_port *port, void *context)
{
    const bool is_first = stream->offset == 0;
    uint8_t *place = is_first ? transfer->gathered : stream->to->bytes + stream->offset;
    const size_t room = is_first ? sizeof(transfer->gathered)
                                 : MIN_OF(stream->length - stream->offset, TRANSFER_PIECE_BYTES);
    const int length = port->receive(context, stream->tid, (int)stream->seat, place, room);
    if (length <= 0 || (size_t)length > room)
        return length < 0 ? length : STATUS_BAD_MSG;
    int status = is_first ? begin_image(stream, place, (size_t)length) : 0;
    stream->offset += (size_t)length;
    if (status == 0 && stream->credits < credits_for(stream->length) &&
        stream->credits < stream->offset / TRANSFER_WINDOW_BYTES) {
        stream->credits++;
        status = port->send(context, stream->tid, TAG_CREDIT_FIRST + (int)stream->seat, "", 1);
    }
    return status;
}

int transfer_advance(struct image_transfer *transfer, const struct member_port *port, void *context)
{
    for (; transfer->open > 0; transfer->turn = (transfer->turn + 1) % (2 * transfer->count)) {
        struct image_stream *stream = &transfer->streams[transfer->turn % transfer->count];
        const bool receives = transfer->turn >= transfer->count;
        if (stream->offset == stream->length || receives != (stream->to != NULL))
            continue;
        const int status = receives ? receive_piece(transfer, stream, port, context)
                                    : send_piece(transfer, stream, port, context);
        if (status < 0)
            return status;
        if (stream->offset == stream->length)
            transfer->open--;
    }
    return 0;
}
