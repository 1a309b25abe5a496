/* SPDX-License-Identifier: BSD-3-Clause */
/* The private state of fabric/fabric.h.
 *
 *   fabric.c  posted receives and completions
 *   out.c     a peer's messages to datagrams
 *   in.c      datagrams to a peer's messages */
#ifndef FABRIC_STATE_H
#define FABRIC_STATE_H

#include "base/map.h"
#include "fabric/fabric.h"

enum {
    /* Every head and control datagram begins with its kind, the sender's tid, the invitation id,
     * and the totals of messages received and fragment buffers posted. */
    WORD_BYTES = 4 + 4 + 8 + 8 + 8,
    /* A head adds the message number, sequence, tag, context, encoding, wait id, length and
     * fragment count. The fragment lengths or the body follow. */
    HEAD_BYTES = WORD_BYTES + 8 + 8 + 6 * 4,
    INLINE_BYTES_MAX = 64 * 1024, /* largest body in a head, if the eager limit allows */
    RECV_BUF_BYTES = HEAD_BYTES + INLINE_BYTES_MAX,
    FRAGMENTS_MAX = 15 * 1024 / 4,      /* so that a head is below every eager limit */
    UNACKED_BYTES_MAX = 256 * 1024 * 1024, /* beyond this, messages take another route */
    ACK_MESSAGES = 64, /* acknowledge after this many messages or bytes */
    ACK_BYTES = 256 * 1024,
    /* From this size on, a copy costs more than waiting for the receiver. */
    ZERO_COPY_BYTES_MIN = 256 * 1024
};

/* A flag in the fragment count of a head. */
#define IS_ZERO_COPY 0x80000000u

enum word { WORD_CALL = 1, WORD_READY, WORD_CANCEL, WORD_TAKEN, WORD_BYE, WORD_MESSAGE };

/* A posted operation and its purpose. */
struct operation {
    struct endpoint_op op; /* completion events point here */
    enum { OP_SEND, OP_RECV_BUF, OP_FRAGMENT } kind;
    struct list link; /* in one of the lists of struct fabric */
};

/* A datagram on its way out. */
struct sending {
    struct operation operation;
    struct fabric_peer *peer; /* NULL: closed meanwhile */
    struct unacked *unacked;        /* the message that it reads; NULL for a control datagram */
    size_t length;
    uint8_t bytes[]; /* the head */
};

/* A receive buffer for heads and control datagrams. */
struct recv_buf {
    struct operation operation;
    struct buf *buf;
    size_t length; /* bytes received */
};

/* A posted receive for a fragment. */
struct fragment_in {
    struct operation operation;
    struct incoming *incoming;
};

/* A long message, from its head to its last fragment. */
struct incoming {
    struct list link;  /* in the peer's list, or in fabric->left */
    struct list ready; /* in fabric->ready once complete */
    struct fabric *fabric;
    struct fabric_peer *peer; /* NULL: closed meanwhile */
    struct msg_desc desc;
    uint64_t number;          /* of this peer's messages */
    size_t posted, under_way; /* fragments */
    size_t posted_bytes;
    bool is_zero_copy;    /* its sender waits */
    uint8_t *target; /* the program's buffer, or NULL */
    struct fragment_in *ins;
    struct slice pieces[]; /* those that are posted have a buffer */
};

struct fabric_peer {
    struct fabric *fabric;
    void *owner;
    uint32_t tid;
    uint64_t id;
    uint64_t address, tag; /* of its endpoint, for heads */
    bool is_lost, was_told_lost;

    /* out.c */
    struct list unacked;
    size_t unacked_bytes;
    struct unacked *next; /* the first that is not sent whole */
    size_t fragment;   /* the next datagram of |next|; 0 = the head */
    /* The message in the program's memory whose sender is blocked, or NULL. */
    struct unacked *zero_copy;
    bool is_fetched;   /* all its fragments are posted */
    uint64_t begun, taken;
    uint64_t fragments, places; /* totals: fragments sent, and buffers that the peer has posted */
    unsigned under_way;         /* sends of messages */
    uint32_t due;               /* control datagrams to send: a bit for each kind */
    /* stats.over at the last diversion; refuse messages until it changes */
    uint64_t held_at;

