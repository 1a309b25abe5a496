/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of direct routes (direct.h), and the actions of direct/life.h on one of them. */
#ifndef LIBPVM_DIRECT_STATE_H
#define LIBPVM_DIRECT_STATE_H

#include "base/list.h"
#include "base/map.h"
#include "direct/in.h"
#include "direct/life.h"
#include "direct/out.h"
#include "fabric/fabric.h"
#include "libpvm/common/row.h"
#include "libpvm/network/sockets.h"

#pragma GCC visibility push(hidden)

enum { ADDRESSES_MAX = 8, CIPHER_NAME_BYTES = 16, NETWORK_NAME_BYTES = 64 };

/* A decoded TM_INVITE or TM_DECLINE. */
struct invitation {
    struct list link;
    int tid;
    bool is_offer; /* TM_INVITE */
    bool is_back;  /* its sender could not connect to us */
    bool again;    /* TM_DECLINE: a new invitation is allowed */
    enum direct_reason reason;
    uint64_t id;
    uint64_t seen; /* id of our last invitation that its sender has read */
    uint8_t key[SEAL_KEY_BYTES];
    enum seal_mode seal;
    char cipher[CIPHER_NAME_BYTES];
    size_t address_count;
    struct wire_address addresses[ADDRESSES_MAX];
    uint8_t ips[ADDRESSES_MAX][16];
    char network[NETWORK_NAME_BYTES]; /* between nodes */
    size_t name_length;
    uint8_t name[ENDPOINT_NAME_BYTES_MAX]; /* of the endpoint; for TCP the data signature */
};

struct direct;

/* The operations on one peer in which TCP (connect.c) and the fabric (fabric.c) differ. All run
 * with the lock held and none sleeps. From resend() to close() they accept a route in any state. */
struct carrier {
    client_send_f send;
    bool has_sockets; /* pvm_getfds() shows them, and their close tells the peer */
    /* Writes this task's address into |invite|. Returns 0, or -1 if it has none. */
    int (*invite)(struct direct *route, struct wire_tm_invite *invite);
    /* Is the invitation allowed and usable? May load a module. */
    bool (*can_answer)(const struct invitation *invitation);
    /* Starts connecting. The outcome is an event for direct_on_event(), perhaps at once. */
    void (*call)(struct direct *route, const struct invitation *invitation);
    /* Sends READY on a route that is connected. */
    void (*send_ready)(struct direct *route);
    /* Resends through the daemon: |all| unacknowledged messages, else the unsent ones. Returns 0 or
     * PvmNoMem. */
    int (*resend)(struct direct *route, bool all);
    /* Passes all pending input to the client. */
    void (*read)(struct direct *route);
    /* True if the route can have input. *is_torn: a message is incomplete. */
    bool (*has_input_side)(const struct direct *route, bool *is_torn);
    /* These close the outgoing direction, or both. They may be repeated. */
    void (*close_out)(struct direct *route);
    void (*close)(struct direct *route);
    /* Follows a change of a route's state. May be NULL. */
    void (*settle)(void);
    /* Is an acknowledgement due? Only then may the next slot, which sends it, be called. */
    bool (*owes_ack)(const struct direct *route);
    void (*ack)(struct direct *route);
    /* Sends BYE once. Returns true while messages are unacknowledged. */
    bool (*send_bye)(struct direct *route);
};

/* The progress of the outgoing connection: stall.c. */
struct write_progress {
    bool is_open;
    bool is_stalled;
    bool is_limited; /* by tcp_limit_unsent() */
    uint64_t written_bytes;
    uint64_t acked_bytes; /* by the other host, at the last check */
    int64_t since_ns;     /* start of the wait for a TCP acknowledgement, or 0 */
};

/* The state of deferred TCP acknowledgements on the incoming connection: exchange.c. */
struct peek {
    size_t bytes;      /* already passed to |in|, but still in the socket */
    unsigned count;    /* of the peeks that returned them */
    uint64_t taken;    /* of |in|, before them */
    unsigned drops;    /* how often the socket was emptied */
    bool is_hidden;    /* tcp_hide() is in force */
    bool is_answer;    /* at the last read, the peer had yet to confirm exactly one message */
    bool was_cut;      /* the last peek filled its room */
    size_t last_bytes; /* of the last data, with those of a cut peek before them */
};

