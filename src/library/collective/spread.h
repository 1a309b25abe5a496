/* SPDX-License-Identifier: BSD-3-Clause */
/* The plans that bring the same items to all members. */
#ifndef COLLECTIVE_SPREAD_H
#define COLLECTIVE_SPREAD_H

#include "collective/planner.h"

/* Brings each member's part from |source| into |buffer| of the core, in the order of the line. */
void spread_collect(struct planner *planner, enum plan_buffer buffer, enum plan_buffer source);
/* Also for uneven parts. */
void spread_allgather(struct planner *planner);

#endif
