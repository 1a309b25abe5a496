/* SPDX-License-Identifier: BSD-3-Clause */
/* Fences keep the order of what one task sends to one other host, also among different receivers.
 * A worker sends its result to a writer and then *reports* to the master beside that writer. The
 * master's word to the writer must not overtake the result, which may be long and on another route.
 *
 * So the writer must know of the result before the report can have a consequence. This file tells
 * it; client/chain.h follows the consequences, and client/hold.h holds them back.
 *
 * A task that turns to other receivers on a host sends a *closing fence* for each mark
 * (client/marks.h) of the former ones, and then an *opening fence* to the new ones. A fence is an
 * empty multicast, and all fences to a host take one flow of the daemons' link. An opening fence
 * has a place in the sequence of its receiver, which so gets nothing before the closing ones are on
 * its host. A closing fence has no such place, and wakes nobody. The sender waits for nothing.
 *
 * That way is slow. So among receivers that have had their first fence and have direct routes, the
 * opening fence travels with the message, and *names* the marks. Its receiver passes them on
 * (client/debt.h).
 *
 * A report may also be a barrier, a change of a group or a mailbox, or an exit. No opening fence
 * can hold those back. So the task sends the closing fences, and waits until their hosts have them
 * (task_before_report()). In a reduction it instead *hands* its names to the member that collects
 * the parts of its host, which sends them to the root with its own part.
 *
 * A task with PvmRouteDirect or PVM_HOST_ORDER=off sends no fences. wire/fences.h has the forms. */
#ifndef CLIENT_FENCE_H
#define CLIENT_FENCE_H

#include "client/state.h"

/* Precedes a message with |tag| to |tids|, which are sorted. Returns 0 or PvmNoMem. */
int fences_send(struct client *client, const uint32_t *tids, size_t count, int tag);
/* Takes over a message with handed names. */
void fences_keep_handed(struct client *client, struct msg *handed);
/* Call when |peer| has ended, and before its record is freed. */
void fences_forget(struct peer *peer);
/* Call after that for all peers. */
void fences_clear(struct client *client);

#endif
