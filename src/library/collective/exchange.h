/* SPDX-License-Identifier: BSD-3-Clause */
/* The plans in which each part has one receiver. */
#ifndef COLLECTIVE_EXCHANGE_H
#define COLLECTIVE_EXCHANGE_H

#include "collective/planner.h"

void exchange_alltoall(struct planner *planner);
void exchange_alltoallv(struct planner *planner);

#endif
