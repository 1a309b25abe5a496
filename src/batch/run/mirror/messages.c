/* SPDX-License-Identifier: BSD-3-Clause */
/* All kinds have one layout. */
#include "run/mirror/messages.h"

#define NUMBER_MAX (UINT64_MAX >> 2) /* of a varint; no file or disk is larger */

enum { HEAD_BYTES_MAX = 41, END_WEIGHT = 256, COPIED_BYTES_PER_WEIGHT = 32 };

/* Puts all of |message| but its |length| bytes. */
static void put_head(struct strbuf *batch, uint64_t offer, struct mirror_message message,
                     size_t length)
{
    uint8_t bytes[HEAD_BYTES_MAX];
    struct wr head;
    wr_init_fixed(&head, bytes, sizeof(bytes));
    wr_u8(&head, (uint8_t)message.kind);
    if (message.kind == MIRROR_OFFER)
        digest_write(&head, message.digest);
    if (message.kind == MIRROR_WISH)
        wr_u64(&head, message.key);
    wr_varint(&head, MIN_OF(message.offset, NUMBER_MAX));
    wr_varint(&head, MIN_OF(message.length, NUMBER_MAX));
    wr_varint(&head, MIN_OF(message.total, NUMBER_MAX));
    record_put_header(batch, RECORD_MIRROR, offer, head.length + length);
    text_add(batch, bytes, head.length);
}

void mirror_message_put(struct strbuf *batch, uint64_t offer, struct mirror_message message)
{
    put_head(batch, offer, message, rd_left(&message.bytes));
    text_add_rest(batch, message.bytes);
}

char *mirror_data_put(struct strbuf *batch, uint64_t offer, size_t length)
{
    put_head(batch, offer, (struct mirror_message){.kind = MIRROR_DATA}, length);
    return text_extend(batch, length);
}

struct mirror_message mirror_message_read(struct rd body)
{
    struct mirror_message message = {.kind = (enum mirror_kind)rd_u8(&body)};
    if (message.kind == MIRROR_OFFER)
        message.digest = digest_read(&body);
    message.key = message.kind == MIRROR_WISH ? rd_u64(&body) : 0;
    message.offset = rd_varint(&body);
    message.length = rd_varint(&body);
    message.total = rd_varint(&body);
    message.bytes = body;
    return rd_ok(&body) ? message : (struct mirror_message){0};
}

uint64_t mirror_message_weight(const struct mirror_message *message)
{
    if (message->kind == MIRROR_REFERENCE)
        return message->length;
    if (message->kind == MIRROR_COPY)
        return message->length / COPIED_BYTES_PER_WEIGHT;
    return message->kind == MIRROR_END ? END_WEIGHT : rd_left(&message->bytes);
}

struct inventory_entry mirror_offered_inventory(const struct mirror_message *offer)
{
    return (struct inventory_entry){.kind = INVENTORY_FILE,
                                    .name = "",
                                    .target = "",
                                    .digest = offer->digest,
                                    .size_bytes = offer->length};
}
