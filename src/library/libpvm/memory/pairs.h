/* SPDX-License-Identifier: BSD-3-Clause */
/* The shared-memory route (docs/dev/datapath.md): one pair for each local task with which this task
 * exchanges many messages, and one for the daemon. This is their table. Each file of the room
 * uses only those above it:
 *
 *   fd_broker.c    passing descriptors on a remote compute node
 *   pairs.c        the table of pairs
 *   pipeline.c     large messages in parts
 *   pairs_out.c    sending
 *   pairs_in.c     receiving, sleeping, returning loans
 *   attach.c       setting pairs up: TM_ATTACH, TM_PEER, TM_GONE
 *   barrier.c      barriers
 *   shm_route.c    the row in the table of routes
 *
 * Callers hold the library lock. Any wait for another task is short and bounded. */
#ifndef LIBPVM_PAIRS_H
#define LIBPVM_PAIRS_H

#include "base/hints.h"
#include "base/list.h"
#include "base/map.h"
#include "libpvm/common/row.h"
#include "share/segment.h"
#include "wire/reserved.h"

#pragma GCC visibility push(hidden)

enum { PAIRS_PIPELINE_BYTES_MIN = 16 * 1024 };
enum { PACE_EVERY_MIN = 128 }; /* sends between two checks whether the peer is behind */
enum { BORROWERS_KEPT = 16 };

struct pair {
    struct client_route route;
    struct shm_pair *shm;
    struct share_peer peer; /* when joined */
    int tid;
    uint32_t index;  /* of the peer in inboxes, when joined */
    bool is_joined;
    bool has_route;  /* the peer has joined too, so the client sends through this pair */
    bool is_bad;     /* the peer violated the protocol */
    bool must_attach; /* TM_ATTACH is due */
    bool must_wake;  /* TM_WAKE is due: the peer sleeps and we lack its doorbell */
    bool owes;       /* loans were received since the last idle time */
    bool is_unsettled; /* it is in pairs.unsettled */
    bool has_desc; /* |desc| was received, and the client has not taken it yet */
    struct msg_desc desc;
    uint64_t time; /* of the last message taken */
    uint32_t signalled; /* for shm_doorbell_must_signal() */
    unsigned quiet;   /* empty polls since the last message */
    unsigned unpaced; /* sends since the last pace() */
    unsigned pace_every; /* sends between two calls of pace() */
    struct list due_link;
    struct list unsettled_link;
    struct pair *retired; /* next in pairs.retired or pairs.abandoned */
};

/* The next send is taken to be like the last one (shm_pair_claim_blocks()). */
struct claim {
    size_t bytes;       /* 0 = claim nothing */
    size_t block_bytes; /* if it is a loan */
    bool is_begun;      /* since the last loan */
};

struct pairs {
    uint32_t index; /* own; 0 = no sharing */
    bool has_socket_flag; /* the daemon flags its socket writes in the inbox */
    bool claims_by_prefetch; /* system/prefetch.h */
    unsigned looks;       /* of pairs_fetch() since it last asked for a full poll */
    struct share_own own;
    struct shm_ready_set ready;
    struct map by_tid;
    struct pair **by_index;
    size_t index_capacity;
    struct pair *recent; /* used last */
    struct pair *daemon;
    struct claim claim;
    uint64_t clock; /* the latest time of a message sent or taken */
    /* These lists spare a task with many peers a walk over all of them for each message. They are
     * valid once the segment exists. */
    struct list due;       /* pairs with something to do in pairs_work() */
    struct list unsettled; /* pairs that may have loans to return or rings to free */
    bool owes;             /* some pair does */
    int borrowers[BORROWERS_KEPT]; /* tids that got the last large messages; 0 once returned */
    unsigned next_borrower;
    unsigned joined;
    unsigned asked;  /* not joined yet */
    unsigned routed; /* joined by both */
    unsigned doorbells; /* open doorbells of peers */
    int *wants;     /* tids for which the client has requested a pair */
    size_t want_count;
    size_t want_capacity;
    bool fds_sent;  /* with the first TM_ATTACH, or to the descriptor broker */
    bool is_refused; /* no segment could be made, or the daemon has not taken it */
    uint64_t trimmed_at; /* populated bytes when trimming found nothing more */
    int64_t trim_ns;     /* the earliest time for the next trim */
    unsigned watchers;    /* spins in progress: pairs_watch_begin() */
    bool must_leave;      /* close everything after the last spin */
    struct pair *retired; /* closed pairs, freed after the last spin */
    struct pair *abandoned; /* pair_abandon() */
};
extern struct pairs pairs;

