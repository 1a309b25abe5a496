/* SPDX-License-Identifier: BSD-3-Clause */
/* The layout of shared memory, and which process writes each byte (docs/decisions/0013).
 *
 * Each process owns one segment and is its only writer; peers map it read-only. A segment holds the
 * header, message bodies (shm/heap.h), and for each pair a ring of slots and a back block. The
 * inbox is a separate page that every peer may write. It is only a hint where to look.
 *
 * Values have native byte order, so only processes with the same data signature share memory. The
 * other side may be hostile and may write at any time: a reader copies a value once, then checks
 * and uses the copy. Offsets count from the start of the segment. */
#ifndef SHM_LAYOUT_H
#define SHM_LAYOUT_H

#include "wire/sent.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

enum {
    SHM_MAGIC = 0x53564d50, /* "PMVS" in memory */
    SHM_VERSION = 1,
    SHM_LINE_BYTES = 64,
    SHM_SLOT_BYTES = 128,
    SHM_INLINE_BYTES_MAX = 72,  /* bodies up to here travel in the slot */
    SHM_INLINE_FIRST_LINE = 24, /* up to here only the slot's first cache line moves */
    SHM_SPAN_STEP_BYTES = SHM_SLOT_BYTES - 8, /* of a body, in each further slot of SHM_SPAN */
    SHM_SPAN_BYTES_MAX = SHM_INLINE_BYTES_MAX + 4 * SHM_SPAN_STEP_BYTES,
    SHM_PIECES_DIRECT_MAX = 9,  /* more are listed in a block of the segment */
    SHM_PIECES_MAX = 65536,
    SHM_RELEASES_MAX = 18,      /* handles returned by one slot */
    SHM_RING_SLOTS_FIRST = 8,   /* 1 KiB, so that a quiet pair is cheap */
    SHM_RING_SLOTS_STEP = 4,    /* growth factor from a full ring to the next */
    SHM_RING_TURNS = 32,        /* so is a ring that was used this often, */
    SHM_RING_SLOTS_BUSY = 128,  /* up to this size: each turn costs both sides a cache miss */
    SHM_RING_SLOTS_MAX = 512,
    SHM_INBOX_WORDS = 64,
    SHM_INDEX_MAX = 64 * SHM_INBOX_WORDS, /* processes of one host that share memory */
    SHM_INDEX_DAEMON = 0
};

/* Offset 0 of a segment. */
struct shm_header {
    uint32_t magic;
    uint32_t version;
    uint64_t size_bytes; /* of the segment; fixed, sealed */
    /* The daemon leaves these 0. */
    _Atomic uint32_t processor;  /* on which the owner ran last, plus 1 */
    _Atomic uint32_t is_extended; /* the owner understands SHM_PART and SHM_SPAN */
    _Atomic uint32_t posted_tid; /* the owner sleeps in pvm_precv() for this task: parts wake it */
    _Atomic uint32_t only_unpacks; /* so far: no part could have gone to a buffer of the program */
    uint8_t unused[SHM_LINE_BYTES - 32];
    /* Non-zero while senders must signal the doorbell: the owner sleeps, or the program may sleep
     * on pvm_getfds(). Each sleep has a new number, so a sender signals it only once. Peers read it
     * after every message, so it has its own cache line. */
    _Atomic uint32_t sleeping;
    uint8_t unused2[SHM_LINE_BYTES - 4];
    /* No peer reads these cache lines. */
    struct sent_counters sent;
    /* The time of a multicast that the owner is still putting into rings, or 0. Nobody takes it
     * yet, so one store publishes it to all. Peers read this for every message. */
    _Alignas(SHM_LINE_BYTES) _Atomic uint64_t dealt_time;
};
_Static_assert(sizeof(struct shm_header) <= 4096, "every library reserves one page");

