/* SPDX-License-Identifier: BSD-3-Clause */
/* The wire format of a direct TCP route (docs/dev/protocol.md, "Direct routes"): one connection for
 * each direction (docs/decisions/0033), each a sequence of sealed records.
 *
 * A record has a clear header of 4 bytes (kind, payload length), the sealed payload and a tag. Its
 * number in the connection is the implicit nonce, so a replayed, missing or reordered record fails
 * to open. All keys derive from one secret per route, which travels sealed between the daemons. */
#ifndef DIRECT_RECORD_H
#define DIRECT_RECORD_H

#include "base/buf.h"
#include "link/seal.h"

#include <stddef.h>
#include <stdint.h>

/* In a RECORD_CLOCK: the caller has the data format that the invitation names. */
#define RECORD_CLOCK_ALIKE (UINT64_C(1) << 63)

enum record_kind {
    RECORD_WELCOME = 1, /* accepts the preamble; holds the invitation's id */
    RECORD_READY,       /* the sender has both connections and accepts messages */
    RECORD_CANCEL,      /* the rest of the last message takes another route */
    RECORD_MESSAGE,     /* head of a message, and its body when that is short */
    RECORD_MORE,        /* the next bytes of a long body */
    RECORD_TAKEN,       /* acknowledges a total number of messages */
    RECORD_BYE,         /* the last one; asks for a TAKEN */
    RECORD_CLOCK,       /* the sender's wall clock, for the messages that follow */
    RECORD_KINDS
};

enum {
    RECORD_HEADER_BYTES = 4,
    /* A seventeenth of a piece, so that a record and its TCP headers fit a 64 KiB packet. */
    RECORD_PAYLOAD_MAX = 61696,
    RECORD_OVERHEAD = RECORD_HEADER_BYTES + SEAL_TAG_BYTES,
    RECORD_BYTES_MAX = RECORD_PAYLOAD_MAX + RECORD_OVERHEAD,
    /* Far below what AES-GCM allows (RFC 9001 appendix B.1.1); then the next key is made. */
    RECORDS_PER_KEY = 1 << 16,
    PREAMBLE_BYTES = 32,
    DIRECT_CLOCK_STEP_NS = 100 * 1000, /* a message so soon after a RECORD_CLOCK needs none */
    DIRECT_PIECE_BYTES = 1024 * 1024 /* the size of each piece of a body but the last */
};

/* The task that connected, or the one that listened. A direction is named after its sender. */
enum direct_side { DIRECT_CALLER, DIRECT_CALLED };

/* Both tasks know this from the invitation. */
struct direct_secret {
    const struct seal_crypto *crypto; /* not used with SEAL_OFF */
    enum seal_mode mode;
    uint64_t id; /* of the invitation that it came with */
    uint8_t key[SEAL_KEY_BYTES];
};

/* Allocates |wanted| bytes, at most DIRECT_PIECE_BYTES, for a body. Returns NULL without memory. */
typedef struct buf *(*direct_room_f)(size_t wanted);

/* The cipher state of one direction. */
struct record_seal {
    const struct seal_crypto *crypto;
    enum seal_mode mode;
    struct seal_cipher *cipher; /* NULL with SEAL_OFF */
    uint8_t key[SEAL_KEY_BYTES];
    uint64_t number; /* of the next record */
};

/* Returns 0, or -1 without memory. */
int record_seal_init(struct record_seal *seal, const struct direct_secret *secret,
                     enum direct_side sender);
void record_seal_fini(struct record_seal *seal);

/* The payload size of the next record, after |done| bytes of a body of |length|. */
size_t record_payload_bytes(size_t length, size_t done);

/* Seals the next record into |record|, which holds |length| + RECORD_OVERHEAD bytes. |payload| may
 * be at |record| + RECORD_HEADER_BYTES. Returns the record's length, or 0 on failure, after which
 * nothing more may be sent. */
size_t record_write(struct record_seal *seal, enum record_kind kind, const void *payload,
                    size_t length, uint8_t *record);
/* Returns the length of the record that begins with |header|, or 0 if the header is invalid. */
size_t record_length(const struct record_seal *seal, const uint8_t *header, enum record_kind *kind,
                     size_t *payload_length);
/* Opens the next complete record into |payload|, which may be in place. Returns 0, or -1 if
 * authentication fails. */
int record_open(struct record_seal *seal, const uint8_t *record, size_t length, uint8_t *payload);
/* Opens in place a record that this side has sealed. |before| is a copy of its state at that time,
 * without the cipher. Returns 0 and advances it, or -1 without memory. */
int record_reopen(struct record_seal *before, uint8_t *record, size_t payload_length);

/* Writes the caller's proof that it was invited. |direction| is the side that will send on this
 * connection. */
void preamble_write(const struct direct_secret *secret, enum direct_side direction,
                    uint8_t preamble[PREAMBLE_BYTES]);
/* The invitation id that the preamble claims; not authenticated yet. */
uint64_t preamble_id(const uint8_t preamble[PREAMBLE_BYTES]);
/* Returns 0 and *direction, or -1 if the proof is wrong. */
int preamble_check(const struct direct_secret *secret, const uint8_t preamble[PREAMBLE_BYTES],
                   enum direct_side *direction);

#endif
