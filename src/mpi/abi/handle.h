/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates between handles and objects.
 *
 * A handle in C points to a pointer to the object: to the member |self|, or to the first word of an
 * exported symbol, which is NULL for a null handle. A handle in Fortran is the object's number. */
#ifndef ABI_HANDLE_H
#define ABI_HANDLE_H

#include "object/object.h"

#include "mpi.h"

#define EXPORTED __attribute__((visibility("default")))
/* Makes MPI_|name| a weak alias of PMPI_|name|, so that a profiler can replace it. */
#define PROFILED(name)                                                                             \
    EXPORTED extern __typeof__(PMPI_##name) MPI_##name __attribute__((weak, alias("PMPI_" #name)))

static inline void *handle_object(const void *handle)
{
    return handle ? *(struct object *const *)handle : NULL;
}

/* Returns |null| if |object| is NULL. */
static inline void *handle_of(void *object, void *null)
{
    if (!object)
        return null;
    struct object *common = object;
    return common->handle ? common->handle : common;
}

/* The handle in Fortran. |object| may be NULL. */
MPI_Fint handle_number(void *object, enum object_kind kind);

#endif
