/* SPDX-License-Identifier: BSD-3-Clause */
/* Overlaps the two copies of a large message (shm/pair.h, "parts").
 *
 * The sender copies the body into its segment part by part and publishes each. A receiver in
 * pvm_precv() copies them on into the program's buffer. So the message takes about the time of one
 * copy, and unlike with process_vm_readv() the sender never waits for the receiver. Any other
 * receiver only pulls into its cache the parts that went to main memory. */
#include "base/bulk_copy.h"
#include "base/check.h"
#include "base/mem.h"
#include "libpvm/pairs_state.h"
#include "libpvm/want.h"
#include "share/copy.h"

#include <string.h>

enum {
    PARTS = 8, /* of a message, within the bounds below */
    PART_BYTES_MIN = 4096,
    PART_BYTES_MAX = 64 * 1024,
    EVICTING_BYTES_MIN = 5 * 1024 * 1024,
    WAKE_BYTES_MIN = 256 * 1024 /* a shorter copy is over before a sleeping peer runs */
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

/* Sizes within a factor of 2 share a choice. */
static struct choice *choice_for(struct choice choices[COPY_SIZES], size_t length)
{
    const size_t index = (size_t)(bit_width(length / PAIRS_PIPELINE_BYTES_MIN | 1) - 1);
    return &choices[MIN_OF(index, COPY_SIZES - 1)];
}

/* Only the sender's time is known. At a tie, the receiver is faster if the body stays in the cache,
 * unless it is so large that it evicts both tasks' buffers. The other way must win by a quarter. */
static void learn(struct choice *choice, size_t length, uint64_t ticks)
{
    const enum copy_way preferred = length < EVICTING_BYTES_MIN ? COPY_CACHED : COPY_STREAMING;
    const uint64_t cost = ticks * PART_BYTES_MIN / length;
    choice_learn(choice, choice->way == preferred ? cost : cost + cost / 4);
}

void pipeline_pack(uint8_t *to, const uint8_t *from, size_t length)
{
    static struct choice choices[COPY_SIZES]; /* the receiver is not known yet */
    if (!pairs.own.heap || !shm_heap_contains(pairs.own.heap, to)) {
        bulk_copy(to, from, length);
        return;
    }
    const size_t unaligned = -(uintptr_t)to % SHM_LINE_BYTES;
    struct choice *choice = choice_for(choices, length);
    const enum copy_way way = choice->way;
    const uint64_t began = share_ticks();
    memcpy(to, from, unaligned);
    copy_body(way, to + unaligned, from + unaligned, length - unaligned);
    learn(choice, length, share_ticks() - began);
}

/* Copies the body of |desc| into the pieces from |piece| on, and publishes the parts. */
static void fill(struct pair *pair, const struct msg_desc *desc, const struct slice *piece)
{
    const size_t pages = MAX_OF(desc->length / PARTS / PART_BYTES_MIN, 1);
    const size_t step = MIN_OF(pages * PART_BYTES_MIN, PART_BYTES_MAX);
    struct choice *choice = choice_for(pair->copies, desc->length);
    const enum copy_way way = choice->way;
    uint64_t ticks = 0;
    for (size_t offset = 0; offset < desc->length; offset += piece++->length) {
        for (size_t done = 0; done < piece->length; done += step) {
            const struct slice part = {.data = piece->data + done,
                                       .length = MIN_OF(step, piece->length - done)};
            const uint64_t began = share_ticks();
            copy_body(way, piece->buf->data + done, desc->bytes + offset + done, part.length);
            ticks += share_ticks() - began;
            const enum shm_result result =
                shm_pair_send_part(pair->shm, desc, part, offset + done, way == COPY_STREAMING);
            if (result == SHM_OK && wakes_for_parts(pair, desc))
                pair_ring(pair);
        }
    }
    learn(choice, desc->length, ticks);
}

NOINLINE void pipeline_reclaim(void)
{
    for (size_t i = 0; i < BORROWERS_KEPT; i++) {
        int *tid = &pairs.borrowers[(pairs.next_borrower + i) % BORROWERS_KEPT];
        struct pair *pair = *tid ? map_get(&pairs.by_tid, (uint32_t)*tid) : NULL;
        if (pair && !pair->is_bad)
            shm_pair_collect(pair->shm);
        if (!pair || shm_pair_lent_bytes(pair->shm) == 0)
            *tid = 0;
    }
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
    size_t capacity = 0, count = 0, left = desc->length;
    shm_pair_collect(pair->shm);
    /* All memory is taken first: a send that fails should not have touched the peer's buffer. */
    while (left > 0 && mem_grow((void **)&pieces, &capacity, count + 1, sizeof(*pieces)) == 0) {
        struct buf *buf = shm_heap_get(pairs.own.heap, shm_heap_block_for(left));
        if (!buf)
            break;
        pieces[count] = (struct slice){
            .buf = buf, .data = buf->data, .length = MIN_OF(buf->capacity, left)};
        left -= pieces[count++].length;
    }
    if (left == 0)
        fill(pair, desc, pieces);
    struct msg_desc whole = *desc;
    whole.bytes = NULL;
    whole.pieces = pieces;
    whole.piece_count = count;
    const enum shm_result result = left ? SHM_NO_MEMORY : shm_pair_send(pair->shm, &whole);
    for (size_t i = 0; i < count; i++)
        slice_drop(&pieces[i]);
    mem_free(pieces);
    return result;
}

/* ---- receiving ---- */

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

static bool copy_to_posted(const struct pair *pair)
{
    const struct shm_part part = shm_pair_part(pair->shm);
    if (!is_posted(pair, part.total_bytes) || (part.offset && !is_filled_to(pair, part.offset)))
        return false;
    uint8_t *memory = routes.posted->memory;
    bulk_copy(memory + part.offset, pair->desc.bytes, pair->desc.length);
    filled.bytes = (struct slice){.data = memory, .length = part.offset + pair->desc.length};
    filled.time = pair->desc.time;
    return true;
}

void pipeline_receive(struct pair *pair)
{
    const bool is_copied = copy_to_posted(pair);
    shm_pair_taken(pair->shm);
    /* A receiver that is behind has no time to spare for its cache. */
    if (is_copied || !shm_pair_part(pair->shm).is_uncached || shm_pair_has_input(pair->shm))
        return;
    const volatile uint8_t *bytes = pair->desc.bytes;
    for (size_t i = 0, length = pair->desc.length; i < length; i += SHM_LINE_BYTES)
        (void)bytes[i];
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