/* False also after a signal handler has left the machine. */
static inline bool pairs_are_open(void)
{
    return routes.open & ROUTE_SHM;
}
/* The pair with |tid|, or NULL. */
struct pair *pair_find(int tid);
static inline struct pair *pair_of_tid(int tid)
{
    return pairs.recent && pairs.recent->tid == tid ? pairs.recent : pair_find(tid);
}
static inline struct pair *pair_of_index(int index)
{
    return (size_t)index < pairs.index_capacity ? pairs.by_index[index] : NULL;
}
/* Creates the own segment on first use. Returns 0, or -1 if this task cannot share memory. */
int pairs_open_segment(void);
/* A pair that is not joined. NULL without memory, or beyond QUOTA_PAIRS_MAX. */
struct pair *pair_create(int tid, client_send_f send);
/* Records |pair| as joined under the peer's |index|. Returns 0, or -1 without memory. */
int pair_enter(struct pair *pair, uint32_t index);
/* Removes |pair| from the table and frees it, after any spin in progress. */
void pair_close(struct pair *pair);
/* Removes |pair| from the table while its peer may have joined. The peer reads its rings at the
 * latest when this task ends, so no other pair may get that memory until pairs_free_abandoned(). */
void pair_abandon(struct pair *pair);
bool pair_is_abandoned(int tid);
/* Call when |tid| has gone; -1 = all. */
void pairs_free_abandoned(int tid);
/* Makes |pair| the client's route to the peer. Returns 0, or -1 without memory. */
int pair_use(struct pair *pair);
/* Has the next flush visit |pair|. */
void pair_set_due(struct pair *pair);
/* Has each sleep visit |pair| until shm_pair_is_settled(). */
static inline void pair_unsettle(struct pair *pair)
{
    if (LIKELY(pair->is_unsettled))
        return;
    pair->is_unsettled = true;
    list_push_back(&pairs.unsettled, &pair->unsettled_link);
}
/* Marks a protocol violation. The next flush abandons the pair. */
void pair_fail(struct pair *pair);
/* Wakes the peer, through the daemon if need be. */
void pair_signal(struct pair *pair);
/* Rings the peer's doorbell after publishing. */
void pair_ring(struct pair *pair);

/* |index| is this task's bit in the inboxes of its host; 0 = it cannot share memory. */
void pairs_enrolled(uint32_t index);
/* These bracket a spin. No pair is freed in between, even if a signal handler calls pvm_exit(). */
void pairs_watch_begin(void);
void pairs_watch_end(void);
/* Lets peers know on which processor this task runs. */
void pairs_publish_processor(void);
/* Publishes it, and returns true if |tid| (-1 = the most recent peer) ran on the same one last. */
bool pairs_share_processor(int tid);
/* Call if pairs_share_processor() is true. Now and then it moves the task to another processor. */
void pairs_consider_moving(void);
/* These forget all pairs, as the slots close and forked do. Received messages stay readable. */
void pairs_close(void);
void pairs_forked(void);

/* Sets this task's bit in the peer's inbox. Returns as shm_doorbell_ring(), and wakes nobody. */
static inline bool pair_set_bit(const struct pair *pair)
{
    return shm_doorbell_ring(pair->peer.inbox, pair->peer.header, pairs.index);
}

/* True if pair->desc is a multicast that its sender has not yet given to all. */
static inline bool pair_is_dealing(const struct pair *pair)
{
    const uint64_t time =
        atomic_load_explicit(&pair->peer.header->dealt_time, memory_order_acquire);
    return UNLIKELY(time == pair->desc.time) && time != 0;
}

/* Declares |index| for each member of the ready set. */
#define READY_EACH(index)                                                                          \
    for (int index = shm_ready_next(&pairs.ready, 0); index >= 0;                                  \
         index = shm_ready_next(&pairs.ready, index + 1))

#pragma GCC visibility pop

#endif
