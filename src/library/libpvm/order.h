/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the order among senders: a receive from any task takes the oldest message, whichever route
 * has it. Otherwise an answer in shared memory would overtake the message that it answers.
 *
 * Each message has a time by the clock of the receiver's host. A sender in shared memory gives it
 * the time of sending, the daemon that at which it has read the last frame, and a direct route that
 * of the arrival (direct/in.h). The queue is sorted by these times. Two rules make that causal:
 *
 * 1. Before a message can have a consequence on its host, its receivers can find it or know that it
 *    is coming.
 *    - A message in a ring is there when its send returns.
 *    - A multicast appears in all its rings at one moment, so nobody waits for a sender that is
 *      stopped half way. The daemon promises it to all receivers before the first gets it.
 *    - The daemon announces in a task's inbox what it has for that task's socket.
 *    - A task that has sent through the daemon "settles" before it takes another way: it waits
 *      until the daemon has read those messages.
 *    - A task of another host sends fences before it turns to another receiver (client/fence.h).
 * 2. A receive from any task takes no message beyond the "horizon". To raise that, it sweeps all
 *    routes for older messages, and waits for those that are announced on this host. For a
 *    message from another host it waits only as client/hold.h says.
 *
 * A receive from a named sender pays for neither, unless handlers or other polls take part in it
 * (client/hold.h). Callers hold the library lock. The calls may wait and run handlers. */
#ifndef LIBPVM_ORDER_H
#define LIBPVM_ORDER_H

#pragma GCC visibility push(hidden)

/* These precede a message to |tids|, and a barrier of |group|. They return 0 or an error. The
 * second has work only with client_has_order_work(). */
int order_before_send(const int *tids, int count);
int order_before_barrier(const char *group);
/* Follows a search that has returned CLIENT_EARLY. Returns 1 if that should be repeated, or an
 * error. It returns 0 if an announced message has not come within a second, as from a stopped
 * daemon; input follows when that goes on. */
int order_catch_up(void);
/* The program may have taken a message by naming its sender or its tag, and then expects to find
 * all older ones. The first call fetches those of this host. The second precedes the end of a
 * timeout, and also waits for a match from another host (client_lacks_older()). They return 1 if
 * the search should be repeated, 0 if not, or an error. */
int order_catch_up_with_seen(void);
int order_before_giving_up(int tid, int tag);

#pragma GCC visibility pop

#endif
