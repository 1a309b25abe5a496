/* SPDX-License-Identifier: BSD-3-Clause */
/* The bytes on a carrier (docs/dev/protocol-link.md). Each direction begins with a line and goes on
 * with records. A login may print other lines before the reply.
 *
 *   pvm-carry CALLED CALLER   the greeting of the side that logged in, with both public keys
 *   pvm-carrying              the reply of the daemon
 *
 * A record is two bytes, 0x8000 plus a length, and a datagram of that length. Zero bytes between
 * records are skipped. So the watchdog can follow a daemon that died within a record: it writes
 * RECORD_BYTES_MAX zeros, which complete that record, and then its own. */
#ifndef CARRY_RECORD_H
#define CARRY_RECORD_H

#include "link/contact.h"

#define CARRY_REPLY "pvm-carrying"
/* `pvmd -carry` prints one of these instead of the reply. */
#define CARRY_NO_DAEMON "pvm-no-daemon"
#define CARRY_NO_GREETING "pvm-no-greeting"

enum {
    CARRY_VERSION = 1, /* in the answer line of a new daemon */
    CARRY_GREETING_BYTES = sizeof("pvm-carry  \n") - 1 + 4 * (size_t)SEAL_KEY_BYTES,
    RECORD_HEADER_BYTES = 2,
    RECORD_BYTES_MAX = RECORD_HEADER_BYTES + MESH_CARRIED_BYTES_MAX
};

struct greeting {
    uint8_t called[SEAL_KEY_BYTES];
    uint8_t caller[SEAL_KEY_BYTES];
};

/* |line| has CARRY_GREETING_BYTES, with the newline and without a NUL. */
void greeting_write(char *line, const struct greeting *greeting);
/* Returns 0, or -1 if |line| is no greeting. */
int greeting_read(const char *line, struct greeting *greeting);

/* For a datagram of 1 to MESH_CARRIED_BYTES_MAX bytes. */
void record_header_write(uint8_t header[RECORD_HEADER_BYTES], size_t length);

enum record_result { RECORD_WHOLE, RECORD_PARTIAL, RECORD_INVALID };

/* Reads a record from the bytes between *|at| and |end|. For a whole one it sets |datagram| and
 * |length|, and advances *|at|. A partial one leaves fewer than RECORD_BYTES_MAX bytes. */
enum record_result record_read(const uint8_t **at, const uint8_t *end, const uint8_t **datagram,
                               size_t *length);

#endif
