/* SPDX-License-Identifier: BSD-3-Clause */
/* Fences keep the order of what one task sends to one other host, also among different receivers.
 * A worker sends its result to a writer and then reports to the master beside that writer. The
 * master's word to the writer must not overtake the result, which may be long and on another route.
 *
 * So a task that turns to other receivers on a host first sends a *closing fence* to each former
 * one, and then an *opening fence* to each new one. A fence is an empty multicast, and all fences
 * to a host take one flow of the daemons' link. An opening fence has a place in the sequence of its
 * receiver, which so gets nothing before all earlier fences are on its host. The sender waits for
 * nothing.
 *
 * A closing fence has no such place, so no message waits for it. It must wake nobody, since a
 * program in select() would expect a message. So the daemon only announces it (conn_keep_fence()).
 *
 * That way is slow. So among a few receivers that have had their first fence and have direct
 * routes, the opening fence travels with the message, and *names* the closing ones in its body.
 * These are now *debts* of its receiver, which passes them on before it next acts on its own host:
 * through a pair or through its daemon, as closing fences whose body names their sender.
 *
 * A receiver counts the messages before a fence as older than that, whenever they arrive. Until
 * they have come, the fence *holds* its horizon (libpvm/order.h).
 *
 * A *report* is a call that other hosts can observe, but no message to them: a barrier, a change of
 * a group or a mailbox, an exit. No opening fence can hold it back. So the task first sends the
 * closing fences, and waits until their hosts have them (task_before_report()).
 *
 * A task with PvmRouteDirect or PVM_HOST_ORDER=off sends no fences. Older libraries send none, and
 * drop them. */
#ifndef CLIENT_FENCE_H
#define CLIENT_FENCE_H

#include "client/state.h"

/* The wait id of a fence is twice the sequence before it, plus this if a direct route was used. */
enum { FENCE_MAY_LOSE = 1 };
#define FENCE_CLOSES (UINT64_C(1) << 63)

/* The |sequence| under which the closing fence behind message |last| is pending. */
static inline uint64_t fence_key(uint64_t last)
{
    return FENCE_CLOSES | (uint32_t)(last << 1);
}

/* Precedes a message to |tids|, which are sorted. Returns 0 or PvmNoMem. */
int fences_send(struct client *client, const uint32_t *tids, size_t count);
void fences_clear(struct client *client);
/* The time now, for peer.opened_time. */
uint64_t fence_clock(const struct client *client);

static inline bool fence_is(const struct msg *msg)
{
    return msg->tag == TAG_CONTROL_FENCE && msg->context == TID_CONTEXT_CONTROL;
}

/* Call when the pending |fence| is complete. It holds until its |hold_link| is removed. Returns
 * false if no message before it is to come. */
bool fence_hold(struct client *client, const struct peer *peer, struct msg *fence);
/* Call in its turn. Destroys it. */
void fence_deliver(struct client *client, struct peer *peer, struct msg *fence);

#endif
