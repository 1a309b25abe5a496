/* SPDX-License-Identifier: BSD-3-Clause */
/* A route is a row of the table in libpvm/route.c, and keeps its part of the state that all rows
 * share. Callers hold the library lock. Errors are negative PVM codes. */
#ifndef LIBPVM_ROW_H
#define LIBPVM_ROW_H

#include "client/client.h"
#include "libpvm/common/want.h"

#pragma GCC visibility push(hidden)

/* One bit for each row. Rows are polled in this order and closed in reverse. */
enum {
    ROUTE_SHM = 1,    /* shared memory */
    ROUTE_DAEMON = 2, /* the socket to the daemon */
    ROUTE_TCP = 4,    /* to tasks of other hosts */
    ROUTE_FABRIC = 8, /* to tasks on other compute nodes */
    ROUTES_DIRECT = ROUTE_TCP | ROUTE_FABRIC,
    ROUTES_BUILT = ROUTE_DAEMON | ROUTE_SHM | ROUTES_DIRECT
};

enum { ROUTE_IDLE_NS = 200 * 1000 * 1000 }; /* a task that has slept this long is idle */

/* Only drain() sleeps, lets other threads in or runs message handlers. poll, close and forked are
 * required, and flush in a row that becomes busy; the other slots may be NULL. */
struct route_ops {
    /* Sends one message to one peer: see client_send_f. The route copies this pointer into the
     * struct client_route of each peer. NULL for the daemon's socket, which takes all other
     * messages from the client layer's outbox in flush(). */
    client_send_f send;
    /* Passes input to the client layer. With |will_sleep| it may skip a system call whose result
     * the sleep yields too. Returns 1 if there was input, 0 if not, PvmNoMem (the input is kept for
     * the next call), or PvmSysErr if the daemon is gone. */
    int (*poll)(bool will_sleep);
    /* For a spin: might a poll find a message of |tid| (-1 = any) now? Called without the lock in a
     * program with one thread. */
    bool (*has_input)(int tid);
    /* A cheap test after a send: should a task that never receives poll now? */
    bool (*wants_poll)(void);
    /* Does the work that set the row's bit in routes.busy, and writes to the daemon as much as the
     * socket takes. Never called from inside the client layer. Returns 0 or PvmSysErr. */
    int (*flush)(void);
    /* Waits until all accepted messages are sent, or with |is_leaving| acknowledged. Messages for
     * a peer that does not read go through the daemon instead. Returns 0 or an error. */
    int (*drain)(bool is_leaving);
    /* Makes sure that new input ends the coming sleep. Returns how long the task may sleep, in
     * nanoseconds: 0 if input is waiting, INT64_MAX for no limit. May be called repeatedly. */
    int64_t (*arm)(void);
    /* Undoes arm() when no thread sleeps any more. */
    void (*disarm)(void);
    /* A sleep has reached its limit: sends acknowledgements and releases memory. */
    void (*idle)(void);
    /* Drops all peers and unsent messages. Also called when the route is not open. */
    void (*close)(void);
    /* In the child of fork(), without the lock: closes the child's descriptors and forgets the
     * rest. It must not change anything that the parent still uses. */
    void (*forked)(void);
};

/* Routes update this when their state changes, so a call pays nothing for an unused route. */
extern struct routes {
    struct client *client; /* NULL until the first call */
    unsigned open;         /* bits of the rows that can have input */
    unsigned busy;         /* bits of the rows that need flush() */
    unsigned unsent;       /* number of peers and jobs that need drain() */
    bool is_followed;      /* the message being sent may wait for the next: libpvm/packet.h */
    /* The pvm_precv() that is polling now and accepts a body straight into its buffer, or NULL. */
    const struct want *posted;
    /* For the budget of a spin. Only shared memory reports them. */
    size_t sent_bytes;      /* of the last message sent */
    uint64_t input_sent_at; /* moment_now() at which the last message received was sent */
} routes;

static inline bool routes_have_direct(void)
{
    return routes.open & ROUTES_BUILT & ROUTES_DIRECT;
}

static inline void route_set_open(unsigned rows, bool is_open)
{
    routes.open = is_open ? routes.open | rows : routes.open & ~rows;
}

static inline void route_set_busy(unsigned rows, bool is_busy)
{
    routes.busy = is_busy ? routes.busy | rows : routes.busy & ~rows;
}

#pragma GCC visibility pop

#endif
