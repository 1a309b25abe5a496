/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies longs to 64 bits and back. */
#include "libgpvm/longs.h"

#include "base/check.h"

#include <stdlib.h>

static int64_t widen_value(long value, int type)
{
    return type == PVM_ULONG ? (int64_t)(unsigned long)value : value;
}

static void widen_items(int64_t *to, const long *from, size_t count, int type)
{
    for (size_t i = 0; i < count; i++)
        to[i] = widen_value(from[i], type);
}

/* Returns 0, or PvmOverflow and leaves |to| as it is. */
static int narrow_items(long *to, const int64_t *from, size_t count, int type)
{
    for (size_t i = 0; i < count; i++) {
        if (widen_value((long)from[i], type) != from[i])
            return PvmOverflow;
    }
    for (size_t i = 0; i < count; i++)
        to[i] = (long)from[i];
    return 0;
}

static int64_t *make_items(size_t count)
{
    return calloc(MAX_OF(count, 1), sizeof(int64_t));
}

int longs_widen(struct call *wide, const struct call *call, const struct circle *circle)
{
    const size_t given = call_data_items(call, circle->line.members);
    const size_t room = call_result_items(call, circle->line.members);
    *wide = *call;
    wide->data = call->data ? make_items(given) : NULL;
    wide->result = make_items(room);
    if ((call->data && !wide->data) || !wide->result) {
        free(wide->data);
        free(wide->result);
        wide->data = wide->result = NULL;
        return PvmNoMem;
    }
    if (call->data)
        widen_items(wide->data, call->data, given, call->type);
    if (call_is_reduction(call))
        widen_items(wide->result, call->result, room, call->type);
    return 0;
}

int longs_narrow(const struct call *wide, const struct call *call, const struct circle *circle,
                 int status)
{
    if (status == 0)
        status = narrow_items(call->result, wide->result,
                              call_result_items(call, circle->line.members), call->type);
    free(wide->data);
    free(wide->result);
    return status;
}

int longs_combine(const struct call *call, int64_t *x, const int64_t *y, size_t count)
{
    int type = call->type, items = (int)count;
    long *both = calloc(count, 2 * sizeof(long));
    int info = both ? narrow_items(both, x, count, type) : PvmNoMem;
    if (info == 0)
        info = narrow_items(both + count, y, count, type);
    if (info == 0)
        call->function(&type, both, both + count, &items, &info);
    if (info >= 0)
        widen_items(x, both, count, call->type);
    free(both);
    return MIN_OF(info, 0);
}