enum shm_kind {
    SHM_BYTES = 1,   /* a message: |count| bytes of payload are the body */
    SHM_PIECES = 2,  /* a message: |count| piece references in the payload */
    SHM_LIST = 3,    /* a message: payload is one piece, which holds |pieces| u64 references */
    SHM_RELEASE = 4, /* |count| handles (u32) of loans that the reader returns */
    SHM_MOVE = 5,    /* names the next ring: payload is u64 offset, u32 slots */
    SHM_PART = 6,    /* a preview of the next message: payload is a piece and a struct shm_part */
    SHM_SPAN = 7     /* as SHM_BYTES; the body goes on in the next slots, after a stamp of 0 */
};

/* The place of a part in its message. */
struct shm_part {
    uint32_t offset;
    uint32_t total_bytes;
};

enum {
    SHM_HAS_EXTRA = 1, /* |wait_id| and |other_tid| are valid; else both count as 0 */
    SHM_IS_MCAST = 2   /* to a daemon: the first piece is the list of FRAME_MCAST */
};

/* One slot of a ring; most messages take one. Positions count from 0 and continue across rings. The
 * slot at position p is published when |stamp| is shm_stamp(p). */
struct shm_slot {
    _Atomic uint32_t stamp;
    uint8_t kind;  /* enum shm_kind */
    uint8_t flags;
    uint16_t count;
    int32_t tag;
    uint32_t context;
    uint64_t sequence; /* per sender and receiver: docs/decisions/0005 */
    uint64_t time;     /* by the clock of the pair; orders messages of different senders */
    uint32_t encoding;
    uint32_t handle; /* PIECES, LIST: names the message when it is released */
    uint8_t payload[SHM_INLINE_BYTES_MAX];
    uint32_t wait_id;
    uint32_t other_tid; /* to a daemon: destination tid; from a daemon: source tid */
    uint32_t pieces;
    uint32_t unused;
};
_Static_assert(sizeof(struct shm_slot) == SHM_SLOT_BYTES, "two cache lines");
_Static_assert(offsetof(struct shm_slot, payload) + SHM_INLINE_FIRST_LINE == SHM_LINE_BYTES,
               "small bodies move with the head");

/* Never 0: fresh rings are filled with zeros. */
static inline uint32_t shm_stamp(uint64_t position)
{
    return (uint32_t)position | UINT32_C(0x80000000);
}

/* A piece of a body: offset and length of bytes in the sender's segment. */
enum { SHM_PIECE_LENGTH_BITS = 24 };
static inline uint64_t shm_piece(uint64_t offset, uint32_t length)
{
    return offset << SHM_PIECE_LENGTH_BITS | length;
}
static inline uint64_t shm_piece_offset(uint64_t piece)
{
    return piece >> SHM_PIECE_LENGTH_BITS;
}
static inline uint32_t shm_piece_length(uint64_t piece)
{
    return (uint32_t)(piece & ((UINT32_C(1) << SHM_PIECE_LENGTH_BITS) - 1));
}

/* The back block: the reader of a ring reports its progress here, in its own segment. */
struct shm_back {
    _Atomic uint64_t consumed; /* slots taken since the pair began, MOVE included */
    uint8_t unused[2 * SHM_LINE_BYTES - 8]; /* processors fetch lines in pairs */
};

/* Bit i of words[w] means that process 64 w + i may have published a slot. Bit w of |summary| means
 * that words[w] may have changed. */
struct shm_inbox {
    _Atomic uint64_t summary;
    _Atomic uint32_t socket; /* the daemon wrote to the socket */
    uint32_t unused;
    /* Times of frames that the daemon has for the owner (libpvm/order.h). */
    _Atomic uint64_t queued_time;   /* the last that takes the socket */
    _Atomic uint64_t promised_time; /* one that will take the socket or the pair */
    uint8_t unused2[SHM_LINE_BYTES - 32];
    _Atomic uint64_t words[SHM_INBOX_WORDS];
};

#endif
