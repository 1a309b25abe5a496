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

static bool has_valid_counts(const struct call *call, int members, bool is_root)
{
    const enum plan_operation operation = call->operation;
    const bool takes_of_all = !plan_has_root(operation) || (operation == PLAN_GATHERV && is_root);
    const bool deals = operation == PLAN_ALLTOALLV || (operation == PLAN_SCATTERV && is_root);
    return call->count >= 0 && (!takes_of_all || are_valid(call->counts, members)) &&
           (!deals || are_valid(call->data_counts, members));
}

static const char *find_invalid_argument(const struct call *call, int members, bool is_root)
{
    if (!has_valid_counts(call, members, is_root))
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
    const int own = circle_own_instance(circle), root = call->root;
    if (root < 0 || root >= circle->count || !circle->tids[root]) {
        *reason = "no member has the number of the root; pass the root's number in this group, and "
                  "not its tid or its number in another group";
        return PvmNoInst;
    }
    *reason = find_invalid_argument(call, circle->line.members, own == root);
    if (*reason)
        return PvmBadParam;
    const int given = call->data_counts ? call->data_counts[own] : call->count;
    if (given == (call->counts ? call->counts[own] : call->count))
        return 0;
    *reason = "this task gives itself another count than it expects; the counts are in the order "
              "of the members' numbers";
    return PvmMismatch;
}
