/* SPDX-License-Identifier: BSD-3-Clause */
/* The plans in which each part has one receiver.
 *
 * A part goes straight to its receiver: a short one while the members meet, a long one after that,
 * and an empty one not at all. The very short parts of an alltoall follow collective/transpose.h.
 *
 * Without lean plans all parts follow a meeting, very short ones by Bruck's algorithm, and an
 * alltoallv closes. */
#ifndef COLLECTIVE_EXCHANGE_H
#define COLLECTIVE_EXCHANGE_H

#include "collective/planner.h"

void exchange_alltoall(struct planner *planner);
/* For the pairwise operations. */
void exchange_uneven(struct planner *planner);

#endif
