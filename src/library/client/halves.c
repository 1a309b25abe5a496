/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends the rest of a message, and joins it to its front. */
#include "client/halves.h"

#include "base/each.h"
#include "base/mem.h"
#include "client/pack.h"
#include "client/send.h"
#include "client/seq.h"

static struct slice encode_head(const struct msg_desc *desc)
{
    const struct message_head head = head_of_desc(desc);
    uint8_t bytes[MESSAGE_HEAD_BYTES];
    struct wr wr;
    wr_init_fixed(&wr, bytes, sizeof(bytes));
    message_head_write(&wr, &head);
    return slice_copy(bytes, sizeof(bytes));
}

/* Takes up to |*bytes| from the beginning of |piece|, and counts them off. */
static struct slice skip_bytes(struct slice piece, size_t *bytes)
{
    const size_t skipped = MIN_OF(piece.length, *bytes);
    *bytes -= skipped;
    piece.data += skipped;
    piece.length -= skipped;
    return piece;
}

bool client_send_rest(struct client *client, int tid, const struct msg_desc *desc, size_t from)
{
    struct peer *peer = peer_find(client, tid);
    if (!peer || peer->sent != desc->sequence)
        return false;
    struct slice *pieces = mem_calloc(desc->piece_count + 1, sizeof(*pieces));
    if (!pieces)
        return false;
    size_t count = 0;
    pieces[count++] = encode_head(desc);
    for (size_t i = 0; i < desc->piece_count; i++) {
        pieces[count] = skip_bytes(desc->pieces[i], &from);
        if (pieces[count].length > 0)
            count++;
    }
    const struct msg_desc rest = half_desc(ENCODING_REST, peer->sent + 1, pieces, count);
    const bool is_sent = pieces[0].buf && client_send_again(client, tid, &rest) == 0;
    if (is_sent)
        peer->sent++;
    slice_drop(&pieces[0]);
    mem_free(pieces);
    return is_sent;
}

/* Returns as halves_front_bytes(). */
static size_t read_head(struct msg *rest, struct message_head *head)
{
    if (!half_is(rest, ENCODING_REST) || !rest->is_complete || rest->length < HALF_BYTES_MIN)
        return SIZE_MAX;
    uint8_t bytes[MESSAGE_HEAD_BYTES];
    msg_rewind(rest);
    msg_read(rest, bytes, sizeof(bytes));
    struct rd rd = rd_init(bytes, sizeof(bytes));
    if (message_head_read(&rd, head) < 0 || head->length < msg_left(rest) + HALF_BYTES_MIN)
        return SIZE_MAX;
    return (size_t)head->length - msg_left(rest);
}

size_t halves_front_bytes(struct msg *rest)
{
    struct message_head head;
    return read_head(rest, &head);
}

int halves_reserve(struct msg *front, const struct msg *rest)
{
    if (!half_is(front, ENCODING_FRONT) || !half_is(rest, ENCODING_REST) ||
        front->length < HALF_BYTES_MIN)
        return 0;
    return msg_reserve(front, rest->fragment_count);
}

bool halves_join(const struct client *client, struct msg *front, struct msg *rest)
{
    struct message_head head = {0};
    const size_t needed = read_head(rest, &head);
    if (front->length < needed || front->length > head.length)
        return false;
    size_t known = MESSAGE_HEAD_BYTES + front->length - needed;
    ARRAY_EACH(fragment, rest->fragments, rest->fragment_count) {
        const struct slice piece = skip_bytes(fragment->slice, &known);
        if (piece.length > 0)
            msg_append_slice(front, piece);
    }
    front->encoding = pack_sent_encoding(client, head.encoding);
    front->tag = head.tag;
    front->context = (int)head.context;
    front->wait_id = (int)head.wait_id;
    front->time = rest->time;
    return true;
}
