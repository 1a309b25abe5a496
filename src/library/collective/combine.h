/* SPDX-License-Identifier: BSD-3-Clause */
/* The plans of an allreduce. */
#ifndef COLLECTIVE_COMBINE_H
#define COLLECTIVE_COMBINE_H

#include "collective/planner.h"

/* Of all parts of an allreduce that is ordered without a request: less than a packet. */
enum { GATHERED_BYTES_MAX = 1024 };

void combine_allreduce(struct planner *planner);

#endif
