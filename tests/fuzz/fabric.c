/* SPDX-License-Identifier: BSD-3-Clause */
/* Fuzzes the fabric's reader with head datagrams from a known peer. Accepted messages must be
 * consistent, and no memory may leak. Each datagram follows a byte with its length. */
#include "../unit/transport/fabric/wire.h"
#include "base/buf.h"
#include "base/check.h"
#include "fabric/fabric.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { TID = 0x60000, PEER = 0x60001, ID = 1, TAG = 2 };

static void check_message(const struct msg_desc *desc)
{
    size_t length = desc->bytes ? desc->length : 0;
    CHECK(desc->sequence != 0 && (desc->bytes || desc->piece_count > 0));
    for (size_t i = 0; i < desc->piece_count; i++)
        length += desc->pieces[i].length;
    CHECK(length == desc->length);
}

static void read_all(struct fabric *fabric)
{
    struct fabric_event news;
    while (fabric_next(fabric, &news) > FABRIC_NOTHING)
        if (news.kind == FABRIC_MESSAGE) {
            check_message(&news.desc);
            fabric_consume(fabric);
        }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wire_endpoint endpoint, peer;
    struct endpoint_op op;
    uint8_t name[ENDPOINT_NAME_BYTES_MAX];
    wire_endpoint_init(&endpoint, 1000, 1000);
    wire_endpoint_init(&peer, 1000, 1000);
    const struct fabric_config config = {.endpoint = &endpoint.endpoint,
                                         .tid = TID,
                                         .tag = TAG,
                                         .sends_max = 4,
                                         .receives = 2,
                                         .room = buf_create};
    struct fabric *fabric = fabric_create(&config);
    const size_t name_length = wire_name(&peer.endpoint, name);
    CHECK(fabric && fabric_open(fabric, PEER, ID, TAG, name, name_length, NULL));
    peer.peer = &endpoint;
    for (size_t at = 0; at < size && peer.event_count < WIRE_EVENTS / 4;) {
        const size_t length = MIN_OF((size_t)data[at], size - at - 1);
        const struct endpoint_piece piece = {data + at + 1, length};
        wire_send(&peer.endpoint, 7, TAG, &piece, 1, &op);
        at += 1 + length;
        read_all(fabric);
    }
    fabric_destroy(fabric);
    wire_close(&peer.endpoint);
    CHECK(buf_live_count() == 0);
    return 0;
}
