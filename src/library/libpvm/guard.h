/* SPDX-License-Identifier: BSD-3-Clause */
/* The beginning of every call that the break of a team must end (client/membership.h). A guard also
 * does the work of task_enrol(), so an enrolled task outside a team pays one test for both. Callers
 * hold the lock. */
#ifndef LIBPVM_GUARD_H
#define LIBPVM_GUARD_H

#include "base/hints.h"
#include "libpvm/task.h"

#pragma GCC visibility push(hidden)

int guard_call(int context, bool talks);
int guard_message(int tid);
int guard_part(int tid);
int guard_multicast(const int *tids, int count);

/* These return 0 or an error. |context| 0 is the thread's own. |talks|: the call involves other
 * members, so the task must commit before it may leave. */
static inline int guard_enter(int context, bool talks)
{
    return LIKELY(task_is_plain) ? 0 : guard_call(context, talks);
}

/* False if a send must call guard_message() or guard_multicast(). */
static inline bool guard_is_open(void)
{
    return task_is_plain && !client_has_order_to_keep(routes.client);
}

/* Also keeps the order among senders (libpvm/order.h), and counts the message. If the send fails,
 * guard_unsent() must follow at once. */
static inline int guard_send(int tid)
{
    return LIKELY(guard_is_open()) ? 0 : guard_message(tid);
}

/* The same for a message of a collective operation, which is not counted. */
static inline int guard_send_part(int tid)
{
    return LIKELY(guard_is_open()) ? 0 : guard_part(tid);
}

/* These follow an error, and return the one that the program must get. */
COLD int guard_unsent(int status);
/* The sender of |want| has ended. If it was a member, this waits until the log has its end. */
COLD int guard_ended(const struct want *want, int status);
COLD int guard_group_error(int status);

/* Ends the membership, if there is one. Returns the number of a request, 0, or an error. */
int guard_leave(void);

#pragma GCC visibility pop

#endif
