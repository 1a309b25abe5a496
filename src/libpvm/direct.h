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

#include "client/client.h"
#include "libpvm/want.h"

#include <stdbool.h>

#pragma GCC visibility push(hidden)

/* What others need at a glance. */
struct direct_flags {
    bool is_open;           /* there is a socket: news may come by it */
    bool has_work;          /* direct_work() has something to do */
    unsigned unsent;        /* routes that have not sent all they were given */
    bool has_fabric;         /* the network of the nodes is open */
    const struct want *aim; /* of who looks now, when a message may land where he waits */
};
extern struct direct_flags direct_flags;

/* Adds its callbacks to those of client_create(). */
void direct_routes(struct client_routes *routes);
/* An invitation or its answer is the active receive buffer. */
void direct_message(struct client *client, int source);
/* Invites, calls, closes: what was put off, because the client layer was busy. Makes frames. */
void direct_work(struct client *client);

/* Takes in what has come; with |looks| the system is asked what did. 1 = something did, 0, or an
 * error. */
int direct_pump(bool looks);
/* Something came over the network of the nodes: a few looks, no call of the system. */
bool direct_has_fabric_news(void);
/* Something lands from there for a call that is not the one which looks: to be pumped before the
 * network is asked for news. */
bool direct_has_stray(void);
/* False: something is there. *must_look: nothing ends a sleep when
 * something comes that way, so it is to be short. */
bool direct_may_sleep(bool *must_look);
/* Whether something may come from |tid| that way; -1: from anybody. */
bool direct_may_hear(int tid);
/* A call waits for |want|: a long message may land in memory of the program, until
 * direct_reclaim(). */
void direct_post_buffer(const struct want *want);
void direct_reclaim(void);
/* Who looks from now on is that call, or, with NULL, others. Returns the one before. */
static inline const struct want *direct_aim(const struct want *want)
{
    const struct want *before = direct_flags.aim;
    direct_flags.aim = want;
    return before;
}
/* Whether something has come from |tid|, and from nobody else: one call of the system, not two. */
bool direct_hears(int tid);
/* Bytes sent since ever: has a wait for room brought anything? */
uint64_t direct_sent_bytes(void);
/* What is not sent yet goes by the daemon: the other side does not read. 0 or an error. */
int direct_divert(void);
/* Tells the others what was taken, if there is something to tell: after a moment of sleep. */
void direct_idle(void);
bool direct_has_idle_work(void);

/* |host| is gone: what is here of its tasks is taken in, and their routes are closed. */
void direct_host_gone(int host);
/* Before this task leaves: the others are asked for what they have taken. True while an answer is
 * due. */
bool direct_farewell(void);
/* Closes all; with |must_rescue| what was not taken goes by the daemon. */
void direct_leave(bool must_rescue);
void direct_forked(void);

/* The descriptors that are read from, at most |max|. */
int direct_descriptors(int *fds, int max);

#pragma GCC visibility pop

#endif
