/* SPDX-License-Identifier: BSD-3-Clause */
/* Mixes little-endian words; zeros fill the last word. */
#include "os/old_digest.h"

#include "base/hash.h"

enum { WORD_BYTES = 8 };

static uint64_t mix_word(uint64_t state, uint64_t word)
{
    word *= UINT64_C(0xbf58476d1ce4e5b9);
    state = (state ^ (word ^ word >> 31)) * UINT64_C(0x9e3779b97f4a7c15);
    return state ^ state >> 29;
}

static void add_byte(struct old_digest *digest, uint8_t byte)
{
    digest->tail |= (uint64_t)byte << (digest->length % WORD_BYTES * 8);
    if (++digest->length % WORD_BYTES > 0)
        return;
    digest->state = mix_word(digest->state, digest->tail);
    digest->tail = 0;
}

static void add_words(struct old_digest *digest, const uint8_t *bytes, size_t count)
{
    uint64_t state = digest->state, word;
    for (size_t i = 0; i < count; i++) {
        memcpy(&word, bytes + i * WORD_BYTES, WORD_BYTES);
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
        word = __builtin_bswap64(word);
#endif
        state = mix_word(state, word);
    }
    digest->state = state;
    digest->length += count * WORD_BYTES;
}

struct old_digest old_digest_begin(uint64_t seed)
{
    return (struct old_digest){.state = hash_number(HASH_BEGIN, seed)};
}

void old_digest_update(struct old_digest *digest, const void *bytes, size_t length)
{
    const uint8_t *at = bytes;
    for (; length > 0 && digest->length % WORD_BYTES > 0; length--)
        add_byte(digest, *at++);
    add_words(digest, at, length / WORD_BYTES);
    for (size_t i = length - length % WORD_BYTES; i < length; i++)
        add_byte(digest, at[i]);
}

uint64_t old_digest_value(const struct old_digest *digest)
{
    return digest->length % WORD_BYTES > 0 ? mix_word(digest->state, digest->tail) : digest->state;
}
