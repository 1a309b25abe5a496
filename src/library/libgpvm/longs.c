/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies longs to 64 bits and back. */
#include "libgpvm/longs.h"

#include "base/check.h"

#include <stdlib.h>

static int64_t widened(long value, int type)
{
    return type == PVM_ULONG ? (int64_t)(unsigned long)value : value;
}

static void widen(int64_t *to, const long *from, size_t count, int type)
{
    for (size_t i = 0; i < count; i++)
        to[i] = widened(from[i], type);
}

/* Returns 0, or PvmOverflow and leaves |to| as it is. */
static int narrow(long *to, const int64_t *from, size_t count, int type)
{
    for (size_t i = 0; i < count; i++) {
        if (widened((long)from[i], type) != from[i])
            return PvmOverflow;
    }
    for (size_t i = 0; i < count; i++)
        to[i] = (long)from[i];
    return 0;
}

/* The parts that this member gives in |data|. */
static size_t given_parts(const struct call *call, const struct circle *circle)
{
    if (call_is_reduction(call))
        return 0;
    return call->operation == PLAN_ALLTOALL ? (size_t)circle->line.members : 1;
}

/* The parts that it gets in |result|. */
static size_t taken_parts(const struct call *call, const struct circle *circle)
{
    if (plan_has_root(call->operation) && circle->position > 0)
        return 0;
    return call_is_reduction(call) ? 1 : (size_t)circle->line.members;
}

static int64_t *make_parts(size_t parts, size_t count)
{
    return calloc(count, MAX_OF(parts, 1) * sizeof(int64_t));
}

int longs_widen(struct call *wide, const struct call *call, const struct circle *circle)
{
    const size_t count = (size_t)call->count, given = given_parts(call, circle);
    *wide = *call;
    wide->data = make_parts(given, count);
    wide->result = make_parts(taken_parts(call, circle), count);
    if (!wide->data || !wide->result) {
        free(wide->data);
        free(wide->result);
        wide->data = wide->result = NULL;
        return PvmNoMem;
    }
    widen(wide->data, call->data, given * count, call->type);
    if (call_is_reduction(call))
        widen(wide->result, call->result, count, call->type);
    return 0;
}

int longs_narrow(const struct call *wide, const struct call *call, const struct circle *circle,
                 int status)
{
    const size_t count = taken_parts(call, circle) * (size_t)call->count;
    if (status == 0)
        status = narrow(call->result, wide->result, count, call->type);
    free(wide->data);
    free(wide->result);
    return status;
}

int longs_combine(const struct call *call, int64_t *x, const int64_t *y, size_t count)
{
    int type = call->type, items = (int)count;
    long *both = calloc(count, 2 * sizeof(long));
    int info = both ? narrow(both, x, count, type) : PvmNoMem;
    if (info == 0)
        info = narrow(both + count, y, count, type);
    if (info == 0)
        call->function(&type, both, both + count, &items, &info);
    if (info >= 0)
        widen(x, both, count, call->type);
    free(both);
    return MIN_OF(info, 0);
}
