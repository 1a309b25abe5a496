/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Renewals: how a member has a majority of the voters confirm that it lives, with few messages.
 *
 * A renewal is a list of hops (members) and of piggybacked renewals. It goes round the hops in
 * their order; each hop notes that every piggybacked renewal lives and leaves its bit with it. A
 * piggybacked renewal that comes home gets off with the bits: those voters have confirmed its
 * departure (detect/lease.h). A voter whose own last departure is not quite young piggybacks when a
 * renewal comes by, so in a quiet machine one renewal serves several voters, and a round costs each
 * about two messages. Members that do not vote go in batches, past just as many voters as they
 * need.
 *
 * A renewal that is not home in time was lost, or somebody on its way is: then the member goes
 * alone by way of the leader (if it does not vote itself; its first renewals too), then it asks
 * each voter directly (renewals of one hop), and those that stay unresponsive through others (there
 * and back), until a majority has confirmed. Unresponsive voters are not on the way of the next
 * renewals.
 *
 * Renewals carry the leader's word too: when the leader is one of the hops it writes its term, each
 * hop after it that follows it leaves a bit. For a voter that is DETECT_LEADER_HEARD, for the
 * leader that piggybacks DETECT_VOTER_HEARD. So voters take care that the leader is a hop of their
 * renewals.
 */
#ifndef DETECT_RENEWAL_H
#define DETECT_RENEWAL_H

#include "detect/state.h"

/* Departs, or asks again: at round_ns or later. */
void renewal_run(struct detect *detect);
/* A renewal arrived. 0; -1: nonsense. */
int renewal_receive(struct detect *detect, uint64_t from, const struct wire_dm_renewal *message);
/* Members or voters changed, or this daemon did not run for a while: depart at once, or, for one of
 * many, within a round, so that not all ask at the same moment for ever. */
void renewal_hurry(struct detect *detect, bool spread);

#endif
