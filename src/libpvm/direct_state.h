/* SPDX-License-Identifier: BSD-3-Clause */
/* The insides of libpvm/direct.h, for its files only. */
#ifndef LIBPVM_DIRECT_STATE_H
#define LIBPVM_DIRECT_STATE_H

#include "base/list.h"
#include "base/map.h"
#include "direct/in.h"
#include "direct/life.h"
#include "direct/out.h"
#include "fabric/fabric.h"
#include "libpvm/direct.h"
#include "libpvm/sockets.h"

#pragma GCC visibility push(hidden)

enum { ADDRESSES_MAX = 8, CIPHER_NAME_BYTES = 16, NETWORK_NAME_BYTES = 64 };

/* What came from another task about a route, or lies here to be sent. */
struct invitation {
    struct list link;
    int tid;
    bool is_offer; /* else it declines */
    bool is_back;
    bool again;
    uint64_t id, seen;
    uint8_t key[SEAL_KEY_BYTES];
    enum seal_mode seal;
    char cipher[CIPHER_NAME_BYTES];
    size_t address_count;
    struct wire_address addresses[ADDRESSES_MAX];
    uint8_t ips[ADDRESSES_MAX][16];
    /* Between nodes: */
    char network[NETWORK_NAME_BYTES];
    size_t name_length;
    uint8_t name[ENDPOINT_NAME_BYTES_MAX];
};

struct direct;

/* What a route is made of: two connections (stream.c), or the network of a multiprocessor
 * (fabric.c). */
struct carrier {
    const struct route_ops *row;
    /* Says in |invite| how this task is reached. 0; -1: it cannot be. */
    int (*invite)(struct direct *route, struct wire_tm_invite *invite);
    bool (*can_answer)(const struct invitation *invitation);
    void (*call)(struct direct *route, const struct invitation *invitation);
    /* It stands: the other side is told that this one listens. */
    void (*greet)(struct direct *route);
    /* What was not taken, or with |all| false not sent, goes by the daemon. 0 or an error. */
    int (*rescue)(struct direct *route, bool all);
    /* Takes in all that is there. */
    void (*read)(struct direct *route);
    /* Something may have come until now; *is_torn: it was cut off. */
    bool (*is_heard)(const struct direct *route, bool *is_torn);
    void (*close_out)(struct direct *route);
    void (*close)(struct direct *route);
    bool (*has_untold)(const struct direct *route);
    void (*tell)(struct direct *route);
    /* Asks what was taken. True: an answer is due. */
    bool (*farewell)(struct direct *route);
};
extern const struct carrier by_stream, by_network;

/* How far the connection that is written to has come: stall.c. */
struct write_progress {
    bool is_open;
    bool is_stalled;
    uint64_t written_bytes;
    uint64_t acked_bytes; /* by the other host, at the last check */
    int64_t since_ns;     /* an acknowledgement is awaited since then; 0 = none is */
};

/* The state of deferred TCP acknowledgements on the incoming connection: stream.c. */
struct peek {
    size_t bytes;   /* already passed to |in|, but still in the socket */
    unsigned count; /* of all peeks that returned data */
    bool has_sent;  /* a message was sent since data last arrived */
    bool was_short; /* that data would have fit a peek */
};

struct direct {
    struct client_route base;
    struct list link; /* among the dead */
    int tid;
    const struct carrier *carrier;
    enum life_state state;
    struct direct_secret secret;
    uint64_t seen;            /* id of its last invitation */
    enum direct_side side;    /* of this task */
    bool is_back;             /* the invitation came because ours led nowhere */
    struct list trials;       /* connect.c: calls under way */
    struct fabric_peer *peer; /* fabric.c */
    int64_t quiet_at_ns;      /* has ended, and is heard until then; 0 = lives */

    struct socket reading, writing;
    struct direct_in in;
    struct direct_out out;
    struct peek peek;
    struct write_progress progress;
    bool is_used;     /* the client layer sends by it */
    bool is_unsent;   /* counted in routes.unsent */
    bool is_out_lost; /* found where nothing could be done about it */
    bool said_bye, heard_bye;
    bool was_read;       /* by a glance, and not taken in yet */
    size_t untold_bytes; /* of messages taken since the other side was last told */
};

