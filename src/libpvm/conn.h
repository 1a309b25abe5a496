/* SPDX-License-Identifier: BSD-3-Clause */
/* The socket to the daemon: frames out of the client layer's outbox, frames into it. */
#ifndef LIBPVM_CONN_H
#define LIBPVM_CONN_H

#include "libpvm/xport.h"

#include <stdbool.h>

#pragma GCC visibility push(hidden)

struct daemon_conn {
    struct xport *xport; /* NULL = no daemon */
    struct frame held;   /* came, and there was no memory to take it in */
    bool has_held;
};
extern struct daemon_conn task_conn;

/* Takes in what has come. 1 = something did, 0, or an error; after PvmSysErr the connection is lost
 * and what came before its end was taken in. */
int conn_pump(struct client *client);
/* Sends what goes without waiting. 0 or an error, as above. */
int conn_push(struct client *client);
/* Closes; what was held is dropped. */
void conn_close(struct xport *xport);
int conn_descriptor(void);

#pragma GCC visibility pop

#endif
