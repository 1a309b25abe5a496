/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives the failures of the layer `datatype` their error classes and descriptions. */
#ifndef RUNTIME_TYPES_H
#define RUNTIME_TYPES_H

#include "datatype/derive.h"
#include "runtime/error.h"

#include "mpi.h"

static inline int derive_error(enum derive_result result)
{
    if (result == DERIVE_NO_MEMORY)
        return FAIL_NO_MEMORY();
    if (result == DERIVE_TOO_LARGE)
        return FAIL(MPI_ERR_ARG, "the size or extent of the datatype does not fit in an MPI_Aint");
    return MPI_SUCCESS;
}

/* |refused| is the result of external_pack() or external_unpack(). */
static inline int external_error(const struct datatype *refused)
{
    if (!refused)
        return MPI_SUCCESS;
    return FAIL(MPI_ERR_CONVERSION,
                "a value of %s cannot be represented in the %zu bytes that external32 gives it",
                refused->name, refused->external_size);
}

#endif
