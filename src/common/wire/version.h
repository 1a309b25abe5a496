/* SPDX-License-Identifier: BSD-3-Clause */
/* The version that a daemon or node agent names at a handshake. Only the protocol decides whether
 * two parts work together; the release is for the message that refuses one. */
#ifndef WIRE_VERSION_H
#define WIRE_VERSION_H

#include "wire/msgs.h"

/* "(protocol 15)". The line of `pvmd --version` ends with it, and the search for a daemon on
 * another host looks for it. */
#define PROTOCOL_WORDS PROTOCOL_WORDS_OF(PROTOCOL_VERSION)
#define PROTOCOL_WORDS_OF(number) PROTOCOL_WORDS_QUOTED(number)
#define PROTOCOL_WORDS_QUOTED(number) "(protocol " #number ")"

enum { VERSION_RELEASE_BYTES = 32, VERSION_WORDS_BYTES = 80 };

struct version {
    uint32_t protocol; /* 0 = unknown */
    char release[VERSION_RELEASE_BYTES];
};

struct version version_own(void);
/* Keeps of |release| only what a version number may contain, since it comes from another host. */
struct version version_make(uint32_t protocol, const char *release);
/* Writes and returns "PVM 5.0.0 (protocol 15)". */
const char *version_words(struct version version, char words[VERSION_WORDS_BYTES]);

/* Our own DM_VERSION, and the version in one that has arrived. */
struct message version_own_message(void);
struct version version_of_message(const struct message *message);

#endif
