/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages between tasks on compute nodes, over their fabric (docs/dev/datapath.md, "Between
 * nodes"). No call blocks; one thread at a time may call.
 *
 * A short message is one datagram, for which a few receives are always posted. A long one is a
 * rendezvous: its head lists the fragments, the receiver posts a buffer for each and reports that,
 * and only then are they sent. Fragments sent earlier would wait inside the provider, and ofi_rxm
 * 1.17 crashes if their sender dies meanwhile.
 *
 * Sends in flight are limited for each peer, so that a busy peer holds up no other. Beyond the
 * limit messages queue here, and the shell keeps receiving while it waits; if nothing moves, it
 * diverts them. Each message is kept until the peer acknowledges it, because a completed send may
 * still lie in a buffer of the sending process. A large body in the program's memory is a zero-copy
 * send: the sender waits for the acknowledgement, while the receiver polls until its buffers are
 * full.
 *
 * Traffic is not sealed. An endpoint accepts only datagrams with its random tag and a random
 * invitation id, which travel through the daemons. Use PVM_FABRIC=off where others can listen. */
#ifndef FABRIC_FABRIC_H
#define FABRIC_FABRIC_H

#include "direct/unacked.h"
#include "fabric/endpoint.h"
#include "wire/msg_desc.h"

struct fabric_config {
    struct endpoint *endpoint; /* closed by fabric_destroy() */
    uint32_t tid;      /* own */
    uint64_t tag;      /* random; only invited peers know it */
    unsigned sends_max; /* in flight to one peer */
    unsigned receives;  /* buffers posted for heads; at least 1 */
    direct_room_f room;
    /* Optional. Returns the program's buffer for this long message, or NULL. The endpoint owns the
     * buffer until fabric_consume() or fabric_reclaim(). |owner| comes from fabric_open(). */
    uint8_t *(*target)(void *owner, const struct msg_desc *desc);
};

struct fabric_stats {
    uint64_t sends;   /* datagrams posted */
    uint64_t over;    /* completed sends, plus one */
    uint64_t forced;  /* messages that had to wait for earlier ones: sent synchronously */
    uint64_t refused; /* sends for which the network had no handle */
    uint64_t taken;   /* messages received */
    uint64_t placed;  /* of these, straight into the program's buffer */
    uint64_t events;  /* completions */
};

enum fabric_kind {
    FABRIC_NOTHING = 0,
    FABRIC_CALL,          /* an invited task introduces itself: |tid|, |id|, |tag|, |name| */
    FABRIC_READY,         /* |peer| accepts messages */
    FABRIC_MESSAGE,       /* |desc| of |peer|: valid until fabric_consume() */
    FABRIC_BYE,           /* |peer| leaves and wants an acknowledgement */
    FABRIC_RETURNED,      /* a zero-copy send has finished */
    FABRIC_LOST,          /* |peer| cannot be reached */
    FABRIC_BROKEN = -1,   /* the endpoint has failed */
    FABRIC_NO_MEMORY = -2 /* call again later */
};

struct fabric;
struct fabric_peer;

struct fabric_event {
    enum fabric_kind kind;
    struct fabric_peer *peer;
    struct msg_desc desc;
    uint32_t tid;
    uint64_t id, tag;
    uint64_t number; /* of the message, among those of this route */
    const uint8_t *name;
    size_t name_length;
};

/* Copies |config| and takes over the endpoint. Without memory it closes that and returns NULL. */
struct fabric *fabric_create(const struct fabric_config *config);
/* Drops unacknowledged messages, so call fabric_divert() first. */
void fabric_destroy(struct fabric *fabric);
struct fabric_stats fabric_stats(const struct fabric *fabric);

/* Makes progress and returns the next event. FABRIC_MESSAGE repeats until fabric_consume(). */
enum fabric_kind fabric_next(struct fabric *fabric, struct fabric_event *news);
void fabric_consume(struct fabric *fabric);
/* True if fabric_next() has work. May poll the endpoint. */
bool fabric_has_input(struct fabric *fabric);

/* True if all events of the last poll are handled. */
bool fabric_is_drained(const struct fabric *fabric);
/* True while transfers are unfinished. Call fabric_next() again soon, because many providers make
 * no progress by themselves. */
bool fabric_is_moving(const struct fabric *fabric);

/* True while a zero-copy send to or from this task is in flight. Its sender is blocked until both
 * tasks have polled it to completion. */
bool fabric_is_awaited(const struct fabric *fabric);

/* Takes the program's buffer back and copies out a complete message. Returns false while the
 * endpoint may still write there, that is, until the message is complete or the endpoint closed. */
bool fabric_reclaim(struct fabric *fabric);
/* True while the program's buffer holds or awaits an unconsumed message. */
bool fabric_has_target(const struct fabric *fabric);

/* Adds the peer with endpoint |name| and |tag|, for the invitation |id|. Returns NULL without
 * memory or if the name cannot be resolved. */
struct fabric_peer *fabric_open(struct fabric *fabric, uint32_t tid, uint64_t id, uint64_t tag,
                                const uint8_t *name, size_t name_length, void *owner);
void fabric_close(struct fabric_peer *peer);
void *fabric_owner(const struct fabric_peer *peer);

/* Answers an invitation with this endpoint's name. */
void fabric_call(struct fabric_peer *peer);
/* Sends FABRIC_READY or FABRIC_BYE. */
void fabric_control(struct fabric_peer *peer, enum fabric_kind kind);
/* Sends an acknowledgement if one is due, and returns whether it was. */
bool fabric_ack(struct fabric_peer *peer);
bool fabric_owes_ack(const struct fabric_peer *peer);

/* Returns 1 if the message is accepted, 0 if it must take another route, -1 without memory. */
int fabric_put(struct fabric_peer *peer, const struct msg_desc *desc);
/* True while a message waits to be sent or a zero-copy send is unfinished. */
bool fabric_is_unsent(const struct fabric_peer *peer);
/* Returns true if a short message may be stuck in the endpoint. The sender then waits, or gives it
 * away, as if it were unsent. */
bool fabric_is_held(const struct fabric_peer *peer);
bool fabric_has_unacked(const struct fabric_peer *peer);
/* True while a long message from |peer| is incomplete. */
bool fabric_is_torn(const struct fabric_peer *peer);
/* Passes messages to |give|, oldest first: with |all| the unacknowledged ones, else the unsent
 * ones. Stops at an error of |give| and returns it; the call may be repeated. */
int fabric_divert(struct fabric_peer *peer, bool all, direct_divert_f give, void *context);

#endif
