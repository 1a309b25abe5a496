/* SPDX-License-Identifier: BSD-3-Clause */
/* The three packet types and their common header (docs/dev/protocol-link.md). */
#ifndef LINK_PACKET_H
#define LINK_PACKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PACKET_NUMBER_END ((uint64_t)1 << 62) /* an ACK must be able to name it */
/* The packet number, and so the nonce, of a death notice. It is safe to use in advance: ordinary
 * packets never reach it, and two notices of one session are identical. */
#define PACKET_NUMBER_DEATH_NOTICE (PACKET_NUMBER_END - 1)

enum packet_type { PACKET_HELLO = 1, PACKET_ANSWER = 2, PACKET_SEALED = 3 };

enum {
    PACKET_VERSION = 1,
    PACKET_SEALED_HEADER_BYTES = 1 + 4 + 8, /* type, receiver's session, packet number */
    PACKET_OVERHEAD_BYTES = PACKET_SEALED_HEADER_BYTES + 16
};

#endif
