/* SPDX-License-Identifier: BSD-3-Clause */
/* The private state of a client. Each group of fields names the file that changes it. */
#ifndef CLIENT_STATE_H
#define CLIENT_STATE_H

#include "base/map.h"
#include "client/chain.h"
#include "client/client.h"
#include "client/handlers.h"
#include "client/label.h"
#include "client/msg.h"
#include "client/parts.h"
#include "client/queue.h"
#include "client/receipt.h"
#include "client/roll.h"

enum { MSG_COPIED_BYTES = 2048 }; /* up to here a copy is cheaper than a frame or a pinned buffer */

/* ---- the state for one other task or daemon ---- */

#define SEQUENCE_CUT UINT64_MAX /* as peer.next: no further message is delivered */

struct peer {
    int tid;
    bool is_watched;   /* its exit notice was requested */
    bool has_ended;    /* the notice came; client_end() has not reported it yet */
    bool was_told;     /* client_end() has reported it, and the tid was not used since */
    bool is_over;      /* it has ended, so sequence 1 comes from a new task with this tid */
    bool is_to_go;     /* forget.c */
    uint64_t sent;     /* sequence of our last message to it */
    uint64_t next;     /* the sequence to be delivered next, from 1 */
    uint64_t time;     /* of the last message delivered; no later one gets an earlier time */
    struct client_route *route; /* the best route to it; NULL = through the daemon */
    bool is_near;               /* |route| is shared memory */
    bool route_wanted; /* a shared-memory route was requested */
    bool direct_asked; /* a direct route was requested or exists */
    bool direct_tried; /* by client_try_next_route() */
    bool is_often_over; /* a request for DIRECT_OFTEN was refused, which is no loss */
    enum direct_reason direct_reason;
    unsigned direct_losses;
    uint64_t said;       /* bytes sent without a direct route */
    bool has_direct_input;       /* a direct route from it is open: hold its notices back */
    uint64_t opened_time; /* of the first such route, or 0 */
    bool may_lack;       /* a direct route broke, so messages may be lost */
    struct list lacking; /* in client->lacking while a notice waits for those */
    uint64_t looked_ns;  /* of the last client_give_up_missing(); 0 after input */
    uint64_t silent_ns;  /* time without input, not counting stops of this task */
    uint32_t stamp_out, stamp_in; /* the last ones (client/parts.h) */
    struct receipt receipt;
    struct list pending; /* its messages from |next| on, as they came */
    struct list notices; /* its exit notices; each follows the message of its |sequence| */
    struct receiver *receiver;  /* fence.c; or NULL */
    struct list holds;          /* hold.c: by the |sequence| of the message that each awaits */
    struct list held_link;      /* in client->held_peers while there are any */
    struct labels awaited;      /* of these, and of the complete messages in |pending| */
    uint64_t report_time;       /* of its last opening fence */
    struct shared_cause *cause; /* chain.c: of its next message; or NULL */
    uint64_t told_version;      /* of the last cause that it was told */
};

/* Where the pointer to the direct route of |peer| is stored. */
static inline struct client_route **peer_direct(struct peer *peer)
{
    return peer->is_near ? &peer->route->standby : &peer->route;
}

/* The stamp of the next part of |peer|, which has come with |wait_id|. */
static inline uint32_t peer_take_stamp(struct peer *peer, uint32_t wait_id)
{
    if (UNLIKELY(wait_id != 0))
        peer->stamp_in = wait_id;
    return peer->stamp_in;
}

/* ---- frames that wait to be sent ---- */

enum { OUT_FRONT_BYTES = FRAME_HEADER_BYTES + MESSAGE_HEAD_BYTES };

struct out_item {
    struct frame_header header; /* length of the whole body */
    struct slice list; /* the targets of a multicast, or the body of a control message */
    struct slice data;
    uint8_t small[MSG_SMALL_BYTES]; /* a copy of a small body */
    uint16_t small_length;
    uint8_t front[OUT_FRONT_BYTES]; /* frame header, and message head when it is the first frame */
    bool has_head;
};

struct outbox {
    struct out_item *items; /* ring */
    size_t capacity;        /* power of two */
    size_t first;
    size_t count;
    size_t sent; /* bytes of the first item already written */
};

/* ---- the client ---- */

struct client {
    struct client_config config;
    struct sent_counters *sent; /* |own_sent|, or in shared memory */
    uint64_t precv_sequence;    /* of the last message that pvm_precv() took from the queue */

    /* life.c */
    struct client_identity identity;
    char *host_name;
    bool enrol_pending;
    int enrol_status;
    char *enrol_error;
    enum reason_code enrol_code;

    /* bufs.c */
    struct msg_pool pool;
    struct msg **mids; /* [mid]; NULL = free; [0] is never used */
    size_t mid_capacity;
    /* A FIFO ring. Mids are reused as late as possible, so that using a freed buffer is
     * detected. */
    int *free_mids;
    size_t free_mid_first;
    size_t free_mid_count;
    struct client_thread *thread; /* the calling thread: client_enter() */
    struct client_thread main_thread;
    struct client_thread *threads; /* thread.c: the others */

    /* seq.c, match.c */
    struct map peers;    /* by tid */
    struct peer *recent; /* the last result of peer_get(), or NULL */
    int recent_tid;
    struct map pending;    /* (source, sequence) -> struct msg in the list of its peer */
    struct list lacking;   /* struct peer */
    struct map lost_hosts; /* base tids of hosts that were lost and have sent nothing since */
    uint64_t notice_time;  /* no notice gets an earlier time: see deliver_notice() */
    bool has_warned_of_unread; /* forget.c */
    struct queue queue;
    struct handlers handlers;
    client_matcher_f matcher;
    struct membership *team; /* membership.c */
    client_hook_f hook;
    void *hook_argument;
    client_lost_f lost;
    void *lost_argument;

    /* out.c, send.c, relayed.c */
    struct outbox out;
    uint64_t multicasts;
    struct client_route *daemon_route; /* for peers without a route of their own */
    bool daemon_route_wanted;
    bool has_relayed; /* client_take_relayed() */
    uint64_t relayed, settled; /* client_relayed_count(), client_settle() */
    const struct client_route *relayed_by; /* the way of the last; NULL = the socket */
    struct receipts receipts;

    /* request.c */
    uint64_t requests_made; /* since the enrolment */
    struct map requests; /* wait number to struct request */
    int last_wait;

    /* opts.c */
    int options[32];
    struct wire_sink child_sinks[2]; /* output, trace */
    bool child_sinks_set[2];         /* by the program: enrolment does not replace them */

    /* fence.c */
    struct map circles;  /* by host */
    struct map unfenced; /* as flags: the tids that the next report must not overtake */
    struct list handed;  /* messages with names for the roots of reductions */

    /* debt.c */
    struct map debts;    /* by sender and receiver */
    struct map unpaired; /* as flags: by tid, the debts that have taken the daemon */

    /* hold.c */
    struct list held_peers;
    uint64_t held_time; /* no later message was there when a hold ended */

    struct chain chain; /* chain.c */

    struct list route_watches; /* direct.c */
    struct list groups; /* group.c */
    struct list views;  /* view.c */
    struct roll_memory roll; /* roll.c */
    struct parts parts;      /* parts.c */

    struct client_stats stats;

    struct sent_counters own_sent;
};

#endif
