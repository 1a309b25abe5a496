/* SPDX-License-Identifier: BSD-3-Clause */
/* The plan of a long allreduce in which all members share the work, for sites that have a core for
 * each member. It needs more processor time in all than the plans in which leaders do the work.
 *
 * Those plans combine the parts along a tree, and this one follows the same tree, so the result has
 * the same bits. The members of a site below a node cut the items into equal *stripes*, one each.
 * Where a node spans sites, each *slice* of the items is combined at one of them, as in
 * collective/ordered.h. The sites then exchange their slices stripe by stripe, and in each site the
 * result goes back down the tree. */
#ifndef COLLECTIVE_STRIPES_H
#define COLLECTIVE_STRIPES_H

#include "collective/planner.h"

/* Returns false, and adds no step, if another plan is better or the task forbids this one. */
bool stripes_allreduce(struct planner *planner);

#endif
