/* SPDX-License-Identifier: BSD-3-Clause */
/* A drawn call of sim/plans.c, and the parts that its members give each other. */
#ifndef SIM_PLAN_PARTS_H
#define SIM_PLAN_PARTS_H

#include "collective/plan.h"

enum { SEATS_MAX = 90 };

struct call {
    enum plan_operation operation;
    size_t count;
    size_t item_bytes;
    bool is_whole, is_ordered;
    bool is_even; /* all parts have |count| items, whatever the operation */
    int root;
    int miscounted; /* 1 + the member of which an uneven call expects one item too many, or 0 */
};

static inline uint64_t mix(uint64_t a, uint64_t b)
{
    const uint64_t mixed = (a * 3 + b + 1) * UINT64_C(0x9e3779b97f4a7c15);
    return mixed ^ mixed >> 29;
}

/* Item |index| of the data of |instance| in call |number|. A sum of these is easy to predict. */
static inline uint64_t datum(int number, int instance, size_t index)
{
    return mix((uint64_t)number, (uint64_t)instance) * (2 * index + 1);
}

static inline bool is_reduction(const struct call *call)
{
    return call->operation == PLAN_ALLREDUCE;
}

/* The items that |giver| has for |taker| in an exchange. Uneven ones are often none. */
static inline size_t part_count(const struct call *call, int giver, int taker)
{
    const bool gathers = call->operation == PLAN_GATHERV;
    if ((plan_has_root(call->operation) && (gathers ? taker : giver) != call->root) ||
        (call->operation == PLAN_BROADCAST && taker == giver))
        return 0;
    if (!plan_is_uneven(call->operation) || call->is_even)
        return call->count;
    const int pair = giver * SEATS_MAX + (plan_is_pairwise(call->operation) ? taker : 0);
    return mix(call->count, (uint64_t)pair) % (call->count + 1);
}

static inline bool deals(const struct call *call)
{
    return call->operation == PLAN_ALLTOALL || call->operation == PLAN_ALLTOALLV ||
           call->operation == PLAN_SCATTERV;
}

/* The items before that part in the data of |giver|. */
static inline size_t part_start(const struct call *call, int giver, int taker)
{
    if (!deals(call))
        return 0;
    if (call->operation == PLAN_ALLTOALL || call->is_even)
        return (size_t)taker * call->count;
    size_t start = 0;
    for (int i = 0; i < taker; i++)
        start += part_count(call, giver, i);
    return start;
}

#endif
