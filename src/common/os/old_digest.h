/* SPDX-License-Identifier: BSD-3-Clause */
/* The 64-bit digest of a file's content, as journals and baselines of 4.5.0 and earlier have it.
 * It only serves to read these: see os/digest.h. */
#ifndef OS_OLD_DIGEST_H
#define OS_OLD_DIGEST_H

#include <stddef.h>
#include <stdint.h>

struct old_digest {
    uint64_t state;
    uint64_t length; /* of all bytes so far */
    uint64_t tail;   /* those of them that fill no word yet */
};

/* The |seed| of a file is its size. */
struct old_digest old_digest_begin(uint64_t seed);
void old_digest_update(struct old_digest *digest, const void *bytes, size_t length);
uint64_t old_digest_value(const struct old_digest *digest);

#endif
