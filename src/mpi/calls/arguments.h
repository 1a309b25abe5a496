/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the arguments that many calls have. Each check returns MPI_SUCCESS or an error class. */
#ifndef CALLS_ARGUMENTS_H
#define CALLS_ARGUMENTS_H

#include "base/check.h"
#include "base/hints.h"
#include "datatype/op.h"
#include "runtime/comm.h"
#include "runtime/error.h"

#include <limits.h>
#include <stdint.h>

static inline int check_items(const void *items, MPI_Count count, const struct datatype *type)
{
    if (count < 0)
        return FAIL(MPI_ERR_COUNT, "the count %lld is negative", count);
    if (!type)
        return FAIL(MPI_ERR_TYPE, "the datatype is null");
    if (!type->is_committed)
        return FAIL(MPI_ERR_TYPE, "the datatype has not been committed");
    if (count > INT_MAX && type->size > (size_t)(PTRDIFF_MAX / count))
        return FAIL(MPI_ERR_COUNT, "the size of %lld items does not fit in an MPI_Count", count);
    if (items == MPI_IN_PLACE && count > 0)
        return FAIL(MPI_ERR_BUFFER, "MPI_IN_PLACE is not allowed for this buffer");
    if (!items && count > 0 && type->size > 0 && type->true_lb == 0)
        return FAIL(MPI_ERR_BUFFER, "the buffer is NULL");
    return MPI_SUCCESS;
}

static inline int check_operand(const void *items, MPI_Count count, const struct datatype *type,
                                const struct op *op)
{
    TRY(check_items(items, count, type));
    if (!op)
        return FAIL(MPI_ERR_OP, "the operation is null");
    if (!op_accepts(op, type))
        return FAIL(MPI_ERR_OP, "the operation is not defined for this datatype");
    return MPI_SUCCESS;
}

static inline int check_rank(int rank, int size)
{
    if (rank < 0 || rank >= size)
        return FAIL(MPI_ERR_RANK, "there is no rank %d among %d", rank, size);
    return MPI_SUCCESS;
}

static inline int check_tag(int tag)
{
    return tag < 0 ? FAIL(MPI_ERR_TAG, "the tag %d is negative", tag) : MPI_SUCCESS;
}

/* The same two for a receive or a probe. */
static inline int check_pattern(int source, int tag, const struct comm *comm)
{
    if (source != MPI_ANY_SOURCE && source != MPI_PROC_NULL)
        TRY(check_rank(source, comm->peers->size));
    return tag == MPI_ANY_TAG ? MPI_SUCCESS : check_tag(tag);
}

static inline int check_array(const void *array, int length, const char *name)
{
    if (length < 0)
        return FAIL(MPI_ERR_ARG, "the number of %s, %d, is negative", name, length);
    if (length > 0 && !array)
        return FAIL(MPI_ERR_ARG, "the array of %s is NULL", name);
    return MPI_SUCCESS;
}

static inline int check_intracomm(const struct comm *comm)
{
    return comm_is_inter(comm) ? FAIL(MPI_ERR_COMM, "an intercommunicator is not allowed here")
                               : MPI_SUCCESS;
}

static inline int check_intercomm(const struct comm *comm)
{
    return comm_is_inter(comm) ? MPI_SUCCESS : FAIL(MPI_ERR_COMM, "it needs an intercommunicator");
}

#endif
