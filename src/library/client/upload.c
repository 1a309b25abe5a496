/* SPDX-License-Identifier: BSD-3-Clause */
/* Cuts a long put into pieces. */
#include "client/upload.h"

#include "base/mem.h"

#include <string.h>

enum { PIECE_BYTES = 512 * 1024 };

struct upload {
    struct message piece; /* the last one */
    size_t piece_bytes;
    uint8_t bytes[]; /* the message, then the name */
};

bool upload_is_needed(const struct client_config *config, const struct message *request)
{
    const size_t bytes_max = config->piece_bytes ? config->piece_bytes : WIRE_MBOX_PIECE_BYTES_MAX;
    return request->type == TM_PUTINFO && request->tm_putinfo.message.length > bytes_max;
}

struct upload *upload_create(const struct client_config *config, const struct wire_tm_putinfo *put)
{
    const size_t length = put->message.length;
    const size_t name_bytes = strlen(put->name) + 1;
    struct upload *upload = mem_alloc(sizeof(*upload) + length + name_bytes);
    if (!upload)
        return NULL;
    memcpy(upload->bytes, put->message.data, length);
    memcpy(upload->bytes + length, put->name, name_bytes);
    upload->piece_bytes = config->piece_bytes ? config->piece_bytes : PIECE_BYTES;
    upload->piece = (struct message){.type = TM_PUTPIECE,
                                     .tm_putpiece = {.wait = put->wait,
                                                     .name = (const char *)upload->bytes + length,
                                                     .index = put->index,
                                                     .flags = put->flags,
                                                     .left = (uint32_t)length}};
    return upload;
}

bool upload_has_more(const struct upload *upload)
{
    return upload && upload->piece.tm_putpiece.left > 0;
}

const struct message *upload_next(struct upload *upload)
{
    struct wire_tm_putpiece *piece = &upload->piece.tm_putpiece;
    const size_t length = MIN_OF((size_t)piece->left, upload->piece_bytes);
    piece->offset += (uint32_t)piece->message.length;
    piece->message = (struct wire_bytes){upload->bytes + piece->offset, length};
    piece->left -= (uint32_t)length;
    return &upload->piece;
}
