/* SPDX-License-Identifier: BSD-3-Clause */
/* Overlaps the two copies of a large message (shm/pair.h, "parts").
 *
 * The sender copies the body into its segment part by part and publishes each. A receiver in
 * pvm_precv() copies them on into the program's buffer. So the message takes about the time of one
 * copy, and the sender never waits for the receiver. Any other receiver skips the parts. */
#include "libpvm/memory/pipeline.h"

#include "base/bulk_copy.h"
#include "base/check.h"
#include "base/mem.h"
#include "share/cache.h"
#include "share/stream_copy.h"

enum {
    PARTS = 8, /* of a message, within the bounds below */
    PART_BYTES_MIN = 4096,
    PART_BYTES_MAX = 64 * 1024,
    WAKE_BYTES_MIN = 256 * 1024 /* a shorter copy is over before a sleeping peer runs */
};

/* Shares of a core's own cache, and then of the shared one. */
enum {
    CLAIMED_PERCENT = 76, /* such a body leaves the reader's cache by itself */
    UNCACHED_PERCENT = 50 /* it has left the cache before its copy ends */
};

/* ---- sending ---- */

static bool wakes_for_parts(const struct pair *pair, const struct msg_desc *desc)
{
    return desc->length >= WAKE_BYTES_MIN &&
           pair->peer.header->posted_tid == (uint32_t)client_identity(routes.client)->tid;
}

/* The peer may begin to wait at any moment, so a long message has parts even if it sleeps now. */
static bool wants_parts(const struct pair *pair, const struct msg_desc *desc)
{
    const struct shm_header *peer = pair->peer.header;
    if (!desc->bytes || !peer->is_extended)
        return false;
    return desc->length >= WAKE_BYTES_MIN || (!peer->sleeping && !pairs_share_processor(pair->tid));
}

/* Copies the body of |desc| into the pieces from |piece| on, and publishes useful parts. */
static void fill(struct pair *pair, const struct msg_desc *desc, const struct slice *piece)
{
    const bool has_parts = !pair->peer.header->only_unpacks;
    const size_t pages = MAX_OF(desc->length / PARTS / PART_BYTES_MIN, 1);
    const size_t step = has_parts ? MIN_OF(pages * PART_BYTES_MIN, PART_BYTES_MAX) : desc->length;
    for (size_t offset = 0; offset < desc->length; offset += piece++->length) {
        for (size_t done = 0; done < piece->length; done += step) {
            const struct slice part = {.data = piece->data + done,
                                       .length = MIN_OF(step, piece->length - done)};
            bulk_copy(piece->buf->data + done, desc->bytes + offset + done, part.length);
            if (has_parts && shm_pair_send_part(pair->shm, desc, part, offset + done) == SHM_OK &&
                wakes_for_parts(pair, desc))
                pair_ring(pair);
        }
    }
}

void pipeline_plan_claim(const struct msg_desc *desc)
{
    const struct buf *last = desc->bytes ? NULL : desc->pieces[desc->piece_count - 1].buf;
    const bool stays = !cache_is_filled(CACHE_OWN, CLAIMED_PERCENT, desc->length);
    pairs.claim = (struct claim){
        .bytes = stays ? desc->length : 0,
        .block_bytes = last ? last->capacity : shm_heap_block_for(desc->length)};
}

NOINLINE void pipeline_reclaim(void)
{
    if (pairs.claim.is_begun)
        return;
    for (size_t i = 0; i < BORROWERS_KEPT; i++) {
        int *tid = &pairs.borrowers[(pairs.next_borrower + i) % BORROWERS_KEPT];
        struct pair *pair = *tid ? map_get(&pairs.by_tid, (uint32_t)*tid) : NULL;
        if (pair && !pair->is_bad)
            shm_pair_collect(pair->shm);
        if (!pair || shm_pair_lent_bytes(pair->shm) == 0)
            *tid = 0;
    }
}

