/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages between two processes through their segments (shm/layout.h): an unbounded
 * single-producer, single-consumer queue in each direction.
 *
 * A send publishes one slot, so a message arrives whole or not at all, even if its sender dies. A
 * small body lies in the slot. A larger one is a loan: the reader reads it in the sender's segment
 * and then returns it with a RELEASE slot. A full ring is followed by a larger one, so a send never
 * waits; unread rings and bodies use the sender's memory (docs/decisions/0012).
 *
 * No call blocks, signals or reads a clock. One thread at a time may use a pair, while the peer
 * works on its side concurrently. */
#ifndef SHM_PAIR_H
#define SHM_PAIR_H

#include "base/buf.h"
#include "shm/heap.h"
#include "shm/layout.h"
#include "wire/msg_desc.h"

#include <stdbool.h>
#include <stdint.h>

enum shm_result {
    SHM_GOT_PART = 2, /* only after shm_pair_extend() */
    SHM_OK = 1,
    SHM_NONE = 0,
    SHM_NO_MEMORY = -1, /* nothing changed */
    SHM_BAD = -2        /* the peer violated the protocol; the pair stays unusable */
};

/* The peer needs this to join. It travels through the daemon (TM_ATTACH, TM_PEER). */
struct shm_offer {
    uint64_t ring_offset;
    uint32_t ring_slots;
    uint64_t back_offset;
};

/* The read-only mapping of the peer's segment. The pair calls gone() after it is closed and its
 * last borrowed buffer is dropped. The pair is freed by then. */
struct shm_view {
    const uint8_t *base;
    uint64_t size_bytes;
    void *context;
    void (*gone)(void *context);
};

struct shm_pair;

/* Allocates a ring and a back block in |own|. Returns NULL without memory. */
struct shm_pair *shm_pair_create(struct shm_heap *own);
struct shm_offer shm_pair_offer(const struct shm_pair *pair);
/* Connects to the peer's side. Returns SHM_OK, or SHM_BAD for an invalid offer; gone() is then
 * never called. */
enum shm_result shm_pair_join(struct shm_pair *pair, const struct shm_view *view,
                              const struct shm_offer *offer);

/* Publishes |desc|, even before joining; the caller then calls shm_doorbell_ring(). Pieces in the
 * own segment are lent and hold a reference until they are returned. Other pieces are copied. If
 * much is lent, it first runs shm_pair_collect(). Returns SHM_OK, SHM_BAD, or SHM_NO_MEMORY at the
 * heap's limit or for a multicast list above SHM_BLOCK_BYTES_MAX. */
enum shm_result shm_pair_send(struct shm_pair *pair, const struct msg_desc *desc);
/* True in the common case of shm_pair_send(): plain bytes that fit one free slot. */
bool shm_pair_can_send_short(const struct shm_pair *pair, const struct msg_desc *desc);
/* Publishes such a message, with |time| in place of desc->time. */
void shm_pair_send_short(struct shm_pair *pair, const struct msg_desc *desc, uint64_t time);

/* Gets the next message. desc->bytes and the array desc->pieces are valid until shm_pair_taken(),
 * which must precede the next receive. To keep a piece longer, hold its slice; dropping the last
 * slice returns the loan. Returns SHM_OK, SHM_NONE, SHM_NO_MEMORY (retry later) or SHM_BAD (earlier
 * messages stay valid). */
enum shm_result shm_pair_receive(struct shm_pair *pair, struct msg_desc *desc);
/* Frees the slot of the message last received. */
void shm_pair_taken(struct shm_pair *pair);
/* Has the peer published another slot? Reads one cache line. */
bool shm_pair_has_input(const struct shm_pair *pair);

/* Returns finished loans to the peer and frees rings that it has left. Call it before a sleep. The
 * pair also returns loans by itself, without ringing, after SHM_RELEASES_MAX handles or
 * SHM_RELEASE_BYTES. Returns SHM_OK if it published a slot, SHM_NONE, SHM_NO_MEMORY or SHM_BAD. */
enum { SHM_RELEASE_BYTES = 65536 };
enum shm_result shm_pair_release(struct shm_pair *pair);
/* True if shm_pair_release() has nothing to do until the next message is sent or borrowed. */
bool shm_pair_is_settled(const struct shm_pair *pair);
/* Frees the loans that the peer has returned. Stops at the peer's next unread message. */
void shm_pair_collect(struct shm_pair *pair);
/* The bytes that the peer has not returned, and the slots that it has not read. */
uint64_t shm_pair_lent_bytes(const struct shm_pair *pair);
uint64_t shm_pair_waiting_slots(const struct shm_pair *pair);

/* Frees the own rings and loans after the peer has gone; receive its last messages first. Borrowed
 * buffers stay readable until they are dropped. */
void shm_pair_close(struct shm_pair *pair);

/* ---- parts ----
 *
 * A sender may show the parts of a large message while it still copies the rest into its segment,
 * so that both sides copy at once. A part promises nothing: the whole message follows as usual,
 * unless the sender dies. The bytes are valid only if it follows, with the same |time|. */

/* Publishes |bytes|, which lie in the own segment, with the head of |desc|. As shm_pair_send(). */
enum shm_result shm_pair_send_part(struct shm_pair *pair, const struct msg_desc *desc,
                                   struct slice bytes, size_t offset);
/* Both sides understand SHM_SPAN and SHM_PART. From now on shm_pair_receive() can return
 * SHM_GOT_PART, with the message's head and the part's |bytes| and |length|. It returns the same
 * again until shm_pair_taken(). */
void shm_pair_extend(struct shm_pair *pair);
struct shm_part shm_pair_part(const struct shm_pair *pair);

/* ---- hints for the cache ---- */

/* True if a body of |length| lies in the ring, and not only in the line of the stamp. */
static inline bool shm_takes_more_lines(size_t length)
{
    return length > SHM_INLINE_FIRST_LINE && length <= SHM_SPAN_BYTES_MAX;
}
/* Fetches the further lines of such a body all at once, for the next receive. */
void shm_pair_prefetch_body(const struct shm_pair *pair, size_t length);

/* Most of a send's time goes to taking its memory out of the last reader's cache. A task that waits
 * can claim that memory ahead, if it guesses the |length|. Claims write only to free memory. */
void shm_pair_claim_slots(const struct shm_pair *pair, size_t length);
/* For a loan in blocks that hold |block_bytes|. Stops when the peer publishes a slot. */
void shm_pair_claim_blocks(const struct shm_pair *pair, size_t length, size_t block_bytes);
/* For a sender that has other work before it fills the next slot. */
void shm_pair_claim_next(const struct shm_pair *pair);
/* The address of that slot, for a sender that can claim it by a prefetch. */
const void *shm_pair_next_slot(const struct shm_pair *pair);
/* After a send in a burst: claims a run of slots now and then, so that the messages share the wait
 * for their cache misses. */
void shm_pair_claim_ahead(const struct shm_pair *pair);

#endif
