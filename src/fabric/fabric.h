/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages between tasks on the nodes of one machine, over its own network (docs/datapath.md,
 * "Between nodes").
 *
 * A short message is one datagram, head and body. A longer one is a head that says how it was
 * cut while it was packed; the receiver makes a place for each fragment and says so; then each
 * is sent by itself, from where it lies to where it will lie. A few receives for heads are
 * always posted.
 *
 * Each peer has a limit of sends under way. When it is reached, or the network has no handle left,
 * messages queue here, and who sends is to wait while it receives. A peer that does not receive
 * costs its sender a moment, then messages go another way. As on other direct routes a message is
 * kept until the other side has taken it.
 *
 * A large body that the program wants_zero_copy is not copied: its sender waits until it was taken.
 * That is short, as the receiver has made places for it and stays until they are full.
 */
#ifndef FABRIC_FABRIC_H
#define FABRIC_FABRIC_H

#include "direct/unacked.h"
#include "fabric/endpoint.h"
#include "wire/msg_desc.h"

enum {
    FABRIC_SENDS = 64,   /* under way to one peer, unless it is said otherwise */
    FABRIC_RECEIVES = 16 /* posted for heads, likewise */
};

struct fabric_config {
    struct endpoint *endpoint; /* closed by fabric_destroy() */
    uint32_t tid;      /* own */
    uint64_t tag;      /* at random: who knows it was told */
    unsigned sends_max;
    unsigned receives; /* at least 1 */
    direct_room_f room;
    /* Memory in which the program waits for exactly this long message of the peer's |owner|, or
     * NULL. It is the endpoint's until fabric_took(), or fabric_reclaim(). May be NULL. */
    uint8_t *(*target)(void *owner, const struct msg_desc *desc);
};

struct fabric_stats {
    uint64_t sends;   /* begun: heads, fragments and words */
    uint64_t over;    /* of these, and one */
    uint64_t forced;  /* messages that had to wait for earlier ones: sent synchronously */
    uint64_t refused; /* sends for which the network had no handle */
    uint64_t taken;   /* messages of others */
    uint64_t placed;  /* of these, landed in memory of the program */
    uint64_t events;  /* of the endpoint */
};

enum fabric_kind {
    FABRIC_NOTHING = 0,
    FABRIC_CALL,          /* somebody who was invited tells his name: |tid|, |id|, |tag|, |name| */
    FABRIC_READY,         /* |peer| listens */
    FABRIC_MESSAGE,       /* |desc| of |peer|: valid until fabric_took() */
    FABRIC_BYE,           /* |peer| sends nothing any more, and asks what was taken */
    FABRIC_RETURNED,      /* memory that the program had lent is its own again */
    FABRIC_LOST,          /* |peer| cannot be reached */
    FABRIC_BROKEN = -1,   /* the endpoint is: nobody can be reached */
    FABRIC_NO_MEMORY = -2 /* call again later */
};

struct fabric;
struct fabric_peer;

struct fabric_news {
    enum fabric_kind kind;
    struct fabric_peer *peer;
    struct msg_desc desc;
    uint32_t tid;
    uint64_t id, tag;
    uint64_t number; /* of the message, among those of this route */
    const uint8_t *name;
    size_t name_length;
};

/* NULL without memory: the endpoint is closed then, too. */
struct fabric *fabric_create(const struct fabric_config *config);
/* What was not taken is lost: fabric_give() comes before. */
void fabric_destroy(struct fabric *fabric);
struct fabric_stats fabric_stats(const struct fabric *fabric);

/* The next thing that came or happened. After MESSAGE the same again until fabric_took(). */
enum fabric_kind fabric_next(struct fabric *fabric, struct fabric_news *news);
void fabric_took(struct fabric *fabric);
/* Something is there for fabric_next(), which did not say so yet. */
bool fabric_has_news(struct fabric *fabric);

/* Nothing is left of what the endpoint said when it was asked last. */
bool fabric_is_drained(const struct fabric *fabric);
/* Messages are on their way, or wait for a handle: fabric_next() is to be called again soon,
 * as many networks move nothing by themselves. */
bool fabric_is_moving(const struct fabric *fabric);

/* What a program has lent, here or at the other end, is on its way: who goes away now keeps both
 * waiting. */
bool fabric_is_awaited(const struct fabric *fabric);

/* The program wants its target back: what has landed there whole is copied out. False: the endpoint
 * may still write to it, which ends when the message is whole or the endpoint is closed. */
bool fabric_reclaim(struct fabric *fabric);
/* A message is landing, or has landed and is not taken, in memory of the program. */
bool fabric_has_target(const struct fabric *fabric);

/* |name| and |tag| are the other side's; |id| is of the invitation, which both know. NULL: no
 * memory, or the network does not know the name. */
struct fabric_peer *fabric_open(struct fabric *fabric, uint32_t tid, uint64_t id, uint64_t tag,
                                const uint8_t *name, size_t name_length, void *owner);
void fabric_close(struct fabric_peer *peer);
void *fabric_owner(const struct fabric_peer *peer);

/* Tells a peer who has just been opened how this endpoint is reached. */
void fabric_call(struct fabric_peer *peer);
/* READY or BYE is to be sent. */
void fabric_say(struct fabric_peer *peer, enum fabric_kind kind);
/* What was taken is to be told, if there is something to tell. True: there was. */
bool fabric_tell(struct fabric_peer *peer);
bool fabric_has_untold(const struct fabric_peer *peer);

/* Takes the message: 1; 0 = it is to go another way; -1 without memory. */
int fabric_put(struct fabric_peer *peer, const struct msg_desc *desc);
/* A message waits to be sent, and was not given away; or the program's memory is still read. */
bool fabric_is_unsent(const struct fabric_peer *peer);
/* Returns true if a short message may be stuck in the endpoint. The sender then waits, or gives it
 * away, as if it were unsent. */
bool fabric_is_held(const struct fabric_peer *peer);
/* Something was not taken yet. */
bool fabric_has_unacked(const struct fabric_peer *peer);
/* A long message has begun to come and is not whole. */
bool fabric_is_torn(const struct fabric_peer *peer);
/* Gives messages away, oldest first: with |all| whatever was not taken, else what was not sent. A
 * negative result of |give| ends it and is returned; the same again later. */
int fabric_give(struct fabric_peer *peer, bool all, direct_give_f give, void *context);

#endif
