/* SPDX-License-Identifier: BSD-3-Clause */
/* Memory may be NULL where it has no items. */
#include "libgpvm/counts.h"

#include "pvm3.h"

static bool are_valid(const int *counts, int members)
{
    for (int i = 0; counts && i < members; i++) {
        if (counts[i] < 0)
            return false;
    }
    return counts != NULL;
}

static const char *find_invalid_argument(const struct call *call, int members)
{
    if (!are_valid(call->counts, members) ||
        (call->operation == PLAN_ALLTOALLV ? !are_valid(call->data_counts, members)
                                           : call->count < 0))
        return "a count is negative or the counts are NULL; give one of at least 0 for each member";
    if (!items_size(call->type))
        return "the type must be one of those in pvm_allreduce(3)";
    if (call->tag < 0)
        return "the tag must be at least 0";
    if ((!call->data && call_data_items(call, members) > 0) ||
        (!call->result && call_result_items(call, members) > 0))
        return "the data or the result is NULL, but must point to memory unless its counts are 0";
    return NULL;
}

int counts_check(const struct call *call, const struct circle *circle, const char **reason)
{
    const int own = circle->line.instances[circle->position];
    *reason = find_invalid_argument(call, circle->line.members);
    if (*reason)
        return PvmBadParam;
    const int given = call->operation == PLAN_ALLTOALLV ? call->data_counts[own] : call->count;
    if (given == call->counts[own])
        return 0;
    *reason = "this task gives itself another count than it expects; the counts are in the order "
              "of the members' numbers";
    return PvmMismatch;
}
