/* SPDX-License-Identifier: BSD-3-Clause */
/* A message in two halves. If a receiver does not read its direct route, the *front* of a long body
 * stays in that connection, and only the *rest* takes the daemons.
 *
 * | half  | sequence       | body                                       |
 * | front | the message's  | the first bytes; they may overlap the rest |
 * | rest  | the next       | the message's head, then its last bytes    |
 *
 * Both are control messages. The receiving route makes the front from the records that it has. The
 * sender sends it only where it would resend a whole message. */
#ifndef WIRE_HALVES_H
#define WIRE_HALVES_H

#include "wire/msg_desc.h"
#include "wire/reserved.h"

enum { ENCODING_FRONT = 0x50000010, ENCODING_REST };
enum { HALF_BYTES_MIN = 4096 };

static inline struct msg_desc half_desc(uint32_t encoding, uint64_t sequence,
                                        const struct slice *pieces, size_t count)
{
    struct msg_desc desc = {.tag = TAG_CONTROL_DIRECT,
                            .context = TID_CONTEXT_CONTROL,
                            .encoding = encoding,
                            .sequence = sequence,
                            .pieces = pieces,
                            .piece_count = count};
    for (size_t i = 0; i < count; i++)
        desc.length += pieces[i].length;
    return desc;
}

#endif
