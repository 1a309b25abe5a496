/* SPDX-License-Identifier: BSD-3-Clause */
/* A cache of recent HELLOs and their outcomes. An initiator repeats its HELLO for each address, and
 * again when the ANSWER is late. A daemon that hundreds contact at once would never catch up if it
 * repeated the key exchange for each copy.
 *
 * The key is the HELLO's MAC, which covers the whole packet. Each of the HELLOS_PLACES sets keeps
 * its HELLOS_WAYS newest entries. */
#ifndef LINK_HELLOS_H
#define LINK_HELLOS_H

#include "link/handshake.h"

enum { HELLOS_PLACES = 256, HELLOS_WAYS = 4 };

struct hello_known {
    uint64_t hash;   /* 0 = none */
    uint64_t caller; /* prefix of the initiator's static key */
    uint64_t peer;
    uint64_t instance; /* 0 = the payload was not read, because the key was unknown */
    uint64_t number;
    uint32_t lost_to; /* index of our own handshake that won against it; 0 = none */
};

struct hellos {
    struct hello_known known[HELLOS_PLACES][HELLOS_WAYS]; /* the newest first */
};

/* NULL if the HELLO is new or was evicted. */
struct hello_known *hellos_find(struct hellos *hellos, const uint8_t packet[HELLO_BYTES]);
/* Returns an entry for the caller to fill in, valid until the next call. */
struct hello_known *hellos_add(struct hellos *hellos, const uint8_t packet[HELLO_BYTES]);

#endif