struct direct {
    struct client_route base;
    struct list link; /* in directs.dead */
    int tid;
    const struct carrier *carrier;
    enum life_state state;
    struct direct_secret secret;
    uint64_t seen;            /* id of the peer's last invitation */
    enum direct_side side;    /* of this task */
    enum direct_reason reason;
    bool is_back;             /* the peer invited us because it could not connect */
    struct list attempts;       /* connect.c: connection attempts */
    struct fabric_peer *peer; /* fabric.c */
    int64_t quiet_at_ns;      /* when to close the route of an ended peer, or 0 */

    struct socket reading, writing;
    struct direct_in in;
    struct direct_out out;
    struct peek peek;
    struct write_progress progress;
    bool is_used;     /* set as the client's route */
    bool is_unsent;   /* counted in routes.unsent */
    bool is_forgotten; /* its task has ended; the next flush frees it */
    bool has_peer_ended; /* its notice waits for the end of this route */
    bool is_out_lost; /* the next flush raises LIFE_OUT_LOST */
    bool sent_bye, got_bye;
    bool is_alike;       /* the peer's invitation named this task's data format */
    bool has_sent_long;  /* so the kernel has measured the link */
    bool has_landed;     /* the last message of this read is in the posted buffer */
    bool has_read;       /* bytes have come since |quiet_at_ns| was set */
    bool was_read;       /* the spin has buffered bytes */
    size_t ack_due_bytes; /* received since the last acknowledgement */
};

extern struct direct_table {
    struct map by_tid;
    struct list dead;    /* struct direct, freed after the current poll or flush */
    struct list invitations; /* received, to be handled by the next flush */
    int *wants;          /* tids for which the client has requested a route */
    size_t want_count, want_capacity;
    int *ended; /* tids that have ended */
    size_t ended_count, ended_capacity;

    /* How others reach this task. */
    int reach_wait; /* TM_REACH is under way */
    bool is_reach_known;
    struct invitation home; /* mode, cipher, addresses */
    struct ports ports; /* to listen on */

    struct socket stall_timer; /* open while it has users */
    unsigned stall_users;
    int64_t stall_check_ns; /* when it expires; 0 = it does not run */

    struct direct *landing; /* the TCP route that writes into the program's buffer, or NULL */
    struct direct *unsettled; /* the route for exchange_settle(), or NULL */

    int taken;  /* messages received in this poll */
    int status; /* error of this poll, or 0 */
    uint64_t sent_bytes;
    uint64_t looked_until; /* direct_look_until() asks the kernel only for later times */
    bool program_has_fds; /* from pvm_getfds() or a PvmRouteAdd notice */
} directs;

/* The route of |tid|, or NULL. */
struct direct *direct_find(int tid);
/* Takes |route| from the table. The free is deferred, because a caller may still hold it. */
void direct_retire(struct direct *route);
void direct_free_dead(void);
/* Prefers the segment, whose blocks are warm and can be lent to the daemon. */
struct buf *direct_room(size_t wanted);
/* Sends TM_DECLINE through the daemons. */
void direct_decline(int tid, uint64_t id, bool again);
/* Resends the route's unacknowledged messages through the daemon. */
void direct_resend(struct direct *route);
/* The same, and closes its connections. */
void direct_shut(struct direct *route, bool is_lost);
/* Runs |serve|, which counts in directs.taken and directs.status. Returns as route_ops.poll. */
int direct_poll(void (*serve)(void));

/* Runs the state machine and its action. |invitation| is NULL unless one caused the event. */
void direct_on_event(struct direct *route, enum life_event event,
                     const struct invitation *invitation);
/* The route whose invitation |id| is still unanswered, or NULL. */
struct direct *direct_inviting(uint64_t id);
int direct_send_again(void *context, const struct msg_desc *desc);
void direct_count_unsent(struct direct *route, bool is_unsent);

/* The program's buffer if it waits for exactly this message, else NULL. */
uint8_t *direct_target(void *route, const struct msg_desc *desc);

#pragma GCC visibility pop

#endif
