/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The insides of fabric/fabric.h, for its files only.
 *
 *   fabric.c  the endpoint: what is posted, what is over, who it concerns
 *   out.c     one peer's messages to datagrams
 *   in.c      datagrams to one peer's messages
 */
#ifndef FABRIC_STATE_H
#define FABRIC_STATE_H

#include "base/map.h"
#include "fabric/fabric.h"

enum {
    /* What every datagram for a head begins with: kind, own tid, id; of the other direction,
     * how many messages were taken and how many fragments have had places. */
    WORD_BYTES = 4 + 4 + 8 + 8 + 8,
    /* And of a message: its number of this route, sequence, tag, context, encoding, wait id,
     * length, fragments; their lengths or the body follow. */
    HEAD_BYTES = WORD_BYTES + 8 + 8 + 6 * 4,
    INLINE_BYTES_MAX = 64 * 1024, /* a body that travels with its head, if the endpoint has it so */
    LANDING_BYTES = HEAD_BYTES + INLINE_BYTES_MAX,
    FRAGMENTS_MAX = 15 * 1024 / 4,      /* a head with their lengths goes at once everywhere */
    UNACKED_BYTES_MAX = 256 * 1024 * 1024, /* not taken yet; beyond, messages go another way */
    TELL_MESSAGES = 64, /* taken: the other side is told, so that it can forget them */
    TELL_BYTES = 256 * 1024,
    /* From here on a copy costs more than to wait until the receiver has what the program
     * wants_zero_copy. */
    ZERO_COPY_BYTES_MIN = 256 * 1024
};

/* WORD_CANCEL: the fragments of a message do not come, it takes another way. */
/* Of the count of fragments in a head: the sender waits until they were taken. */
#define IS_ZERO_COPY 0x80000000u

enum word { WORD_CALL = 1, WORD_READY, WORD_CANCEL, WORD_TAKEN, WORD_BYE, WORD_MESSAGE };

/* An operation of the endpoint, and what it is for. */
struct errand {
    struct endpoint_op op; /* first: events name it */
    enum { ERRAND_SEND, ERRAND_LANDING, ERRAND_FRAGMENT } kind;
    struct list link; /* among its like */
};

/* A datagram on its way out. */
struct sending {
    struct errand errand;
    struct fabric_peer *peer; /* NULL: closed meanwhile */
    struct unacked *unacked;        /* what it reads from; NULL: a word */
    size_t length;
    uint8_t bytes[]; /* the head */
};

/* Room for a head. */
struct landing {
    struct errand errand;
    struct buf *buf;
    size_t length; /* came */
};

/* A fragment that has a place. */
struct fragment_in {
    struct errand errand;
    struct coming *coming;
};

/* A long message, from its head to its last fragment. */
struct coming {
    struct list link;  /* of the peer's, or among those left */
    struct list ready; /* whole, and not taken */
    struct fabric *fabric;
    struct fabric_peer *peer; /* NULL: closed meanwhile */
    struct msg_desc desc;
    uint64_t number;          /* of this peer's messages */
    size_t posted, under_way; /* fragments */
    size_t posted_bytes;
    bool is_zero_copy;    /* its sender waits */
    uint8_t *target; /* memory of the program in which they land; NULL: buffers */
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
    size_t fragment;   /* of |next|: what goes next; 0 = the head */
    /* lies in the program's memory: whoever sends it waits for its end */
    struct unacked *zero_copy;
    bool is_fetched;   /* that is under way whole */
    uint64_t begun, taken;
    uint64_t fragments, places; /* sent, and those that may be */
    unsigned under_way;         /* sends of messages */
    uint32_t due;               /* words: a bit for each */
    uint64_t held_at;           /* was stuck when so many sends were over; 0 = never */

    /* in.c */
    struct list coming; /* struct coming, oldest first */
    /* Short datagrams overtake longer ones, so messages have numbers: all up to |had| were
     * taken, and those in |early|. */
    uint64_t had;
    struct map early;
    uint64_t placed; /* fragments */
    uint64_t told;   /* the other side knows that so many were taken */
    size_t untold_bytes;
};

enum { EVENTS_MAX = 16 };

struct fabric {
    struct fabric_config config;
    struct fabric_stats stats;
    struct map peers; /* by tid */
    struct list sendings;
    struct list posted;   /* landings that wait for a head */
    struct list landed;   /* that have one, oldest first */
    struct list unposted; /* for which the endpoint had no handle, or there was no memory */
    struct list left;     /* struct coming of closed peers, whose buffers the endpoint still has */
    struct list ready;    /* struct coming, whole */
    /* What fabric_next() said last, which is looked at until the next call. */
    struct coming *given;       /* a long message, or */
    struct landing *read;       /* a datagram for a head, */
    struct fabric_peer *reader; /* of this peer, NULL: closed meanwhile; */
    bool is_message;            /* with a message */
    uint64_t read_number;       /* of this number */
    size_t read_bytes;          /* and so many bytes */
    struct slice piece;         /* that lies here, if it is not short */
    bool must_tend; /* the endpoint had no handle for something, or there was no memory */
    bool has_lost;              /* a peer, which is to be said */
    bool has_returned;          /* memory that the program had lent, which is to be said */
    bool is_broken;
    struct coming *targeted; /* has a target: one at a time */
    unsigned zero_copy;           /* messages whose senders wait until they are here */
    unsigned fetched;  /* and those of this task that are on their way to who waits for them */
    unsigned expected; /* fragments that have places */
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
void out_say(struct fabric_peer *peer, enum word word);
void out_over(struct sending *sending, bool has_failed);
/* What the other side has taken, and has places for. -1: that cannot be. */
int out_told(struct fabric_peer *peer, uint64_t taken, uint64_t places);
void out_close(struct fabric_peer *peer);

/* ---- in.c ---- */

/* What came: NOTHING = it was dealt with, or concerns nobody. */
enum fabric_kind in_read(struct fabric *fabric, const struct landing *landing,
                         struct fabric_news *news);
/* Posts receives for the fragments of long messages. */
void in_push(struct fabric_peer *peer);
void in_over(struct fragment_in *in, bool has_failed);
void in_took(struct fabric_peer *peer, uint64_t number, size_t length);
void in_drop(struct coming *coming);
static inline bool in_is_whole(const struct coming *coming)
{
    return coming->under_way == 0 && coming->posted == coming->desc.piece_count;
}
/* Out of the memory of the program, in which it has landed whole. 0 or -1 without memory. */
int in_copy_out(struct coming *coming);
void in_close(struct fabric_peer *peer);

/* ---- fabric.c ---- */

/* The other side broke the rules, or cannot be reached. */
void peer_lost(struct fabric_peer *peer);

#endif
