/* SPDX-License-Identifier: BSD-3-Clause */
/* The operators of pvm_reduce() (API-78): x = x op y, item by item. */
#include "libgpvm/extremes.h"

#include "pvm3.h"

#include <math.h>

/* A program that is linked statically may have its own. */
#pragma weak PvmMax
#pragma weak PvmMin
#pragma weak PvmProduct
#pragma weak PvmSum

struct float_pair {
    float re, im;
};

struct double_pair {
    double re, im;
};

/* True if b replaces a. A NaN gives way to any number, or it would hide those that come after it.
 * Complex numbers are compared by their modulus. */
#define REAL_WINS(op) ((b[i] op a[i]) || isnan(a[i]))
#define PAIR_WINS(op)                                                                              \
    (modulus_compare(b[i].re, b[i].im, a[i].re, a[i].im) op 0 || isunordered(a[i].re, a[i].im))

#define EACH(type, statement)                                                                      \
    do {                                                                                           \
        type *a = x;                                                                               \
        const type *b = y;                                                                         \
        for (int i = 0; i < *count; i++)                                                           \
            statement;                                                                             \
    } while (0)

#define CHOOSE(type, b_wins) EACH(type, a[i] = (b_wins) ? b[i] : a[i])

#define COMPARE(op)                                                                                \
    switch (*type) {                                                                               \
    case PVM_BYTE:                                                                                 \
        CHOOSE(signed char, b[i] op a[i]);                                                         \
        break;                                                                                     \
    case PVM_SHORT:                                                                                \
        CHOOSE(short, b[i] op a[i]);                                                               \
        break;                                                                                     \
    case PVM_INT:                                                                                  \
        CHOOSE(int, b[i] op a[i]);                                                                 \
        break;                                                                                     \
    case PVM_LONG:                                                                                 \
        CHOOSE(long, b[i] op a[i]);                                                                \
        break;                                                                                     \
    case PVM_FLOAT:                                                                                \
        CHOOSE(float, REAL_WINS(op));                                                              \
        break;                                                                                     \
    case PVM_DOUBLE:                                                                               \
        CHOOSE(double, REAL_WINS(op));                                                             \
        break;                                                                                     \
    case PVM_CPLX:                                                                                 \
        CHOOSE(struct float_pair, PAIR_WINS(op));                                                  \
        break;                                                                                     \
    case PVM_DCPLX:                                                                                \
        CHOOSE(struct double_pair, PAIR_WINS(op));                                                 \
        break;                                                                                     \
    default:                                                                                       \
        *info = PvmBadParam;                                                                       \
        return;                                                                                    \
    }                                                                                              \
    *info = PvmOk

void PvmMax(int *type, void *x, void *y, int *count, int *info)
{
    COMPARE(>);
}

void PvmMin(int *type, void *x, void *y, int *count, int *info)
{
    COMPARE(<);
}

#define ADD_PAIRS(pair) (a[i].re += b[i].re, a[i].im += b[i].im)
#define MULTIPLY_PAIRS(pair)                                                                       \
    (a[i] = (pair){a[i].re * b[i].re - a[i].im * b[i].im, a[i].re * b[i].im + a[i].im * b[i].re})

/* Integers wrap around. Unsigned arithmetic makes that defined behaviour. */
#define CALCULATE(op, pairs)                                                                       \
    *info = PvmOk;                                                                                 \
    switch (*type) {                                                                               \
    case PVM_SHORT:                                                                                \
        EACH(unsigned short, a[i] = (unsigned short)((unsigned)a[i] op b[i]));                     \
        break;                                                                                     \
    case PVM_INT:                                                                                  \
        EACH(unsigned, a[i] = a[i] op b[i]);                                                       \
        break;                                                                                     \
    case PVM_LONG:                                                                                 \
        EACH(unsigned long, a[i] = a[i] op b[i]);                                                  \
        break;                                                                                     \
    case PVM_FLOAT:                                                                                \
        EACH(float, a[i] = a[i] op b[i]);                                                          \
        break;                                                                                     \
    case PVM_DOUBLE:                                                                               \
        EACH(double, a[i] = a[i] op b[i]);                                                         \
        break;                                                                                     \
    case PVM_CPLX:                                                                                 \
        EACH(struct float_pair, pairs(struct float_pair));                                         \
        break;                                                                                     \
    case PVM_DCPLX:                                                                                \
        EACH(struct double_pair, pairs(struct double_pair));                                       \
        break;                                                                                     \
    default:                                                                                       \
        *info = PvmBadParam;                                                                       \
    }

void PvmSum(int *type, void *x, void *y, int *count, int *info)
{
    CALCULATE(+, ADD_PAIRS)
}

void PvmProduct(int *type, void *x, void *y, int *count, int *info)
{
    CALCULATE(*, MULTIPLY_PAIRS)
}
