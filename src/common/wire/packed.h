/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Items as programs pack them with PvmDataDefault (XDR, RFC 4506): an int in four bytes,
 * big-endian; a text as its length with the NUL, then the bytes, padded to a multiple of four.
 * Messages to and from registered services (PLG-1 to PLG-4) are made of nothing else.
 */
#ifndef WIRE_PACKED_H
#define WIRE_PACKED_H

#include "wire/msgs.h"
#include "wire/rw.h"

void pack_int(struct wr *wr, int32_t value);
/* Their number, the bytes, and zeros up to a multiple of four. */
void pack_bytes(struct wr *wr, const void *bytes, size_t length);
void pack_text(struct wr *wr, const char *text);
/* The count, then the texts. */
void pack_texts(struct wr *wr, const struct wire_texts *texts);

/* Returns 0 once the reader is bad. */
int32_t unpack_int(struct rd *rd);
/* Points into the message. Returns "" for an unterminated string, which PVM 3's resource manager
 * sends in unused fields. */
const char *unpack_text(struct rd *rd);
/* The array lies in |arena|; without memory the reader turns bad. */
struct wire_texts unpack_texts(struct rd *rd, struct arena *arena);

#endif
