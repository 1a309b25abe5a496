/* SPDX-License-Identifier: BSD-3-Clause */
/* The lean plan of a very short alltoall on several sites, which has only the messages of the
 * meeting. The parts form a matrix, with a row for each giver and a column for each taker. Rows go
 * up to the core. In each round there, two stations trade half of their columns for the other's
 * rows. Whole columns go down. */
#ifndef COLLECTIVE_TRANSPOSE_H
#define COLLECTIVE_TRANSPOSE_H

#include "collective/planner.h"

/* True if one site has most members and may be outside the core. Their many parts for each other
 * would then cross a link and come back. */
bool transpose_is_wasteful(const struct planner *planner);
void transpose_parts(struct planner *planner);

#endif
