/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes whole frames from the outbox of a client, for shells that have no socket. */
#ifndef SIM_PULL_H
#define SIM_PULL_H

#include "client/state.h"

#include <string.h>

/* The caller drops |frame|. Returns 1, 0 if there is none, or PvmNoMem. */
static inline int client_pull(struct client *client, struct frame *frame)
{
    if (client_out_is_empty(client))
        return 0;
    CHECK(client->out.sent == 0);
    const struct frame_header header = client->out.items[client->out.first].header;
    const size_t length = FRAME_HEADER_BYTES + header.length;
    struct buf *buf = buf_create(length);
    if (!buf)
        return CLIENT_PvmNoMem;
    for (size_t done = 0; done < length;) {
        struct client_piece piece;
        client_out_pieces(client, &piece, 1);
        memcpy(buf->data + done, piece.data, piece.length);
        done += piece.length;
        client_out_sent(client, piece.length);
    }
    *frame = (struct frame){.kind = header.kind,
                            .flags = header.flags,
                            .source = header.source,
                            .destination = header.destination,
                            .sequence = header.sequence,
                            .body = slice_of(buf, FRAME_HEADER_BYTES, header.length),
                            .raw = slice_of(buf, 0, buf->capacity)};
    buf_drop(buf);
    return 1;
}

#endif
