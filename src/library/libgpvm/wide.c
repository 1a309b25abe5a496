/* SPDX-License-Identifier: BSD-3-Clause */
/* A loop for each type and operator. */
#include "libgpvm/wide.h"

#include "pvmall.h"

#define EACH(number, item, value)                                                                  \
    for (size_t i = 0; operator == (number) && i < count; i++)                                     \
    a[i] = (item)(value)

/* Integers wrap around. Unsigned arithmetic makes that defined behaviour. */
#define COMBINER(name, item)                                                                       \
    static void name(int operator, item a[], const item b[], size_t count)                         \
    {                                                                                              \
        EACH(OPERATOR_MAX, item, b[i] > a[i] ? b[i] : a[i]);                                       \
        EACH(OPERATOR_MIN, item, b[i] < a[i] ? b[i] : a[i]);                                       \
        EACH(OPERATOR_SUM, item, (uint64_t)a[i] + (uint64_t)b[i]);                                 \
        EACH(OPERATOR_PRODUCT, item, (uint64_t)a[i] * (uint64_t)b[i]);                             \
    }

COMBINER(combine_ushort, unsigned short)
COMBINER(combine_uint, unsigned)
COMBINER(combine_int64, int64_t)
COMBINER(combine_uint64, uint64_t)

bool wide_combine(operator_f function, int type, void *x, const void *y, size_t count)
{
    const int number = type < PVM_USHORT ? 0 : wide_operator_number(function);
    if (!number)
        return false;
    if (type == PVM_USHORT)
        combine_ushort(number, x, y, count);
    else if (type == PVM_UINT)
        combine_uint(number, x, y, count);
    else if (type == PVM_INT64)
        combine_int64(number, x, y, count);
    else
        combine_uint64(number, x, y, count);
    return true;
}
