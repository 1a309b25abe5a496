/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The digest by which PVM decides whether data is equal: the 128 bits of XXH3. It is the same on
 * every platform, and not cryptographic.
 *
 * Stored data of 4.5.0 and earlier has digests of 64 bits. Such an *old* digest has no high half.
 * It equals no new one, so compare content with it by hasher_begin_like().
 */
#ifndef OS_DIGEST_H
#define OS_DIGEST_H

#include "os/old_digest.h"

/* Zeros = unknown. */
struct digest {
    uint64_t high, low;
};

enum { DIGEST_DIGITS = 32, DIGEST_TEXT_BYTES = DIGEST_DIGITS + 1, HASHER_STATE_BYTES = 576 };

/* Takes a digest piece by piece. It may be copied, and needs no freeing. */
struct hasher {
    uint64_t length; /* of all bytes so far */
    bool is_old;
    union {
        struct old_digest old;
        unsigned char state[HASHER_STATE_BYTES];
    };
};

static inline bool digest_is_known(struct digest digest)
{
    return digest.high != 0 || digest.low != 0;
}

static inline bool digest_is_old(struct digest digest)
{
    return digest.high == 0 && digest.low != 0;
}

static inline bool digest_equal(struct digest one, struct digest other)
{
    return one.high == other.high && one.low == other.low;
}

struct digest digest_of_bytes(const void *bytes, size_t length);
/* Writes and returns its hexadecimal digits, of which an old one has 16. */
const char *digest_format(struct digest digest, char text[DIGEST_TEXT_BYTES]);
/* Reads the hexadecimal digits at |text|, and returns their end. */
const char *digest_parse(const char *text, struct digest *digest);

struct hasher hasher_begin(void);
/* For a file of |size_bytes| that is to be compared with |expected|. */
struct hasher hasher_begin_like(struct digest expected, uint64_t size_bytes);
void hasher_add(struct hasher *hasher, const void *bytes, size_t length);
struct digest hasher_digest(const struct hasher *hasher);

#endif
