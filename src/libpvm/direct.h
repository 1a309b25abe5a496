/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The direct routes that this task has: to tasks of other hosts two sealed TCP connections each
 * (docs/datapath.md, "Between hosts"), to tasks on other nodes of its machine that machine's own
 * network ("Between nodes").
 *
 *   direct.c   the books: by tid, the callbacks of the client layer, invitations, what life.h says
 *   connect.c     listening, calling, authenticating: until both connections stand
 *   stream.c   messages over them
 *   stall.c    connections that stand still: their messages go by the daemons
 *   sockets.c  slots and TCP
 *   fabric.c   the network of the nodes: how it is opened, messages over it
 *   progress.c    a thread for it, if that is wanted
 *   module.c   modules, loaded when they are first needed; sealing.c: the one with the cryptography
 *
 * All calls with the lock held (libpvm/lock.h).
 */
#ifndef LIBPVM_DIRECT_H
#define LIBPVM_DIRECT_H

#include "libpvm/route.h"
#include "libpvm/want.h"

#include <stdbool.h>

#pragma GCC visibility push(hidden)

/* Adds its callbacks to those of client_create(). */
void direct_callbacks(struct client_routes *callbacks);
/* An invitation or its answer is the active receive buffer. */
void direct_message(struct client *client, int source);

/* Something came over the network of the nodes: a few looks, no call of the system. */
bool direct_has_fabric_news(void);
/* Whether something may come from |tid| that way; -1: from anybody. */
bool direct_may_hear(int tid);
/* A call waits for |want|: a long message may land in memory of the program, until
 * direct_reclaim(). */
void direct_post_buffer(const struct want *want);
void direct_reclaim(void);
/* Whether something has come from |tid|, and from nobody else: one call of the system, not two. */
bool direct_hears(int tid);

/* |host| is gone: what is here of its tasks is taken in, and their routes are closed. */
void direct_host_gone(int host);

/* The descriptors that are read from, at most |max|. */
int direct_descriptors(int *fds, int max);

#pragma GCC visibility pop

#endif