/* Takes blocks for |length| bytes and appends them to *|pieces|. Returns false without memory. */
static bool add_blocks(struct slice **pieces, size_t *count, size_t length)
{
    for (size_t capacity = 0; length > 0; length -= (*pieces)[(*count)++].length) {
        if (MEM_GROW(pieces, &capacity, *count + 1) < 0)
            return false;
        struct buf *buf = shm_heap_get(pairs.own.heap, shm_heap_block_for(length));
        if (!buf)
            return false;
        (*pieces)[*count] = (struct slice){
            .buf = buf, .data = buf->data, .length = MIN_OF(buf->capacity, length)};
    }
    return true;
}

NOINLINE enum shm_result pipeline_send(struct pair *pair, const struct msg_desc *desc)
{
    if (desc->length >= SHM_RELEASE_BYTES) {
        if (desc->bytes)
            pipeline_reclaim();
        pairs.borrowers[pairs.next_borrower++ % BORROWERS_KEPT] = pair->tid;
    }
    if (!wants_parts(pair, desc))
        return shm_pair_send(pair->shm, desc);
    struct slice *pieces = NULL;
    size_t count = 0;
    if (!pairs.claim.is_begun)
        shm_pair_collect(pair->shm);
    /* All memory is taken first: a send that fails should not have touched the peer's buffer. */
    const bool has_room = add_blocks(&pieces, &count, desc->length);
    if (has_room)
        fill(pair, desc, pieces);
    struct msg_desc whole = *desc;
    whole.bytes = NULL;
    whole.pieces = pieces;
    whole.piece_count = count;
    const enum shm_result result = has_room ? shm_pair_send(pair->shm, &whole) : SHM_NO_MEMORY;
    for (size_t i = 0; i < count; i++)
        slice_drop(&pieces[i]);
    mem_free(pieces);
    return result;
}

/* ---- receiving ---- */

/* Streaming saves fetching each line of the destination. */
void pipeline_unpack(uint8_t *to, const uint8_t *from, size_t length, size_t total_bytes)
{
    const bool is_huge = cache_is_filled(CACHE_SHARED, UNCACHED_PERCENT, total_bytes);
    if (is_huge)
        stream_copy(to, from, length);
    else
        bulk_copy(to, from, length);
}

/* The beginning of the posted buffer that parts of one message have filled. */
static struct {
    struct slice bytes;
    uint64_t time; /* of that message */
} filled;

void pipeline_forget(void)
{
    filled.bytes = (struct slice){0};
}

/* True if the posted receive will take the message in pair->desc, and has room for it. */
static bool is_posted(const struct pair *pair, size_t total_bytes)
{
    const struct want *want = routes.posted;
    return want && want->tid == pair->tid && total_bytes <= want->memory_bytes &&
           client_is_next(routes.client, want->tid, want->tag, &pair->desc);
}

static bool is_filled_to(const struct pair *pair, size_t offset)
{
    return filled.bytes.data == routes.posted->memory && filled.bytes.length == offset &&
           filled.time == pair->desc.time;
}

static void copy_to_posted(const struct pair *pair)
{
    const struct shm_part part = shm_pair_part(pair->shm);
    if (!is_posted(pair, part.total_bytes) || (part.offset && !is_filled_to(pair, part.offset)))
        return;
    uint8_t *memory = routes.posted->memory;
    pipeline_unpack(memory + part.offset, pair->desc.bytes, pair->desc.length, part.total_bytes);
    filled.bytes = (struct slice){.data = memory, .length = part.offset + pair->desc.length};
    filled.time = pair->desc.time;
}

NOINLINE void pipeline_receive(struct pair *pair)
{
    copy_to_posted(pair);
    shm_pair_taken(pair->shm);
}

const struct msg_desc *pipeline_finish(struct pair *pair)
{
    static struct msg_desc whole;
    const struct msg_desc *desc = &pair->desc;
    if (desc->bytes || !is_filled_to(pair, desc->length) || !is_posted(pair, desc->length))
        return desc;
    whole = *desc;
    whole.pieces = &filled.bytes;
    whole.piece_count = 1;
    return &whole;
}
