/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates between handles and objects.
 *
 * A handle is a number in Fortran, and in MPICH's interface also in C, except that of a file. Any
 * other handle points to a pointer to the object: to the member |self|, or to the first word of an
 * exported symbol, which is NULL for a null handle. */
#ifndef ABI_HANDLE_H
#define ABI_HANDLE_H

#include "object/object.h"

#include "mpi.h"

#define EXPORTED __attribute__((visibility("default")))
/* Makes MPI_|name| a weak alias of PMPI_|name|, so that a profiler can replace it. */
#define PROFILED(name)                                                                             \
    EXPORTED extern __typeof__(PMPI_##name) MPI_##name __attribute__((weak, alias("PMPI_" #name)))

/* Return the object of a handle in C, or NULL, and the handle of an object, which may be NULL.
 * |KIND| is COMM, DATATYPE and so on. */
#define HANDLE_OBJECT(handle, KIND)                                                                \
    _Generic(MPI_##KIND##_NULL, int: handle_by_number, default: handle_by_pointer)(handle,         \
                                                                                   OBJECT_##KIND)
#define HANDLE_OF(object, KIND)                                                                    \
    _Generic(MPI_##KIND##_NULL, int: handle_as_number, default: handle_as_pointer)(                \
        object, MPI_##KIND##_NULL)

/* The same two for numbers. */
void *handle_by_number(MPI_Fint number, enum object_kind kind);
MPI_Fint handle_number(void *object, enum object_kind kind);

static inline MPI_Fint handle_as_number(void *object, MPI_Fint null)
{
    return object ? handle_number(object, ((struct object *)object)->kind) : null;
}

static inline void *handle_by_pointer(const void *handle, enum object_kind kind)
{
    return handle ? *(struct object *const *)handle : NULL;
}

static inline void *handle_as_pointer(void *object, void *null)
{
    if (!object)
        return null;
    struct object *common = object;
    return common->handle ? common->handle : common;
}

#endif
