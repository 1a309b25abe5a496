/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What one task sends to another on a direct route: messages in, sealed bytes out.
 *
 * A message is kept until the other side says that it has taken it: should the connection break,
 * whatever was not taken goes by the daemons instead, and what came twice the receiver drops by its
 * sequence (decision D4). What is kept is held where it lies; only short bodies are copied, and
 * memory of the program's own when all of it is sent: the other side reads meanwhile.
 */
#ifndef DIRECT_OUT_H
#define DIRECT_OUT_H

#include "direct/unacked.h"

#include <stdbool.h>

enum {
    MESSAGE_HEAD_RECORD_BYTES = 40,
    DIRECT_OUT_SMALL_BYTES = 2 * DIRECT_SHORT_BYTES,
    /* A whole short message before a full record, which is sent while the next is sealed there: the
     * other side opens it meanwhile, and all stays in the cache. */
    DIRECT_OUT_LARGE_BYTES = RECORD_BYTES_MAX + DIRECT_OUT_SMALL_BYTES
};

struct direct_out {
    struct record_seal seal;
    direct_room_f room;
    /* struct unacked, oldest first; those that have begun come before others */
    struct list unacked;
    size_t unacked_bytes;     /* of their bodies */
    struct unacked *current;  /* has begun and is not all sealed */
    size_t piece, offset;  /* of |current|: what comes next */
    size_t done;           /* bytes of it */
    struct unacked *zero_copy; /* is sealed, and may lie in the program's memory until it is sent */
    uint64_t begun, taken; /* messages, since the connection began */

    uint8_t *bytes; /* sealed, and not yet sent: [start, end) */
    size_t start, end, capacity;
    uint64_t sealed_bytes; /* since the connection began */

    uint32_t due; /* records without a message that are to be sent: a bit for each kind */
    uint64_t id;
    uint64_t came;  /* messages of the other direction that were taken: said with what is sent */
    bool is_broken; /* sealing failed: the connection is to be closed */
};

/* 0 or -1 without memory. */
int direct_out_init(struct direct_out *out, const struct direct_secret *secret,
                    enum direct_side side, direct_room_f room);
void direct_out_fini(struct direct_out *out);

/* Takes the message; 0 or -1 without memory. Not while the connection is stuck. What lies in memory
 * of the program's own stays unchanged until all is sent, or given away. */
int direct_out_put(struct direct_out *out, const struct msg_desc *desc);
/* The bytes to send next; 0 = none. Valid until the next call. */
size_t direct_out_bytes(struct direct_out *out, const uint8_t **bytes);
void direct_out_sent(struct direct_out *out, size_t length);
/* Something is left of what was sealed before: what is put now has to wait for it. */
bool direct_out_is_stuck(const struct direct_out *out);
/* All that it was given has been sent, or given away. */
bool direct_out_is_idle(const struct direct_out *out);

/* The other side has taken so many messages. 0; -1: that cannot be. */
int direct_out_taken(struct direct_out *out, uint64_t count);
/* So many have come from the other side: it will be told with the next record, or at once. */
void direct_out_tell(struct direct_out *out, uint64_t came, bool at_once);
/* WELCOME, READY or BYE is to be sent. */
void direct_out_say(struct direct_out *out, enum record_kind kind);

/* Gives the messages away, oldest first: with |all| whatever was not taken, as the connection is
 * gone; else those that were not sent whole, whose rest is called off. A negative result of |give|
 * ends it and is returned; the same again later. */
int direct_out_give(struct direct_out *out, bool all, direct_give_f give, void *context);

#endif
