/* SPDX-License-Identifier: BSD-3-Clause */
/* The private state of a pair, and the calls between its files.
 *
 *   pair.c    creating, joining, closing; small messages
 *   ring.c    the chain of rings
 *   span.c    bodies that take a few slots
 *   lend.c    sending large messages, receiving RELEASE
 *   borrow.c  receiving large messages, sending RELEASE
 *
 * The fields that a small message touches come first, one cache line for each direction. */
#ifndef SHM_PAIR_STATE_H
#define SHM_PAIR_STATE_H

#include "base/check.h"
#include "base/hints.h"
#include "shm/pair.h"
#include "shm/point.h"

#include <string.h>

/* An outgoing ring. The sender writes to the last one; the peer still reads the others. */
struct shm_ring {
    struct shm_ring *next;
    struct buf *buf;
    uint64_t end; /* the position after its MOVE; the ring is freed when the reader gets there */
};

/* An entry in the table of loans. A handle is an index into that table. */
struct shm_loan {
    uint64_t bytes;
    uint32_t count; /* references held; 0 = a free entry */
    uint32_t next_free;
    union {
        struct buf *direct[SHM_PIECES_DIRECT_MAX];
        struct shm_lent_piece *many; /* when there are more */
    } bufs;
};

struct shm_lent_piece {
    struct buf *buf;
    uint64_t reference; /* shm_piece() */
};

/* A message that is read in the peer's segment. |buf| has a reference for each slice, and one more
 * until shm_pair_taken(). */
struct shm_borrow {
    struct buf buf;
    struct shm_pair *pair;
    struct shm_borrow *next; /* in the list |spare| or |done_first| */
    uint64_t bytes;
    uint32_t handle;
};

struct shm_pair {
    /* ---- out ---- */
    struct shm_slot *out_slot; /* of out_next */
    uint64_t out_next;
    uint64_t out_limit;        /* positions below it have room; the slot at it is kept for MOVE */
    struct shm_slot *out_ring;
    uint32_t out_mask;
    uint32_t out_ring_slots;
    const struct shm_back *out_back; /* the peer's */
    uint64_t out_consumed;           /* last value read from |out_back| */

    /* ---- in ---- */
    const struct shm_slot *in_slot; /* of in_next; shm_no_slot if not joined or failed */
    uint64_t in_next;
    struct shm_back *in_back; /* own */
    const struct shm_slot *in_ring;
    uint32_t in_mask;
    int in_idle;                    /* enum shm_result of a receive that finds nothing */
    struct shm_borrow *in_borrow;   /* of the message being received */
    uint64_t in_ring_start;         /* position of the ring's first slot */
    uint8_t in_bytes[SHM_INLINE_BYTES_MAX];

    /* ---- the rest ---- */
    bool is_bad;
    bool is_closed;
    bool is_joined;
    bool is_extended;
    struct shm_part in_part;
    struct slice in_span; /* the copy of the last SHM_SPAN */
    struct shm_heap *heap;
    struct shm_view view;
    void *allocation; /* this struct is aligned inside of it */
    struct buf *back_buf;
    uint64_t first_ring_offset; /* for the offer: the reader begins there */
    struct shm_ring *rings; /* the oldest first */
    struct shm_ring *last_ring;

    struct shm_loan *loans;
    size_t loan_capacity;
    uint32_t loan_count; /* entries in use or in the list of free ones */
    uint32_t loan_free;
    uint32_t loan_active;
    uint64_t lent_bytes;

    uint64_t borrowed;             /* struct shm_borrow still referenced */
    struct shm_borrow *done_first; /* loans to return */
    struct shm_borrow *done_last;
    uint32_t done_count;
    uint64_t done_bytes;
    struct shm_borrow *spare;
    uint32_t spare_count;
    struct slice in_direct[SHM_PIECES_DIRECT_MAX];
    struct slice *in_pieces; /* when there are more */
    size_t in_pieces_capacity;
};

/* Takes a free cache line away from its last reader. It needs a store: AMD's processors ignore
 * PREFETCHW for a line that they hold as shared. The last byte of a line is never a stamp. */
static inline void shm_claim_line(uint8_t *line)
{
    ((volatile uint8_t *)line)[SHM_LINE_BYTES - 1] = 0;
}

/* ---- ring.c ---- */

extern const struct shm_slot shm_no_slot; /* never stamped */
extern const struct shm_back shm_no_back; /* stands in before joining */

