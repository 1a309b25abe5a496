/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of routes: the four ways in which messages leave and reach a task
 * (docs/dev/datapath.md). The files above this one reach the rooms memory and network only through
 * it, and name no route.
 *
 * The client layer picks the route for each message (struct client_route) and restores order at the
 * receiver, so a route may open, refuse a message or close at any time.
 *
 * Callers hold the library lock. |tid| is the expected sender, -1 = any. */
#ifndef LIBPVM_ROUTE_H
#define LIBPVM_ROUTE_H

#include "libpvm/common/row.h"

#pragma GCC visibility push(hidden)

/* Gives routes.client its callbacks, before each enrolment. */
void routes_begin(void);

/* Each calls the slot of its name (common/row.h) in the open rows and combines the results. */
int routes_poll(bool will_sleep);
bool routes_want_poll(bool has_drained); /* a drain has polled the direct routes already */
int routes_drain(bool is_leaving);
int64_t routes_arm(void);
void routes_disarm(void);
void routes_idle(void);
/* These two call every row. */
void routes_close(void);
void routes_forked(void);

/* As routes_poll(), without a system call. */
int routes_poll_memory(void);
/* False if a poll would find nothing in the daemon's socket. It makes no system call. */
bool routes_daemon_has_news(void);
/* Takes the next message of |tid|, or of each peer, from shared memory. Returns 1 if one came, 0 if
 * not, or -1 if it is time for routes_poll() instead. */
int routes_fetch(int tid);
/* Flushes the busy rows. The next poll reports a lost daemon. */
void routes_flush(void);
/* Flushes the daemon's row. Returns 0 or PvmSysErr. */
int routes_push(void);
/* True if a route to another host or node has work that a poll should precede. */
static inline bool routes_are_busy_afar(void)
{
    return routes.busy & ROUTES_DIRECT;
}

/* ---- order among senders (libpvm/order.h) ---- */

/* Passes the messages in shared memory up to the time *horizon to the client. Lowers *horizon below
 * each message that is announced and has not come. Returns as routes_poll(). */
int routes_sweep(uint64_t *horizon);
/* True if a routes_poll() must follow, since a socket may have a message from before |time|. */
bool routes_look_until(uint64_t time);
/* False while messages of this task wait in its pair with the daemon. */
bool routes_daemon_has_taken_all(void);
/* The last time that the daemon has announced, or 0 if that frame has come. */
uint64_t routes_daemon_owes(void);
/* True if it has, or has no way to announce one. */
bool routes_daemon_may_owe(void);

/* ---- spinning ---- */

/* True if a route is open whose input a spin can see. */
bool routes_can_spin(void);
/* True if only routes_look() is likely to find the message. */
bool routes_is_far(int tid);
/* True if a route to |tid| was requested, and may yet open. */
bool routes_is_opening(int tid);
/* True if a direct TCP route leads to |tid|, which has this task's data format. */
bool routes_is_alike(int tid);
/* These bracket a spin. No route is freed in between, even if a signal handler calls pvm_exit(). */
void routes_watch_begin(void);
void routes_watch_end(void);
/* The slot has_input of the rows where it only reads memory, and of the others. */
bool routes_have_input(int tid);
bool routes_look(int tid);
/* Follows a spin that has seen input. Returns true if it took some without a full poll. */
bool routes_take(int tid);
/* True if |tid| ran on this processor last. The second call may then move the task to another. */
bool routes_share_processor(int tid);
void routes_consider_moving(void);

/* ---- the program's buffers and descriptors ---- */

/* Could a route write a body straight into a buffer of |room| bytes? */
bool routes_can_fill(size_t room);
/* Between these two calls a long message for |want| may be written to want->memory. The second may
 * wait up to 50 ms for the fabric to finish writing. |want| is NULL if another thread could take
 * the message, or poll meanwhile. */
void routes_post(const struct want *want);
void routes_reclaim(void);
/* Makes the next flush free the memory of the parts that are lent (pvmi_group_flush()). */
void routes_end_loans(void);
/* Has senders signal the descriptor of pvm_getfds(). Returns true if input came before that. */
bool routes_announce_sleep(void);
/* Gets up to |max| further descriptors for pvm_getfds(). Returns their number. */
int routes_descriptors(int *fds, int max);
/* Handles the TM_INVITE or TM_DECLINE in the active receive buffer. */
void routes_take_invitation(int source);

/* ---- barriers in shared memory ---- */

/* May the daemon offer this task one? */
bool routes_can_meet(void);
/* Tries pvm_barrier(). Returns true with the result in *status. If it returns false, which takes
 * about a second at most while no host is silent, the caller asks the daemon with *count and
 * *generation. */
bool routes_meet(const char *group, int *count, uint32_t *generation, int *status);
/* A number for the group's open shared-memory barrier, or 0. While it stays the same, the members
 * have not changed. */
uint64_t routes_barrier(const char *group);
/* True if the tasks run the rounds of that barrier, whose tokens carry the receipts. Those are due
 * again if routes_meet() returns false. */
bool routes_have_tokens(const char *group);
/* Handles the token in the active receive buffer. */
void routes_take_token(void);
/* Frees the memory and the descriptor of that barrier, after this task has left the group. */
void routes_drop_barrier(const char *group);

#pragma GCC visibility pop

#endif