extern struct direct_books {
    struct map by_tid;
    struct list dead;    /* struct direct: freed when nobody looks at them any more */
    struct list invitations; /* came and not read */
    int *wants;          /* tids the client layer would like to have a route to */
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

    struct direct *landing; /* a message lands, or has, in memory of the program: stream.c */

    int taken;  /* messages, in this pump */
    int status; /* of the first that failed */
    uint64_t sent_bytes;
    bool program_has_fds; /* from pvm_getfds() or a PvmRouteAdd notice */
} books;

/* A message of this task was the last that came by a direct route. Also read without the lock. */
extern _Atomic int direct_heard_tid;

/* ---- direct.c ---- */

/* Slots that tcp_route and fabric_route have in common. Each serves the peers of both. */
int direct_flush(void);
int direct_drain(bool is_leaving);
int64_t direct_arm(void);
void direct_idle(void);
void direct_close(void);
void direct_forked(void);
/* Runs |serve|, which counts in books.taken and books.status. Returns as route_ops.poll. */
int direct_poll(void (*serve)(void));

/* |invitation| is the invitation where there is one. */
void direct_happens(struct direct *route, enum life_event event,
                    const struct invitation *invitation);
/* The route whose invitation |id| waits for a call, or NULL. */
struct direct *direct_inviting(uint64_t id);
int direct_send_again(void *context, const struct msg_desc *desc);
void direct_count_unsent(struct direct *route, bool is_unsent);

/* Where the program waits for just this message of |route|, or NULL. */
uint8_t *direct_target(void *route, const struct msg_desc *desc);

/* ---- connect.c ---- */

/* Nobody listens when no route is INVITING. */
void connect_tend(void);
/* Calls all addresses at once. */
void connect_call(struct direct *route, const struct invitation *invitation);
int connect_invite(struct direct *route, struct wire_tm_invite *invite);
bool connect_can_answer(const struct invitation *invitation);
void connect_stop(struct direct *route);
void connect_leave(void);
/* In the child of a fork. */
void connect_forked(void);

/* ---- stream.c ---- */

struct buf *direct_room(size_t wanted);

/* The connection that stands becomes one of the two of |route|. 0 or -1 without memory. */
int stream_open_in(struct direct *route, int fd);
/* The same when something was read from it already: |in| is moved. */
int stream_adopt_in(struct direct *route, int fd, struct direct_in *in);
int stream_open_out(struct direct *route, int fd);
/* Reads once what has come from there. True: there is something to be taken in. */
bool stream_try_read(struct direct *route);
/* Removes bytes that were only peeked at from the socket, so that it is no longer readable. */
void stream_drop_peeked(struct direct *route);
/* Sends what goes without waiting. */
void stream_push(struct direct *route);
/* As direct_post_buffer() and direct_reclaim(). */
void stream_drop_target(void);
void stream_reclaim(void);

/* ---- stall.c ---- */

/* With the connection that |route| writes to. 0, or -1: there is no timer. */
int stall_open(struct direct *route);
void stall_close(struct direct *route);
/* A message was written. If the connection stalls, all that was not taken goes by the daemon. */
void stall_watch(struct direct *route);
/* The connection has stalled and has not caught up yet. */
bool stall_lasts(struct direct *route);

/* ---- fabric.c ---- */

/* Returns false if input is waiting. *must_poll: input will not end a sleep, so keep it short. */
bool network_may_sleep(bool *must_poll);
/* Since the network was opened; zeros when it is not. */
struct fabric_stats network_stats(void);
void network_leave(void);
void network_drop_target(void);
void network_reclaim(void);

/* ---- progress.c ---- */

/* A thread of its own moves messages, if that is wanted; |network| is what it sleeps on. */
void progress_start(int network);
void progress_end(void);
void progress_forked(void);

/* ---- module.c ---- */

/* |symbol| of the library |name|, which lies beside this one or where the system looks; NULL: it is
 * not there. */
void *module_symbol(const char *name, const char *symbol);

/* ---- sealing.c ---- */

/* The primitives with the cipher of that name, NULL = the one that is fast here. NULL: there are
 * none. */
const struct seal_crypto *sealing(const char *cipher_name);

#pragma GCC visibility pop

#endif
