/* SPDX-License-Identifier: BSD-3-Clause */
/* Packing and unpacking, for the other files of the client. */
#ifndef CLIENT_PACK_H
#define CLIENT_PACK_H

#include "client/state.h"

/* As client_pack() and client_unpack(), with a message given. */
int pack_items(struct client *client, struct msg *msg, enum client_type type, const void *items,
               int count, int stride);
int unpack_items(struct client *client, struct msg *msg, enum client_type type, void *items,
                 int count, int stride);
size_t pack_native_size(enum client_type type);
/* CST-10 to our types; -1 = unknown, CLIENT_TYPES = PVM_STR. */
int pack_type_of(int public_type);

/* In-place data becomes raw when it is copied. */
static inline uint32_t pack_sent_encoding(const struct client *client, uint32_t encoding)
{
    return encoding == ENCODING_IN_PLACE ? client->config.signature : encoding;
}

#endif
