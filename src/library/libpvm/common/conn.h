/* SPDX-License-Identifier: BSD-3-Clause */
/* The task's connection to its daemon. Callers hold the library lock. No call blocks. */
#ifndef LIBPVM_CONN_H
#define LIBPVM_CONN_H

#include "libpvm/common/xport.h"

#pragma GCC visibility push(hidden)

struct daemon_conn {
    struct xport *xport; /* NULL = no daemon */
    struct frame held;   /* received, but the client had no memory for it */
    bool has_held;
    bool is_behind; /* a lack of memory has left input unread, which nothing announces again */
    /* TM_EXIT is on its way. From its arrival on, the daemon and the peers reuse their rings, so
     * the pairs may show anything. They are still emptied, because the daemon may wait for that. */
    bool is_leaving;
    unsigned polls;
    uint64_t time; /* of the last frame with a time that the client has taken */
};
extern struct daemon_conn task_conn;

/* Opens the daemon's route on |xport|. The caller closes |xport| after routes_close(). */
void conn_open(struct xport *xport);
/* Slots of a row. The first leaves the socket open, because threads may sleep on it. */
void conn_close(void);
void conn_forked(void);
/* Writes as much of the outbox as the socket takes. Returns 0, or PvmSysErr without a daemon. */
int conn_write(void);
/* The socket, or -1. */
int conn_descriptor(void);

#pragma GCC visibility pop

#endif
