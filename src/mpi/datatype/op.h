/* SPDX-License-Identifier: BSD-3-Clause */
/* The operations of reductions. */
#ifndef DATATYPE_OP_H
#define DATATYPE_OP_H

#include "datatype/datatype.h"

struct op {
    struct object object;
    bool commutes;
    /* Only the program's operations have these. |invoke| calls |function| in its language. */
    void (*invoke)(const struct op *op, void *in, void *inout, int count, struct datatype *type);
    void (*function)(void);
};

struct op *op_band(void);
struct op *op_max(void);
struct op *op_sum(void);
void op_release(struct op *op);
/* False if a predefined |op| is not defined for |type|. */
bool op_accepts(const struct op *op, const struct datatype *type);
/* inout = in op inout, for |count| items in their layout in memory. */
void op_apply(const struct op *op, const void *in, void *inout, size_t count,
              struct datatype *type);

#endif
