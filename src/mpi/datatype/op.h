/* SPDX-License-Identifier: BSD-3-Clause */
/* The operations of reductions. */
#ifndef DATATYPE_OP_H
#define DATATYPE_OP_H

#include "datatype/datatype.h"

enum op_index {
#define OP(name) OP_##name,
#include "datatype/ops.def"
#undef OP
    OPS_PREDEFINED
};

struct op {
    struct object object;
    bool commutes;
    /* Only the program's operations have these. |invoke| calls |function| in its language. */
    void (*invoke)(const struct op *op, void *in, void *inout, int count, struct datatype *type);
    void (*function)(void);
};

extern struct op op_predefined[OPS_PREDEFINED];

static inline struct op *op_band(void)
{
    return &op_predefined[OP_BAND];
}

static inline struct op *op_max(void)
{
    return &op_predefined[OP_MAX];
}

static inline struct op *op_sum(void)
{
    return &op_predefined[OP_SUM];
}

/* Call it with target_has_avx2() of system/target.h, before any other thread reduces. */
void op_use_wide_vectors(bool is_possible);
void op_release(struct op *op);
/* False if a predefined |op| is not defined for the elements of |type|, or if they differ. */
bool op_accepts(const struct op *op, const struct datatype *type);
/* inout = in op inout, for |count| items in their layout in memory. */
void op_apply(const struct op *op, const void *in, void *inout, size_t count,
              struct datatype *type);
/* The same for a predefined |op| and a predefined |element|. */
void op_apply_to_array(const struct op *op, const void *in, void *inout, size_t count,
                       const struct datatype *element);

#endif
