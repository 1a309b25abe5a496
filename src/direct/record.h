/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a direct route between tasks of two hosts carries (docs/protocol.md, "Direct routes"): two
 * connections, one for each direction, each a sequence of sealed records.
 *
 * A record is a header of 4 bytes in the clear (kind, length of the payload), the payload sealed,
 * and a tag. The number of the record in its connection is the nonce and is not sent: a record
 * that is repeated, left out, or put elsewhere does not open. All keys come from one secret that
 * travelled sealed between the daemons and is used for one route only.
 */
#ifndef DIRECT_RECORD_H
#define DIRECT_RECORD_H

#include "base/buf.h"
#include "link/seal.h"

#include <stddef.h>
#include <stdint.h>

enum record_kind {
    RECORD_WELCOME = 1, /* this is the right place: id of the invitation */
    RECORD_READY,       /* its sender has both connections, and may be sent messages */
    RECORD_CANCEL,      /* the rest of the last one will not come: it takes another way */
    RECORD_MESSAGE,     /* head of a message, and its body when that is short */
    RECORD_MORE,        /* the next bytes of a long body */
    RECORD_TAKEN,       /* how many messages of the other direction were taken */
    RECORD_BYE,         /* the last one; asks for a TAKEN */
    RECORD_KINDS
};

enum {
    RECORD_HEADER_BYTES = 4,
    /* A seventeenth of a piece. Where the system takes 64 KiB as one packet, headers and all, a
     * record is one. */
    RECORD_PAYLOAD_MAX = 61696,
    RECORD_OVERHEAD = RECORD_HEADER_BYTES + SEAL_TAG_BYTES,
    RECORD_BYTES_MAX = RECORD_PAYLOAD_MAX + RECORD_OVERHEAD,
    /* Far below what AES-GCM allows (RFC 9001 appendix B.1.1); then the next key is made. */
    RECORDS_PER_KEY = 1 << 16,
    PREAMBLE_BYTES = 32,
    DIRECT_PIECE_BYTES = 1024 * 1024 /* all pieces of a body are as long, but the last */
};

/* Who opened the connections, and who listened. Names the direction that it sends in. */
enum direct_side { DIRECT_CALLER, DIRECT_CALLED };

/* What both sides know before they meet. */
struct direct_secret {
    const struct seal_crypto *crypto; /* not used with SEAL_OFF */
    enum seal_mode mode;
    uint64_t id; /* of the invitation that it came with */
    uint8_t key[SEAL_KEY_BYTES];
};

/* Where the bodies of messages lie: a buffer of |wanted| bytes, at most DIRECT_PIECE_BYTES. NULL
 * without memory. */
typedef struct buf *(*direct_room_f)(size_t wanted);

/* One direction: the same at both ends. */
struct record_seal {
    const struct seal_crypto *crypto;
    enum seal_mode mode;
    struct seal_cipher *cipher; /* NULL with SEAL_OFF */
    uint8_t key[SEAL_KEY_BYTES];
    uint64_t number; /* of the next record */
};

/* For what |sender| sends. 0 or -1 without memory. */
int record_seal_init(struct record_seal *seal, const struct direct_secret *secret,
                     enum direct_side sender);
void record_seal_fini(struct record_seal *seal);

/* Of a long body whose first |done| bytes went before: so many are in the next record. */
size_t record_share(size_t length, size_t done);

/* Makes the next record at |record|, which has room for |length| + RECORD_OVERHEAD bytes. |payload|
 * may be where it will lie, at |record| + RECORD_HEADER_BYTES. Returns its length; 0 when sealing
 * failed: then nothing may be sent any more. */
size_t record_write(struct record_seal *seal, enum record_kind kind, const void *payload,
                    size_t length, uint8_t *record);
/* Length of the whole record that begins with |header|, or 0: no record begins so. */
size_t record_length(const struct record_seal *seal, const uint8_t *header, enum record_kind *kind,
                     size_t *payload_length);
/* Opens the next record, all of whose |length| bytes are there, to |payload| (any place of the
 * payload's length, or in the record itself). 0; -1: it is not genuine. */
int record_open(struct record_seal *seal, const uint8_t *record, size_t length, uint8_t *payload);

/* The first bytes of a connection, by which the one who calls proves that it was invited.
 * |direction|: who will send records on it. */
void preamble_write(const struct direct_secret *secret, enum direct_side direction,
                    uint8_t preamble[PREAMBLE_BYTES]);
/* Whose invitation it speaks of, before anything is believed. */
uint64_t preamble_id(const uint8_t preamble[PREAMBLE_BYTES]);
/* 0 and the direction; -1: it does not know the secret. */
int preamble_check(const struct direct_secret *secret, const uint8_t preamble[PREAMBLE_BYTES],
                   enum direct_side *direction);

#endif
