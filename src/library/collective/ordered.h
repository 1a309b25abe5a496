/* SPDX-License-Identifier: BSD-3-Clause */
/* The lean plans of an ordered allreduce.
 *
 * Its order is a binary tree over the members by instance. A *block* of some members is a largest
 * subtree that has no others. A site can combine each of its blocks alone; it has few if its
 * members have consecutive instances.
 *
 * Short parts follow the meeting, and each message has the blocks that its sender has heard of.
 * Long parts are cut into a *slice* for each site. A slice climbs the tree, crosses as few links as
 * that order allows, and ends at its site, which passes it to the others. */
#ifndef COLLECTIVE_ORDERED_H
#define COLLECTIVE_ORDERED_H

#include "collective/planner.h"

/* |is_halved|: the operands have the order of recursive halving. Returns false, and adds no step,
 * if no lean plan is better or allowed. */
bool ordered_allreduce(struct planner *planner, bool is_halved);

#endif
