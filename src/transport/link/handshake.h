/* SPDX-License-Identifier: BSD-3-Clause */
/* Encodes and decodes the two handshake packets: the initiator's HELLO and the responder's ANSWER.
 * link_handshake.c decides when they are sent, and noise.h does the cryptography. Functions that
 * return int give 0, or -1 for an invalid packet or lack of memory.
 *
 * A HELLO ends with a MAC keyed by the responder's public key, as in WireGuard (section 5.4.4 of
 * its paper). A packet from a stranger therefore costs one hash and no key exchange. */
#ifndef LINK_HANDSHAKE_H
#define LINK_HANDSHAKE_H

#include "link/noise.h"
#include "link/packet.h"

enum {
    HANDSHAKE_EPOCHS_MAX = 2,
    HELLO_PAYLOAD_BYTES = 4 * 8 + 1 + 4 + 1 + HANDSHAKE_EPOCHS_MAX * 4,
    HELLO_HEADER_BYTES = 8,
    HELLO_MAC_BYTES = 16,
    HELLO_BYTES = HELLO_HEADER_BYTES + NOISE_FIRST_OVERHEAD + HELLO_PAYLOAD_BYTES + HELLO_MAC_BYTES,
    ANSWER_PAYLOAD_BYTES = 8 + 1 + 4 + 4,
    ANSWER_HEADER_BYTES = 12,
    ANSWER_BYTES = ANSWER_HEADER_BYTES + NOISE_SECOND_OVERHEAD + ANSWER_PAYLOAD_BYTES
};

/* The payload of a HELLO, sealed for the responder. */
struct hello {
    uint32_t index; /* the initiator's, for its session; in the header, and so not sealed */
    uint64_t from; /* the responder's id for the initiator */
    uint64_t to;   /* the initiator's id for the responder */
    uint64_t
        instance;    /* random; changes when the initiator has lost its state of this link */
    uint64_t number; /* rises with every HELLO of the instance: an old one is a replay */
    uint8_t mode;    /* enum seal_mode */
    uint32_t credit; /* the charge that the responder may have in flight */
    uint8_t epoch_count; /* 1 or 2 psks that the initiator accepts, newest first */
    uint32_t epochs[HANDSHAKE_EPOCHS_MAX];
};

struct answer {
    uint64_t instance;
    uint8_t mode;
    uint32_t credit;
    /* The responder's session index. It is sealed because one changed bit would create a session
     * that only one side has. */
    uint32_t index;
};

/* noise_init() with this protocol's prologue. |is_caller| is true for the initiator. */
void handshake_init(struct noise *noise, const struct seal_crypto *crypto, bool is_caller,
                    const uint8_t *static_private, const uint8_t *static_public,
                    const uint8_t *remote_static);

/* Initiator: writes HELLO_BYTES. */
int hello_write(struct noise *noise, const struct hello *hello, uint8_t *packet);
/* Responder, step 1 (cheap): checks the version and the MAC of HELLO_BYTES. */
int hello_check(const struct seal_crypto *crypto, const uint8_t *own_public, const uint8_t *packet);
/* The primitives of the packet's suite; NULL if |crypto| does not offer them. */
const struct seal_crypto *hello_crypto(const struct seal_crypto *crypto, const uint8_t *packet);
/* Step 2 (one X25519): puts the initiator's claimed key into noise->remote_static. */
int hello_read_key(struct noise *noise, const uint8_t *packet);
/* Step 3 (another X25519): authenticates that key and reads the payload. */
int hello_read(struct noise *noise, const uint8_t *packet, struct hello *hello);

/* Responder: writes ANSWER_BYTES. */
int answer_packet_write(struct noise *noise, const uint8_t *psk, uint32_t epoch,
                        uint32_t receiver_index, const struct answer *answer, uint8_t *packet);
/* Initiator: reads the unencrypted fields of an ANSWER. */
int answer_peek(const uint8_t *packet, size_t length, uint32_t *receiver_index, uint32_t *epoch);
int answer_read(struct noise *noise, const uint8_t *psk, const uint8_t *packet,
                struct answer *answer);

#endif
