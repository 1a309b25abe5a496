/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls on datatypes that MPI 3.0 has removed, and that older programs still make. In Fortran
 * their addresses are plain integers. */
#include "calls/api.h"

#include "datatype/datatype.h"
#include "runtime/error.h"

#include <limits.h>
#include <stdint.h>

int api_type_extent(struct datatype *datatype, MPI_Aint *extent)
{
    *extent = datatype->extent;
    return MPI_SUCCESS;
}

int api_type_lb(struct datatype *datatype, MPI_Aint *displacement)
{
    *displacement = datatype->lb;
    return MPI_SUCCESS;
}

int api_type_ub(struct datatype *datatype, MPI_Aint *displacement)
{
    *displacement = datatype->lb + datatype->extent;
    return MPI_SUCCESS;
}

static int narrow(MPI_Aint value, int *to)
{
    if (value < INT_MIN || value > INT_MAX)
        return FAIL(MPI_ERR_ARG, "%td does not fit in an INTEGER; use MPI_TYPE_GET_EXTENT", value);
    *to = (int)value;
    return MPI_SUCCESS;
}

int api_fortran_type_extent(struct datatype *datatype, int *extent)
{
    return narrow(datatype->extent, extent);
}

int api_fortran_type_lb(struct datatype *datatype, int *displacement)
{
    return narrow(datatype->lb, displacement);
}

int api_fortran_type_ub(struct datatype *datatype, int *displacement)
{
    return narrow(datatype->lb + datatype->extent, displacement);
}

/* An INTEGER holds only the lower half of an address. That is enough for the difference between
 * two members of a structure, which is what programs use the call for. */
int api_fortran_address(const void *location, int *address)
{
    *address = (int)(uint32_t)(uintptr_t)location;
    return MPI_SUCCESS;
}

int api_fortran_type_hvector(int count, int blocklength, int stride, struct datatype *oldtype,
                             struct datatype **newtype)
{
    return api_type_create_hvector(count, blocklength, stride, oldtype, newtype, false);
}

int api_fortran_type_hindexed(int count, struct counts lengths, struct counts displacements,
                              struct datatype *oldtype, struct datatype **newtype)
{
    return api_type_create_hindexed(count, lengths, displacements, oldtype, newtype, false);
}

int api_fortran_type_struct(int count, struct counts lengths, struct counts displacements,
                            struct datatype **types, struct datatype **newtype)
{
    return api_type_create_struct(count, lengths, displacements, types, newtype, false);
}
