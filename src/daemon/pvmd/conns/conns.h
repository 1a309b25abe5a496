/* SPDX-License-Identifier: BSD-3-Clause */
/* Connections of tasks: accepting, frames in, frames out. os/stream.h does the I/O. */
#ifndef PVMD_CONNS_H
#define PVMD_CONNS_H

#include "pvmd/state/daemon.h"

int conns_start(struct daemon *daemon);
/* Takes over |listener| in place of the previous one. Returns 0, or -1 after closing it. */
int conns_listen(struct daemon *daemon, int listener);
/* Serves each ready connection once, or until daemon_owes_flush(). True if work remains. */
bool conns_turn(struct daemon *daemon);
/* Takes over |fd|, the connection of a task on a remote node whose local launcher is |pid|. */
void conns_take(struct daemon *daemon, int fd, uint32_t pid);
/* True if |pid| is still the process that has opened one of the connections. */
bool conns_have_pid(const struct daemon *daemon, uint32_t pid);
/* Stops accepting, and closes each connection once its queue is written. */
void conns_close(struct daemon *daemon);
bool conns_are_flushed(const struct daemon *daemon);
/* Closes all connections at once, but keeps accepting new ones. */
void conns_drop(struct daemon *daemon);
void conns_destroy(struct daemon *daemon);
performer perform_conn_send;
performer perform_conn_pause;
performer perform_conn_close;

#endif