    /* in.c */
    struct list incoming; /* struct incoming, oldest first */
    /* A short datagram can complete before an earlier long one, so messages are numbered. All up to
     * |had| are received, and also those in |early|. Only |had| is acknowledged. */
    uint64_t had;
    struct map early;
    uint64_t placed; /* total of fragment buffers posted */
    uint64_t told;   /* the last acknowledgement sent */
    size_t ack_due_bytes;
};

enum { EVENTS_MAX = 16 };

struct fabric {
    struct fabric_config config;
    struct fabric_stats stats;
    struct map peers; /* by tid */
    struct list sendings;
    struct list posted;   /* receive buffers: posted */
    struct list landed;   /* filled, oldest first */
    struct list unposted; /* waiting for a handle or memory */
    struct list left; /* struct incoming of closed peers, whose buffers the endpoint still has */
    struct list ready;    /* struct incoming, whole */
    /* The source of the last result of fabric_next(), valid until the next call. */
    struct incoming *given;       /* a long message, or NULL */
    struct recv_buf *read;       /* else a single datagram */
    struct fabric_peer *reader; /* its sender; NULL if closed meanwhile */
    bool is_message;            /* the datagram holds a message */
    uint64_t read_number;
    size_t read_bytes;
    struct slice piece;         /* its body, unless that is short */
    bool must_retry; /* an operation lacked a handle or memory */
    bool has_lost;              /* FABRIC_LOST is due */
    bool has_returned;          /* FABRIC_RETURNED is due */
    bool is_broken;
    struct incoming *targeted; /* the one message that uses the program's buffer */
    unsigned zero_copy;           /* incoming zero-copy sends */
    unsigned fetched;  /* outgoing zero-copy sends in flight */
    unsigned expected; /* posted fragment receives */
    struct endpoint_event events[EVENTS_MAX];
    int event_count, event_next;
};

static inline uint64_t fragments_tag(const struct fabric *fabric, const struct fabric_peer *peer)
{
    return (peer->id | 1) & fabric->config.endpoint->tag_mask;
}
static inline uint64_t heads_tag(const struct fabric *fabric, uint64_t tag)
{
    return tag & fabric->config.endpoint->tag_mask & ~UINT64_C(1);
}

/* ---- out.c ---- */

void out_push(struct fabric_peer *peer);
void out_control(struct fabric_peer *peer, enum word word);
void out_complete(struct sending *sending, bool has_failed);
/* Applies the peer's totals of messages received and buffers posted. Returns -1 if invalid. */
int out_acked(struct fabric_peer *peer, uint64_t taken, uint64_t places);
void out_close(struct fabric_peer *peer);

/* ---- in.c ---- */

/* Parses a datagram. Returns FABRIC_NOTHING if the shell need not know of it. */
enum fabric_kind in_read(struct fabric *fabric, const struct recv_buf *recv_buf,
                         struct fabric_event *news);
/* Posts receives for the fragments of long messages. */
void in_push(struct fabric_peer *peer);
void in_complete(struct fragment_in *in, bool has_failed);
void in_consumed(struct fabric_peer *peer, uint64_t number, size_t length);
void in_drop(struct incoming *incoming);
static inline bool in_is_whole(const struct incoming *incoming)
{
    return incoming->under_way == 0 && incoming->posted == incoming->desc.piece_count;
}
/* Copies a complete message out of the program's buffer. Returns 0, or -1 without memory. */
int in_copy_out(struct incoming *incoming);
void in_close(struct fabric_peer *peer);

/* ---- fabric.c ---- */

/* Marks a peer that is unreachable or has violated the protocol. */
void peer_lost(struct fabric_peer *peer);

#endif
