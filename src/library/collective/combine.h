/* SPDX-License-Identifier: BSD-3-Clause */
/* The plans of an allreduce: recursive doubling for short parts, and for long ones recursive
 * halving, then doubling. With a core for each member, very long parts follow collective/stripes.h.
 *
 * If it is ordered, very short parts take that way uncombined, and are combined at its end. Others
 * follow collective/ordered.h, or else each member acts as a site of its own. */
#ifndef COLLECTIVE_COMBINE_H
#define COLLECTIVE_COMBINE_H

#include "collective/planner.h"

/* Of all parts of an allreduce that is ordered without a request: less than a packet. */
enum { GATHERED_BYTES_MAX = 1024 };

void combine_allreduce(struct planner *planner);

#endif
