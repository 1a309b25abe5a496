/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The routes through shared memory that this task has (docs/datapath.md): one pair for each task of
 * this host it says much to or hears much from, and one for the daemon.
 *
 *   pairs.c   the books: by tid, by index, the callbacks of the client layer, opening and closing
 *   attach.c  TM_ATTACH, TM_PEER, TM_GONE
 *   fd_broker.c   descriptors by way of the node agent, on a node far from the daemon
 *   news.c    finding what came, feeding it to the client layer, giving back what was lent
 *
 * Where memory is not shared absent_share.c stands in for all of them: nothing is ever found.
 * All calls with the lock held (libpvm/lock.h). What a wait of the same thread may be looking at is
 * never freed under it: a handler that interrupts the wait may leave the machine.
 */
#ifndef LIBPVM_PAIRS_H
#define LIBPVM_PAIRS_H

#include "libpvm/route.h"
#include "libpvm/xport.h"

#include <stdbool.h>
#include <stdint.h>

#pragma GCC visibility push(hidden)

/* What inline functions and waiting need at a glance. */
struct pairs_flags {
    bool hears_socket; /* memory tells when the daemon has written to the socket */
    int doorbell;          /* eventfd of the own segment; -1 without */
};
extern struct pairs_flags pairs_flags;

/* ---- pairs.c ---- */

/* The callbacks for client_create(). */
void pairs_callbacks(struct client_routes *callbacks);
/* Memory is shared with |tid|, or it is not known yet that it cannot be. */
bool pairs_may_share(int tid);
/* A buffer in the segment, of |wanted| bytes or of the largest size there is. NULL: none there, or
 * no memory. */
struct buf *pairs_room(size_t wanted);
/* The daemon gave this task |index|; 0 = it cannot share. */
void pairs_enrolled(uint32_t index);
/* A wait that looks at pairs begins, and ends. */
void pairs_watch_begin(void);
void pairs_watch_end(void);

/* ---- attach.c ---- */

/* A control message of the daemon: 1 = it was about shared memory and is dealt with; 0 = not ours;
 * PvmNoMem: the same again later. */
int pairs_control(const struct message *message, struct xport *xport);
/* Asks, answers, wakes, closes what is bad: makes frames, when none waits to be sent. Descriptors
 * may go with the first. */
void pairs_work(struct xport *xport);

/* ---- news.c ---- */

/* Takes in what came, at most |most| messages of each pair. Returns how many, or an error. */
int news_look(int most);
/* The same of |tid|'s pair only; -1 - there is none: look at all. */
int news_look_at(int tid, int most);
/* Whether something is there, in the pair of |tid| or, with -1, in any; or the socket is said to
 * have something. A few reads. */
bool news_exist(int tid);
/* The daemon said that it wrote to the socket. */
bool news_of_socket(void);
/* Everything the daemon published, before what it wrote to the socket. 0 or an error. */
int news_drain_daemon(void);

/* ---- sleeping ---- */

/* Gives back what is done with and says that this task sleeps; then news_exist() is to be asked
 * once more. */
void news_sleep(void);

/* Slots of shm_route. */
int news_poll(bool will_sleep);
bool news_wants_poll(void);
int64_t news_arm(void);
void news_disarm(void);
void news_idle(void);

#pragma GCC visibility pop

#endif
