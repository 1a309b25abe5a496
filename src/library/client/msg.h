/* SPDX-License-Identifier: BSD-3-Clause */
/* One message: a header and a body of fragments. Packing writes into the fragments, sending
 * references them, and reading walks across them. pack.c handles encodings, bufs.c ids.
 *
 * A body of up to MSG_SMALL_BYTES lies in the struct itself, and a pool reuses the structs. So a
 * short message costs no allocation at either end. */
#ifndef CLIENT_MSG_H
#define CLIENT_MSG_H

#include "base/bulk_copy.h"
#include "base/buf.h"
#include "base/hints.h"
#include "base/list.h"
#include "wire/frame.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum {
    /* A full fragment and a message head make one full frame. */
    MSG_FRAGMENT_BYTES_MAX = FRAME_BODY_BYTES_MAX - MESSAGE_HEAD_BYTES,
    MSG_FRAGMENT_BYTES_FIRST = 4096,
    MSG_ROUTED_BYTES_MAX = 1024 * 1024, /* the largest fragment from msg_pool.room */
    MSG_SMALL_BYTES = 128,
    MSG_BODY_BYTES_MAX = INT32_MAX
};

enum fragment_kind {
    FRAGMENT_SHARED,   /* a read-only slice of another buffer */
    FRAGMENT_OWN,      /* packed here; may grow while it has a single reference */
    FRAGMENT_SMALL,    /* in msg->small, and the only fragment; .buf NULL */
    FRAGMENT_IN_PLACE, /* memory of the program (PvmDataInPlace); .buf NULL */
};

struct fragment {
    struct slice slice;
    enum fragment_kind kind;
};

struct msg;

struct msg_pool {
    struct msg *free; /* by |next_free| */
    size_t free_count;
    /* A buffer of about |wanted| bytes for a fragment, or NULL (then buf_create()); may be NULL. */
    struct buf *(*room)(void *context, size_t wanted);
    /* See client_routes; it may be NULL. */
    void (*copy_out)(uint8_t *to, const uint8_t *from, size_t length, size_t total_bytes);
    void *context;
};

struct msg {
    struct list link;    /* queue of delivered messages, or a peer's pending ones */
    int mid;             /* 0 = has no id yet */
    bool is_queued;      /* delivered, waits to be received */
    bool is_reading;     /* pvm_setrbuf() need not rewind */
    bool is_complete;    /* all fragments are here */
    bool is_torn;        /* malformed: uses up its sequence number and is dropped */
    bool is_aborted;     /* its sender ended before it was complete */
    uint64_t sequence;   /* of (source, this task) */
    uint64_t time;       /* of its sending on this host, or its arrival there; 0 = none */
    uint64_t own_time;   /* before it was put behind the earlier messages of its sender */
    uint64_t arrival;    /* its number while it is queued: client/queue.h */
    uint32_t queue_slot; /* for client/queue_index.c */
    uint32_t length_due; /* the length announced in the first frame */
    uint32_t encoding;   /* as in struct pvmminfo */
    int tag;
    int context;
    int wait_id;
    int crc;
    int source;
    int destination;
    struct fragment *fragments;
    size_t fragment_count;
    size_t fragment_capacity;
    struct fragment first; /* |fragments| points here until there are two */
    size_t length;         /* of the body */
    size_t read_fragment;  /* reading goes on at fragments[read_fragment] */
    size_t read_offset;    /* in that fragment */
    size_t read_total;     /* bytes of the body read */
    struct msg_pool *pool; /* or NULL */
    struct msg *next_free;
    struct shared_cause *cause; /* or NULL: client/chain.h */
    uint64_t reported; /* of a hold: no report that may have overtaken its message is older */
    uint8_t small[MSG_SMALL_BYTES];
};

/* NULL without memory; |pool| may be NULL. */
struct msg *msg_create(struct msg_pool *pool, uint32_t encoding);
/* Frees the cached structs. */
void msg_pool_clear(struct msg_pool *pool);
/* Unlinks and frees |msg|, which may be NULL. */
void msg_destroy(struct msg *msg);
/* Drops the body. */
void msg_clear(struct msg *msg);