/* Creates the first ring. Returns SHM_OK or SHM_NO_MEMORY. */
enum shm_result shm_ring_init(struct shm_pair *pair);
void shm_ring_fini(struct shm_pair *pair);
/* Called at out_limit. Rereads the peer's progress, and moves to a new ring if still full. */
enum shm_result shm_ring_make_room(struct shm_pair *pair);
/* Drops rings that the peer has left. */
void shm_ring_free_old(struct shm_pair *pair);
/* Checks the size, alignment and bounds of a ring in the peer's segment. */
bool shm_ring_is_sane(const struct shm_view *view, uint64_t offset, uint32_t slots);
/* Continues reading in the ring at |offset|. */
void shm_ring_enter(struct shm_pair *pair, uint64_t offset, uint32_t slots);
/* Stops all reading and sending. Returns SHM_BAD. */
enum shm_result shm_pair_fail(struct shm_pair *pair);

/* Publishes the slot that was filled. */
static inline void shm_ring_publish(struct shm_pair *pair, struct shm_slot *slot)
{
    const uint64_t next = pair->out_next;
    SHM_POINT("slot filled");
    atomic_store_explicit(&slot->stamp, shm_stamp(next), memory_order_release);
    SHM_POINT("slot stamped");
    pair->out_next = next + 1;
    pair->out_slot = &pair->out_ring[(next + 1) & pair->out_mask];
}

static inline enum shm_result shm_ring_room(struct shm_pair *pair)
{
    if (LIKELY(pair->out_next != pair->out_limit))
        return SHM_OK;
    return shm_ring_make_room(pair);
}

static inline bool shm_slot_is_published(const struct shm_pair *pair)
{
    SHM_POINT("stamp read");
    return atomic_load_explicit(&pair->in_slot->stamp, memory_order_acquire) ==
           shm_stamp(pair->in_next);
}

/* Reports the slot at in_next as read, and advances. */
static inline void shm_ring_consume(struct shm_pair *pair)
{
    const uint64_t next = pair->in_next + 1;
    SHM_POINT("consumed before");
    atomic_store_explicit(&pair->in_back->consumed, next, memory_order_release);
    SHM_POINT("consumed said");
    pair->in_next = next;
    pair->in_slot = &pair->in_ring[next & pair->in_mask];
}

/* ---- span.c ---- */

/* Publishes |desc| as SHM_SPAN. Returns false if it does not fit, and must be lent. */
bool shm_span_send(struct shm_pair *pair, const struct msg_desc *desc);
/* Fills in the body of the SHM_SPAN at in_next, and moves in_next to its last slot. Returns as
 * shm_pair_receive(). */
enum shm_result shm_span_receive(struct shm_pair *pair, size_t length, struct msg_desc *desc);

/* ---- lend.c ---- */

/* Sends a large message or a multicast as a loan. */
enum shm_result shm_lend(struct shm_pair *pair, const struct msg_desc *desc);
/* Frees returned loans. Returns SHM_OK, or SHM_BAD: the caller then fails the pair. */
enum shm_result shm_lend_back(struct shm_pair *pair, const uint32_t *handles, uint32_t count);
/* Frees all loans. */
void shm_lend_fini(struct shm_pair *pair);
/* Writes the fields that small and large messages have in common. */
void shm_slot_fill_head(struct shm_slot *slot, const struct msg_desc *desc, enum shm_kind kind,
                        size_t count);

/* ---- borrow.c ---- */

/* The piece in the peer's segment; empty if |reference| points outside of it. */
struct slice shm_piece_open(const struct shm_pair *pair, uint64_t reference);
/* Fills the body of |desc| and in_borrow from the copy of a PIECES or LIST slot. Returns SHM_OK,
 * SHM_NO_MEMORY, or SHM_BAD: the caller then fails the pair. */
enum shm_result shm_borrow(struct shm_pair *pair, const struct shm_slot *slot,
                           struct msg_desc *desc);
/* Publishes the pending RELEASE slots. Returns as shm_pair_release(). */
enum shm_result shm_borrow_give_back(struct shm_pair *pair);
/* The last step of closing. Frees the pair, unless borrowed buffers remain. */
void shm_borrow_fini(struct shm_pair *pair);
/* Frees a closed pair. */
void shm_pair_free(struct shm_pair *pair);

#endif
