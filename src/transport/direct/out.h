/* SPDX-License-Identifier: BSD-3-Clause */
/* The sending half of a direct TCP route: messages in, sealed bytes out. No call blocks.
 *
 * Each message stays in the unacknowledged queue until the peer confirms it. If the connection
 * breaks, the shell resends the queue through the daemons, and the receiver drops duplicates by
 * their sequence numbers (docs/decisions/0005). The program's own memory is sealed in place. The
 * queue makes any copy of it only after the send, while the peer is still decrypting. */
#ifndef DIRECT_OUT_H
#define DIRECT_OUT_H

#include "direct/unacked.h"

#include <stdbool.h>

enum {
    MESSAGE_HEAD_RECORD_BYTES = 40,
    DIRECT_OUT_SMALL_BYTES = 2 * DIRECT_SHORT_BYTES,
    /* Room for a short message and one full record. Sealing one record at a time keeps the data in
     * the cache and overlaps with the peer's work. */
    DIRECT_OUT_LARGE_BYTES = RECORD_BYTES_MAX + DIRECT_OUT_SMALL_BYTES
};

struct direct_out {
    struct record_seal seal;
    direct_room_f room;
    /* struct unacked, oldest first; those that have begun come before others */
    struct list unacked;
    size_t unacked_bytes;     /* of their bodies */
    struct unacked *current;  /* has begun and is not all sealed */
    size_t piece, offset;  /* the position in |current| */
    size_t done;           /* bytes of |current| already sealed */
    size_t written;        /* of these, those before the last record */
    struct unacked *zero_copy; /* sealed, but still refers to the program's memory */
    uint64_t begun, taken; /* messages begun and acknowledged so far */

    uint8_t *bytes; /* sealed, and not yet sent: [start, end) */
    size_t start, end, capacity;
    uint8_t *small;   /* |bytes|, unless that is a large buffer (direct/spare.h) */
    struct buf *kept; /* if set, they lie here instead: unacked_keep_record() */
    struct slice plain;    /* follows them: the payload of an unsealed record, where it lies */
    uint64_t sealed_bytes; /* since the connection began */

    uint32_t due; /* control records to send: a bit for each kind */
    uint64_t id;
    int64_t clock_ns; /* of the last RECORD_CLOCK */
    uint64_t clock_flag; /* RECORD_CLOCK_ALIKE, or 0 */
    uint64_t came;  /* the acknowledgement that goes with the next record */
    bool is_broken; /* sealing failed: close the connection */
};

/* 0 or -1 without memory. */
int direct_out_init(struct direct_out *out, const struct direct_secret *secret,
                    enum direct_side side, direct_room_f room);
void direct_out_fini(struct direct_out *out);

/* Queues a message; not allowed while direct_out_is_stuck(). The program's memory must not change
 * until direct_out_is_idle(). Returns 0, or -1 without memory. */
int direct_out_put(struct direct_out *out, const struct msg_desc *desc);
/* Says that the memory of the newest message stays unchanged until direct_out_end_loans(), and then
 * until direct_out_is_idle(). An acknowledgement in that time spares the copy of a plain one. */
void direct_out_lend(struct direct_out *out);
void direct_out_end_loans(struct direct_out *out);
/* Copies what is unsent of that memory, which is then free at once. */
void direct_out_copy(struct direct_out *out);
/* The bytes to send next; 0 = none. Valid until the next call. The same write may
 * take |plain| too, unless these are its bytes. */
size_t direct_out_bytes(struct direct_out *out, const uint8_t **bytes);
void direct_out_sent(struct direct_out *out, size_t length);
/* Copies a part of a long unsealed message that has been sent from the program's memory. Returns
 * true if more is left. An acknowledgement spares the rest, so the shell reads in between. */
bool direct_out_copy_some(struct direct_out *out);
/* The bytes of a long message that are not sealed yet. */
size_t direct_out_left(const struct direct_out *out);
/* True if sealed bytes are waiting for the socket. */
bool direct_out_is_stuck(const struct direct_out *out);
/* True if every message is sent or diverted, and only lent ones refer to the program's memory. */
bool direct_out_is_idle(const struct direct_out *out);

/* Frees messages after the peer has acknowledged |count| in all. Returns -1 if that is invalid. */
int direct_out_acked(struct direct_out *out, uint64_t count);
/* Acknowledges |came| messages of the peer: with the next message, or |at_once|. */
void direct_out_ack(struct direct_out *out, uint64_t came, bool at_once);
/* Queues a RECORD_CLOCK, unless the last is recent. */
void direct_out_clock(struct direct_out *out, int64_t wall_ns);
/* Queues a WELCOME, READY or BYE. */
void direct_out_control(struct direct_out *out, enum record_kind kind);

/* Offers |give| the unsent rest of the newest message, if a part of that is sent. If it returns
 * true, the queue keeps only the front, which counts as sent. The rest includes the last
 * |stranded_bytes| that were sent: the other host has no room for them, so they would end with this
 * one. */
typedef bool (*direct_rest_f)(void *context, const struct msg_desc *desc, size_t from);
void direct_out_split(struct direct_out *out, size_t stranded_bytes, direct_rest_f give,
                      void *context);
/* Passes messages to |give|, oldest first: with |all| the unacknowledged ones, else those not fully
 * sent, whose rest is cancelled. Stops at an error of |give| and returns it; the call may be
 * repeated. */
int direct_out_divert(struct direct_out *out, bool all, direct_divert_f give, void *context);

#endif
