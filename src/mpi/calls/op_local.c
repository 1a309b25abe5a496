/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls on operations that involve no other rank. */
#include "calls/api.h"

#include "calls/arguments.h"

int api_op_commutative(struct op *op, int *commute)
{
    *commute = op->commutes ? 1 : 0;
    return MPI_SUCCESS;
}

int api_op_free(struct op **op)
{
    if (object_is_predefined(&(*op)->object))
        return FAIL(MPI_ERR_OP, "a predefined operation cannot be freed");
    op_release(*op);
    *op = NULL;
    return MPI_SUCCESS;
}

int api_reduce_local(const void *inbuf, void *inoutbuf, MPI_Count count, struct datatype *datatype,
                     struct op *op)
{
    TRY(check_items(inbuf, count, datatype));
    TRY(check_operand(inoutbuf, count, datatype, op));
    op_apply(op, inbuf, inoutbuf, (size_t)count, datatype);
    return MPI_SUCCESS;
}
