/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends a long answer piece by piece. */
#include "core/state/download.h"

#include "base/mem.h"

enum { PIECE_BYTES = 256 * 1024 };

struct download {
    struct slices answer;
    size_t next;   /* index of the slice being sent */
    size_t offset; /* within that slice */
    uint64_t sent_bytes;
};

static void download_end(struct conn *conn, uint64_t wait)
{
    struct download *download = map_remove(&conn->downloads, wait);
    if (download)
        slices_fini(&download->answer);
    mem_free(download);
}

static void send_piece(struct node *node, struct conn *conn, uint32_t wait,
                       struct download *download)
{
    const struct slice *slice = &download->answer.items[download->next];
    const size_t length = MIN_OF(slice->length - download->offset, PIECE_BYTES);
    download->sent_bytes += length;
    const uint32_t left = (uint32_t)(download->answer.bytes - download->sent_bytes);
    const struct message piece = {
        .type = TM_PIECE, .tm_piece = {wait, left, {slice->data + download->offset, length}}};
    node_answer(node, conn, &piece);
    download->offset += length;
    if (left == 0) {
        download_end(conn, wait);
    } else if (download->offset == slice->length) {
        download->next++;
        download->offset = 0;
    }
}

void download_begin(struct node *node, struct conn *conn, uint32_t wait, struct slice head,
                    const struct slices *rest)
{
    download_end(conn, wait);
    struct download *download = map_make(&conn->downloads, wait, sizeof(*download));
    if (download && head.buf && slices_add(&download->answer, &head, 1) == 0 &&
        (!rest || slices_add(&download->answer, rest->items, rest->count) == 0)) {
        send_piece(node, conn, wait, download);
        return;
    }
    download_end(conn, wait);
    node_fatal(node, "no memory for an answer");
}

void more_request(struct node *node, struct conn *conn, const struct message *message)
{
    const uint32_t wait = message->tm_more.wait;
    struct download *download = map_get(&conn->downloads, wait);
    if (download)
        send_piece(node, conn, wait, download);
    else
        node_answer_done(node, conn, wait, STATUS_BAD_PARAM);
}

void downloads_fini(struct conn *conn)
{
    while (conn->downloads.count)
        download_end(conn, conn->downloads.entries[0].key);
    map_fini(&conn->downloads);
}
