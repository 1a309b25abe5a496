/* SPDX-License-Identifier: BSD-3-Clause */
/* The lease, and the proof that it ends before its holder is removed for silence. Private to this
 * folder. Names in capitals are times of times.h.
 *
 * A member sends a renewal at time s, its "departure". When a majority of the voters has confirmed
 * departures at s or later, the lease lasts until s + LEASE on the member's clock. An expired lease
 * is never extended. The member acts under a new one only after the log shows that it was not
 * removed (core/hosts/suspend.h proves that part).
 *
 * Claim: when the leader removes X for silence, X has no lease.
 *
 * The verdict states that at one time T0, each voter w of a majority had last heard from X at U(w)
 * <= T0 - REMOVE. U(w) is never too early: w reports the silence in running time, the leader counts
 * back from the answer's arrival, and the question left at T0 or later. Suppose X had a lease at
 * T0, from departure s. The two majorities share a voter w, which heard from X after s. If X's
 * clock runs at 0.97 of real speed or faster, then
 *     T0 - LEASE / 0.97 <= s <= U(w) <= T0 - REMOVE,
 * which contradicts LEASE / 0.97 < REMOVE. Terms play no part, so a new leader need not wait.
 *
 * X may still use an old configuration C(k). A majority of C(k) knew its successor before any
 * leader used that alone, and:
 * - A voter does not confirm a member whose configuration it replaced more than STALE_VOTERS ago.
 *   So leases under C(k) begin at most that long after its end.
 * - The leader needs a majority in each configuration of the last OLD_VOTERS, back to the newest
 *   that X is known to have. A voter with a death notice counts as not having heard from X since
 *   its removal. Other former voters do not count: one that is cut off may still confirm X.
 * - A configuration that was never committed is joint, so its majorities include one of its
 *   predecessor.
 *
 * Not covered: a leader that joined less than OLD_VOTERS ago does not know earlier configurations.
 * It can err if X uses one and all voters that confirmed X have lost their vote since. Waiting
 * instead would keep hosts that die early in the table, and stall their children in the log's tree.
 *
 * A voter whose own lease is stale may be the one that is cut off. It reports no silence, and
 * subtracts the gap afterwards. */
#ifndef DETECT_LEASE_H
#define DETECT_LEASE_H

#include "detect/state.h"

/* The configuration in force, NULL before the first. */
const struct voters *voters_now(const struct detect *detect);
/* Do the voters for which |counts| is true form a majority of the weight, in both sets? */
bool voters_majority(const struct voters *voters,
                     bool (*counts)(const void *context, uint64_t id), const void *context);
/* This member alone is a majority. */
bool voters_alone(const struct detect *detect);
/* May we confirm a member whose newest configuration is |index|? */
bool voters_may_confirm(const struct detect *detect, uint64_t index);
/* A verdict on a member that knew configuration |index| needs majorities in detect->voters from the
 * returned position on. */
size_t voters_needed_from(const struct detect *detect, uint64_t index);
/* Copies a configuration. Returns -1 without memory. */
int voters_set(struct detect *detect, const struct detect_voter *list, size_t count,
               uint64_t index);

/* Ends an expired lease. Every entry point calls this before it handles its input. */
void lease_expire(struct detect *detect);
/* Recomputes the lease after members, voters or confirmations changed. */
void lease_update(struct detect *detect);
/* This member did not run, or had no lease, for |gap_ns| until now. */
void lease_note_gap(struct detect *detect, uint64_t gap_ns);
/* True if no majority has confirmed this member for IN_TOUCH, or a long gap has just ended. */
bool lease_is_stale(const struct detect *detect);

#endif
