/* SPDX-License-Identifier: BSD-3-Clause */
/* xxHash is compiled in, so that no host needs its library. Its state must be aligned more strictly
 * than malloc() does, so each call works on a copy. */
#include "os/digest.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

static_assert(sizeof(XXH3_state_t) <= HASHER_STATE_BYTES);

static struct digest from_xxhash(XXH128_hash_t hash)
{
    return (struct digest){.high = hash.high64 ? hash.high64 : 1, .low = hash.low64};
}

struct digest digest_of_bytes(const void *bytes, size_t length)
{
    return from_xxhash(XXH3_128bits(bytes, length));
}

const char *digest_format(struct digest digest, char text[DIGEST_TEXT_BYTES])
{
    if (digest_is_old(digest))
        snprintf(text, DIGEST_TEXT_BYTES, "%016" PRIx64, digest.low);
    else
        snprintf(text, DIGEST_TEXT_BYTES, "%016" PRIx64 "%016" PRIx64, digest.high, digest.low);
    return text;
}

const char *digest_parse(const char *text, struct digest *digest)
{
    uint64_t high = 0, low = 0;
    for (; isxdigit((unsigned char)*text); text++) {
        const unsigned digit = (*text & 0xf) + (*text >> 6) * 9; /* letters have bit 6 */
        high = high << 4 | low >> 60;
        low = low << 4 | digit;
    }
    *digest = (struct digest){high, low};
    return text;
}

struct hasher hasher_begin(void)
{
    struct hasher hasher = {};
    XXH3_state_t state = {};
    XXH3_128bits_reset(&state);
    memcpy(hasher.state, &state, sizeof(state));
    return hasher;
}

struct hasher hasher_begin_like(struct digest expected, uint64_t size_bytes)
{
    if (!digest_is_old(expected))
        return hasher_begin();
    return (struct hasher){.is_old = true, .old = old_digest_begin(size_bytes)};
}

void hasher_add(struct hasher *hasher, const void *bytes, size_t length)
{
    XXH3_state_t state;
    hasher->length += length;
    if (hasher->is_old) {
        old_digest_update(&hasher->old, bytes, length);
        return;
    }
    memcpy(&state, hasher->state, sizeof(state));
    XXH3_128bits_update(&state, bytes, length);
    memcpy(hasher->state, &state, sizeof(state));
}

struct digest hasher_digest(const struct hasher *hasher)
{
    XXH3_state_t state;
    if (hasher->is_old)
        return (struct digest){.low = old_digest_value(&hasher->old)};
    memcpy(&state, hasher->state, sizeof(state));
    return from_xxhash(XXH3_128bits_digest(&state));
}
