/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of pvmall.h and pvmcoll.h, which no member ends before all have begun them.
 *
 * They are made under a view of the group (libpvm/private.h), and numbered within it. If a member
 * finds that the view is not current, the call fails in all of them. After a join or a leave they
 * agree on a new view and repeat it, unseen by the program. After a loss of which a member has not
 * been told they return the error, and the next call agrees on a view of the survivors. Their
 * history (collective/history.h) then keeps them from combining different calls.
 *
 * The first call agrees on a view even in a frozen group. A member that has made none leaves
 * without a farewell, since old programs must get no stray message, so the daemons must tell. */
#ifndef LIBGPVM_ALL_H
#define LIBGPVM_ALL_H

#include <stdbool.h>

struct call;

/* Returns 0, or an error that it has explained and does not report. */
int all_perform(const struct call *call);
/* Tells the members that may wait for this task in such a call that it is about to leave |name|. */
void all_say_farewell(const char *name);
/* This task has passed a barrier of |count| members of |name|. */
void all_note_barrier(const char *name, int count);
/* As pvm_fixorder() of a member. Returns 0 or an error, which it does not report. */
int all_fix_order(const char *name);
/* True after that call, until this task leaves |name|. */
bool all_is_ordered(const char *name);

#endif
