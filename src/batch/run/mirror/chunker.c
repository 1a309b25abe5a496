/* SPDX-License-Identifier: BSD-3-Clause */
/* Content-defined chunking with a gear hash. No cut is looked for in the first three quarters of a
 * chunk's mean length, so most bytes are only hashed once. */
#include "run/mirror/chunker.h"

#include "base/check.h"
#include "base/str.h"

enum { MEAN_BYTES_MIN = 1024, CHUNKS_MAX = 65536, LONGEST_IN_MEANS = 3 };

static uint64_t gears[UINT8_MAX + 1];

static void make_gears(void)
{
    for (size_t i = 0; i < ARRAY_LEN(gears); i++)
        gears[i] = digest_of_bytes(&(uint8_t){(uint8_t)i}, 1).low;
}

/* The square root of the size balances the signature against the chunks that an edit costs. */
struct chunker chunker_begin(uint64_t size_bytes)
{
    uint64_t mean_bytes = MEAN_BYTES_MIN;
    while (size_bytes / mean_bytes > MIN_OF(mean_bytes, CHUNKS_MAX))
        mean_bytes *= 2;
    if (!gears[0])
        make_gears();
    return (struct chunker){.mean_bytes = mean_bytes, .hasher = hasher_begin()};
}

struct chunk chunker_cut(struct chunker *chunker)
{
    const struct chunk chunk = {hasher_digest(&chunker->hasher).low, chunker->hasher.length};
    *chunker = (struct chunker){.mean_bytes = chunker->mean_bytes, .hasher = hasher_begin()};
    return chunk;
}

bool chunker_next(struct chunker *chunker, struct rd *bytes, struct chunk *chunk)
{
    const uint64_t quarter = chunker->mean_bytes / 4, threshold = UINT64_MAX / quarter;
    const uint64_t shortest = 3 * quarter, longest = LONGEST_IN_MEANS * chunker->mean_bytes;
    const uint64_t length = chunker->hasher.length;
    const size_t end = (size_t)MIN_OF(rd_left(bytes), longest - length);
    size_t count = (size_t)MIN_OF(end, shortest - MIN_OF(length, shortest));
    uint64_t rolling = chunker->rolling;
    bool is_cut = false;
    while (count < end && !is_cut) {
        rolling = (rolling << 1) + gears[bytes->at[count++]];
        is_cut = rolling < threshold;
    }
    chunker->rolling = rolling;
    hasher_add(&chunker->hasher, rd_bytes(bytes, count), count);
    if (!is_cut && chunker->hasher.length < longest)
        return false;
    *chunk = chunker_cut(chunker);
    return true;
}

void signature_add(struct wr *signature, struct chunk chunk)
{
    if (chunk.length == 0)
        return;
    wr_u64(signature, chunk.hash);
    wr_varint(signature, chunk.length);
}

void signature_index(struct rd signature, struct pair_table *ends)
{
    for (uint64_t end = 0; rd_ok(&signature) && rd_left(&signature) > 0;) {
        const uint64_t hash = rd_u64(&signature);
        end += rd_varint(&signature);
        pair_table_add(ends, hash, end);
    }
    pair_table_sort(ends);
}
