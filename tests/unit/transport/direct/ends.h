/* SPDX-License-Identifier: BSD-3-Clause */
/* Two ends of a direct route, joined by a wire that the test controls. */
#ifndef TESTS_UNIT_DIRECT_ENDS_H
#define TESTS_UNIT_DIRECT_ENDS_H

#include "base/mem.h"
#include "direct/in.h"
#include "direct/out.h"
#include "sim/toycrypto.h"
#include "tap.h"

#include <stdlib.h>

struct ends {
    const struct seal_crypto *crypto;
    struct direct_secret secret;
    struct direct_out out; /* the caller sends */
    struct direct_in in;   /* the other side reads */
    uint64_t sequence;
};

static inline struct buf *room(size_t wanted)
{
    return buf_create(wanted);
}

static inline void ends_open(struct ends *ends, enum seal_mode mode)
{
    *ends = (struct ends){.crypto = toycrypto_create(7)};
    ends->secret = (struct direct_secret){.crypto = ends->crypto, .mode = mode, .id = 99};
    memset(ends->secret.key, 5, sizeof(ends->secret.key));
    OK(direct_out_init(&ends->out, &ends->secret, DIRECT_CALLER, room) == 0 &&
           direct_in_init(&ends->in, &ends->secret, DIRECT_CALLER, room) == 0,
       "both ends are ready");
}

static inline void ends_close(struct ends *ends)
{
    direct_out_fini(&ends->out);
    direct_in_fini(&ends->in);
    toycrypto_destroy(ends->crypto);
    EQUAL(buf_live_count(), 0, "nothing is left");
}

/* Byte |i| of message |sequence|. */
static inline uint8_t byte_of(uint64_t sequence, size_t i)
{
    return (uint8_t)(sequence * 31 + i * 7 + i / 251);
}

/* A message of so many bytes, in memory of the program's own: not that of the message before, which
 * may not be sent yet. */
static inline int put(struct ends *ends, size_t length)
{
    static uint8_t memory[2][4 * 1024 * 1024];
    const uint64_t sequence = ++ends->sequence;
    uint8_t *bytes = memory[sequence % 2];
    for (size_t i = 0; i < length; i++)
        bytes[i] = byte_of(sequence, i);
    const struct msg_desc desc = {.tag = 4,
                                  .context = 3,
                                  .encoding = 2,
                                  .wait_id = 1,
                                  .sequence = sequence,
                                  .bytes = bytes,
                                  .length = length};
    return direct_out_put(&ends->out, &desc);
}

/* At most |most| bytes go over the wire; how many did. */
static inline size_t carry(struct ends *ends, size_t most)
{
    size_t carried = 0;
    while (carried < most && !ends->in.has_desc) {
        const uint8_t *bytes;
        size_t space;
        const size_t there = direct_out_bytes(&ends->out, &bytes);
        uint8_t *place = direct_in_room(&ends->in, &space);
        size_t length = there < space ? there : space;
        length = length < most - carried ? length : most - carried;
        if (length == 0)
            break;
        memcpy(place, bytes, length);
        direct_in_filled(&ends->in, length);
        direct_out_sent(&ends->out, length);
        carried += length;
        if (length == space)
            break;
    }
    return carried;
}

/* Whether the message descriptor is message |sequence| with |length| bytes. */
static inline int is_message(const struct msg_desc *desc, uint64_t sequence, size_t length)
{
    size_t at = 0;
    int same = desc->sequence == sequence && desc->length == length && desc->tag == 4 &&
               desc->context == 3 && desc->encoding == 2 && desc->wait_id == 1;
    for (size_t i = 0; desc->bytes && i < length; i++)
        same &= desc->bytes[i] == byte_of(sequence, at++);
    for (size_t p = 0; p < desc->piece_count; p++)
        for (size_t i = 0; i < desc->pieces[p].length; i++)
            same &= desc->pieces[p].data[i] == byte_of(sequence, at++);
    return same && at == length;
}

/* The next that is not a word about counts, with at most |step| bytes carried at a time. */
static inline enum direct_in_result next(struct ends *ends, size_t step)
{
    for (;;) {
        const enum direct_in_result result = direct_in_next(&ends->in);
        if (result == DIRECT_IN_ACK)
            continue;
        if (result != DIRECT_IN_NONE || carry(ends, step) == 0)
            return result;
    }
}

#endif
