/* SPDX-License-Identifier: BSD-3-Clause */
/* A session is the pair of keys from one handshake; it seals and opens packets. link_handshake.c
 * chooses the session to use. Packet numbers belong to the link and continue across sessions. */
#ifndef LINK_SESSION_H
#define LINK_SESSION_H

#include "link/noise.h"
#include "link/packet.h"

struct session {
    const struct seal_crypto *crypto;
    enum seal_mode mode;
    struct seal_cipher *send, *receive;
    uint32_t local_index;  /* names the session in packets we receive */
    uint32_t remote_index; /* names it in packets we send */
    bool is_caller;        /* we began the handshake */
    uint64_t created_ns;
    uint64_t sealed_packets, sealed_bytes;
};

/* From a finished handshake; NULL without memory. */
struct session *session_create(const struct noise *noise, enum seal_mode mode, bool is_caller,
                               uint32_t local_index, uint32_t remote_index, uint64_t now_ns);
void session_destroy(struct session *session);
/* Bytes that sealing adds behind the payload. */
size_t session_tag_bytes(const struct session *session);
/* Seals in place: |packet| has room for the header, then |length| bytes of payload, then the tag.
 * Returns the length of the packet, 0 when it failed. */
size_t session_seal(struct session *session, uint64_t number, uint8_t *packet, size_t length);
/* Opens a sealed packet and returns the payload's length, or SIZE_MAX if it is not authentic.
 * |*payload| then points into the packet or into |plain|, which must be as large as the packet. */
size_t session_open(struct session *session, uint64_t number, const uint8_t *packet, size_t length,
                    uint8_t *plain, const uint8_t **payload);
/* True when it is time to rekey: by age, or at half of the cipher's limit. */
bool session_needs_rekey(const struct session *session, uint64_t rekey_after_ns, uint64_t now_ns);
/* True at the cipher's limit: nothing more may be sealed. */
bool session_is_spent(const struct session *session);

#endif
