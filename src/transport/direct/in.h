/* SPDX-License-Identifier: BSD-3-Clause */
/* The receiving half of a direct TCP route: bytes in, messages out. No call blocks.
 *
 * The shell reads from the socket into direct_in_room(), reports the length, and calls
 * direct_in_next() until it returns DIRECT_IN_NONE. A long body is decrypted or read straight
 * into its final buffer. */
#ifndef DIRECT_IN_H
#define DIRECT_IN_H

#include "direct/record.h"
#include "wire/msg_desc.h"

#include <stdbool.h>

enum direct_in_result {
    DIRECT_IN_NONE = 0,      /* more bytes are needed */
    DIRECT_IN_MESSAGE = 1,   /* in |desc|; repeats until direct_in_consume() */
    DIRECT_IN_WELCOME = 5,   /* the listener has accepted the preamble */
    DIRECT_IN_READY = 2,     /* the peer is ready for messages */
    DIRECT_IN_ACK = 3,      /* |told| may have changed */
    DIRECT_IN_BYE = 4,       /* as above; the peer leaves and wants an acknowledgement */
    DIRECT_IN_BAD = -1,      /* forged or invalid: close the connection */
    DIRECT_IN_NO_MEMORY = -2 /* nothing changed: call again later */
};

/* When the bytes of a read reached this host, by its wall clock. */
struct direct_read {
    int64_t latest_ns; /* no byte came later */
    bool is_exact;     /* the kernel has said so of the last byte; else it is the time of reading */
    bool is_drained;   /* the socket had no more */
};

struct direct_in {
    struct record_seal seal;
    uint64_t id;
    direct_room_f room;
    struct msg_desc desc;
    bool has_desc;
    struct slice *body; /* of a long message: pieces of DIRECT_PIECE_BYTES, the last shorter */
    size_t body_count;  /* pieces allocated so far */
    size_t body_filled; /* bytes */
    size_t plain_left;  /* of an unsealed record that has begun; |bytes| is empty meanwhile */
    uint8_t *target;    /* the program's buffer, used instead of |body|; or NULL */
    size_t target_from; /* the first byte of the body that goes there */
    struct slice landed;
    bool is_open;   /* a long message is incomplete */
    bool is_alike;  /* RECORD_CLOCK_ALIKE has come */
    uint64_t taken; /* messages received or cancelled so far */
    uint64_t told;  /* own messages that the peer has acknowledged */

    /* For direct_in_arrival(). The shell sets |read| with each direct_in_filled(). */
    struct direct_read read;
    int64_t sent_ns;     /* of the last RECORD_CLOCK; 0 = the peer sends none */
    int64_t offset_ns;   /* from that clock to an arrival without delay */
    int64_t measured_ns; /* |sent_ns| when the kernel last dated a message; 0 = never */
    int64_t earliest_ns; /* no unread byte came before */

    uint8_t *bytes; /* [start, end) is read and not yet opened */
    size_t start, end, capacity;
    uint8_t *small; /* |bytes|, unless that is a large buffer (direct/spare.h) */
    bool had_long;  /* a long message has come, so each read gets a large one */
};

/* |side| is the sender's. Returns 0, or -1 without memory. */
int direct_in_init(struct direct_in *in, const struct direct_secret *secret, enum direct_side side,
                   direct_room_f room);
void direct_in_fini(struct direct_in *in);

/* Returns space for *length more bytes, or NULL without memory. Not allowed while a message is
 * pending. */
uint8_t *direct_in_room(struct direct_in *in, size_t *length);
/* Also after a read that has found nothing. */
void direct_in_filled(struct direct_in *in, size_t length);
enum direct_in_result direct_in_next(struct direct_in *in);
/* True within a long body, once its first |head_bytes| have come. The shell may then direct the
 * rest into the program's |memory|, which stands for all behind those bytes. It must stay valid
 * until the message is consumed, and is its last piece. */
bool direct_in_can_land(const struct direct_in *in, size_t head_bytes);
void direct_in_set_target(struct direct_in *in, uint8_t *memory, size_t head_bytes);
/* Copies the partial body out of that memory, which must be set. Returns 0, or -1 without memory:
 * the connection must then be closed. */
int direct_in_reclaim(struct direct_in *in);
/* Describes what has come of an incomplete body as a front (wire/halves.h), valid until the next
 * call. Returns as direct_in_reclaim(). A cancelled message is delivered as such a front. */
int direct_in_front(struct direct_in *in, struct msg_desc *front);
/* When the pending message reached this host. The kernel has one time for all bytes that waited in
 * the socket, that of the last. The messages before those are dated by the sender's clock. */
int64_t direct_in_arrival(struct direct_in *in);
/* Consumes the pending message, which invalidates |desc|. */
void direct_in_consume(struct direct_in *in);
/* True in the middle of a record or message. */
bool direct_in_is_torn(const struct direct_in *in);

#endif