/* Returns space at the end of the body, or NULL without memory. *room gets its size, from 1 to
 * |wanted|. |wanted| also sizes a new fragment. */
uint8_t *msg_room(struct msg *msg, size_t wanted, size_t *room);
/* As msg_room() for exactly |length| bytes when they fit a small body; else NULL. */
static inline uint8_t *msg_room_short(struct msg *msg, size_t length)
{
    if (msg->length + length > MSG_SMALL_BYTES || msg->fragments != &msg->first)
        return NULL;
    if (msg->fragment_count == 0) {
        msg->first = (struct fragment){.kind = FRAGMENT_SMALL, .slice = {.data = msg->small}};
        msg->fragment_count = 1;
    }
    return msg->first.kind == FRAGMENT_SMALL ? msg->small + msg->length : NULL;
}
/* Adds |length| bytes that the caller has written to that space. */
static inline void msg_commit(struct msg *msg, size_t length)
{
    msg->fragments[msg->fragment_count - 1].slice.length += length;
    msg->length += length;
}
/* True when |length| more bytes would make the body too long. */
static inline bool msg_is_full(const struct msg *msg, size_t length)
{
    return length > MSG_BODY_BYTES_MAX - msg->length;
}
/* Appends a copy. Returns 0, or -1 without memory: the caller then rolls back. */
int msg_append(struct msg *msg, const void *bytes, size_t length);
/* Appends a reference to |slice|; one without a buffer is in-place data. Returns 0, or -1 without
 * memory and without a change. */
int msg_append_slice(struct msg *msg, struct slice slice);
/* Makes room for |count| more slices behind a body that is not small. Returns 0 or -1. */
int msg_reserve(struct msg *msg, size_t count);
/* Appends the body of |from| by reference. Copies pieces of up to |copied_bytes|, and in-place data
 * unless |share_in_place|. Returns as msg_append(). */
int msg_append_body(struct msg *msg, const struct msg *from, size_t copied_bytes,
                    bool share_in_place);

/* As memcpy(), without a call for one or two numbers. */
static inline void msg_copy(void *to, const void *from, size_t length)
{
    if (length == 8)
        memcpy(to, from, 8);
    else if (length == 4)
        memcpy(to, from, 4);
    else if (length > 0) /* an empty buffer may be null */
        bulk_copy(to, from, length);
}

struct msg_mark {
    size_t fragment_count;
    size_t last_length;
    size_t length;
};
struct msg_mark msg_mark(const struct msg *msg);
/* Truncates the body to |mark|. */
void msg_rollback(struct msg *msg, struct msg_mark mark);

static inline void msg_rewind(struct msg *msg)
{
    msg->read_fragment = msg->read_offset = msg->read_total = 0;
}
/* A place of reading, to go back to. */
struct msg_place {
    size_t fragment, offset, total;
};
static inline struct msg_place msg_place(const struct msg *msg)
{
    return (struct msg_place){msg->read_fragment, msg->read_offset, msg->read_total};
}
static inline void msg_seek(struct msg *msg, struct msg_place place)
{
    msg->read_fragment = place.fragment;
    msg->read_offset = place.offset;
    msg->read_total = place.total;
}
static inline size_t msg_left(const struct msg *msg)
{
    return msg->length - msg->read_total;
}
/* The next unread bytes that lie in one piece; *length 0 at the end. */
const uint8_t *msg_peek(struct msg *msg, size_t *length);
/* Consumes |length| of the bytes from msg_peek(). */
static inline void msg_skip(struct msg *msg, size_t length)
{
    msg->read_offset += length;
    msg->read_total += length;
}
/* Copies out and consumes |length| bytes, which must not exceed msg_left(). */
void msg_read(struct msg *msg, void *bytes, size_t length);
/* Copies one piece of a read of |total_bytes| to the program's memory. |pool| may be NULL. */
static inline void msg_copy_out(const struct msg_pool *pool, uint8_t *to, const uint8_t *from,
                                size_t length, size_t total_bytes)
{
    if (UNLIKELY(total_bytes >= BULK_STRIDE_BYTES) && pool && pool->copy_out)
        pool->copy_out(to, from, length, total_bytes);
    else
        bulk_copy(to, from, length);
}

#endif
