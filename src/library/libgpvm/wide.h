/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's operators for the unsigned and 64-bit types of pvm_allreduce(). PvmSum() and its
 * kin cannot do this themselves, since in PVM 3.4 they refuse those types (API-78). */
#ifndef LIBGPVM_WIDE_H
#define LIBGPVM_WIDE_H

#include "libgpvm/planned.h"

#include "pvm3.h"

enum { OPERATOR_MAX = 1, OPERATOR_MIN, OPERATOR_SUM, OPERATOR_PRODUCT };

/* One of those for the library's operators, which may get any range of the items; else 0. */
static inline int wide_operator_number(operator_f function)
{
    if (function == PvmSum)
        return OPERATOR_SUM;
    if (function == PvmMax)
        return OPERATOR_MAX;
    if (function == PvmMin)
        return OPERATOR_MIN;
    return function == PvmProduct ? OPERATOR_PRODUCT : 0;
}

/* Makes x = x op y. Returns false, and does nothing, for another operator or type. Longs must
 * come as libgpvm/longs.h has them. */
bool wide_combine(operator_f function, int type, void *x, const void *y, size_t count);

#endif
