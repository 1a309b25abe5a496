/* SPDX-License-Identifier: BSD-3-Clause */
/* The constructors of derived datatypes. */
#include "calls/api.h"

#include "base/mem.h"
#include "calls/arguments.h"
#include "datatype/construct.h"
#include "runtime/attributes.h"
#include "runtime/types.h"

#include <stdckdint.h>
#include <string.h>

_Static_assert(ORDER_C == MPI_ORDER_C && ORDER_FORTRAN == MPI_ORDER_FORTRAN, "orders");
_Static_assert(DISTRIBUTE_BLOCK == MPI_DISTRIBUTE_BLOCK, "block");
_Static_assert(DISTRIBUTE_CYCLIC == MPI_DISTRIBUTE_CYCLIC, "cyclic");
_Static_assert(DISTRIBUTE_NONE == MPI_DISTRIBUTE_NONE, "none");
_Static_assert(DISTRIBUTE_DEFAULT_LENGTH == MPI_DISTRIBUTE_DFLT_DARG, "default");

enum { INTEGER_ARGUMENTS_MAX = 8 };

/* The arguments of a constructor. The integers are still separate numbers and arrays. */
struct arguments {
    enum combiner combiner;
    struct {
        const int *values;
        int count;
    } integers[INTEGER_ARGUMENTS_MAX];
    const MPI_Aint *addresses;
    int address_count;
    struct datatype *const *types;
    int type_count;
};

static int create(const struct arguments *arguments, struct datatype **newtype)
{
    int count = 0;
    for (int i = 0; i < INTEGER_ARGUMENTS_MAX; i++) {
        if (arguments->integers[i].count > 0 && !arguments->integers[i].values)
            return FAIL(MPI_ERR_ARG, "an array is NULL");
        if (ckd_add(&count, count, arguments->integers[i].count))
            return FAIL(MPI_ERR_COUNT, "the datatype has too many blocks");
    }
    if (arguments->address_count > 0 && !arguments->addresses)
        return FAIL(MPI_ERR_ARG, "the array of displacements is NULL");
    int *integers = mem_calloc((size_t)count, sizeof(*integers)), *next = integers;
    if (!integers)
        return FAIL_NO_MEMORY();
    for (int i = 0; i < INTEGER_ARGUMENTS_MAX; i++)
        for (int j = 0; j < arguments->integers[i].count; j++)
            *next++ = arguments->integers[i].values[j];
    const struct contents contents = {.combiner = arguments->combiner,
                                      .integer_count = count,
                                      .address_count = arguments->address_count,
                                      .type_count = arguments->type_count,
                                      .integers = integers,
                                      .addresses = (ptrdiff_t *)arguments->addresses,
                                      .types = (struct datatype **)arguments->types};
    const enum derive_result result = construct(&contents, newtype);
    mem_free(integers);
    return derive_error(result);
}

static int create_from(struct datatype *oldtype, struct arguments arguments,
                       struct datatype **newtype)
{
    arguments.types = &oldtype;
    arguments.type_count = 1;
    return create(&arguments, newtype);
}

static int check_lengths(int count, const int lengths[], int length_count)
{
    if (count < 0)
        return FAIL(MPI_ERR_COUNT, "the count is %d, and must not be negative", count);
    for (int i = 0; lengths && i < length_count; i++)
        if (lengths[i] < 0)
            return FAIL(MPI_ERR_ARG, "the length of block %d is %d, and must not be negative", i,
                        lengths[i]);
    return MPI_SUCCESS;
}

int api_type_contiguous(int count, struct datatype *oldtype, struct datatype **newtype)
{
    const struct arguments arguments = {.combiner = COMBINER_CONTIGUOUS, .integers = {{&count, 1}}};
    TRY(check_lengths(count, NULL, 0));
    return create_from(oldtype, arguments, newtype);
}

int api_type_vector(int count, int blocklength, int stride, struct datatype *oldtype,
                    struct datatype **newtype)
{
    const struct arguments arguments = {.combiner = COMBINER_VECTOR,
                                        .integers = {{&count, 1}, {&blocklength, 1}, {&stride, 1}}};
    TRY(check_lengths(count, &blocklength, 1));
    return create_from(oldtype, arguments, newtype);
}

int api_type_create_hvector(int count, int blocklength, MPI_Aint stride, struct datatype *oldtype,
                            struct datatype **newtype)
{
    const struct arguments arguments = {.combiner = COMBINER_HVECTOR,
                                        .integers = {{&count, 1}, {&blocklength, 1}},
                                        .addresses = &stride,
                                        .address_count = 1};
    TRY(check_lengths(count, &blocklength, 1));
    return create_from(oldtype, arguments, newtype);
}

int api_type_indexed(int count, const int array_of_blocklengths[],
                     const int array_of_displacements[], struct datatype *oldtype,
                     struct datatype **newtype)
{
    const struct arguments arguments = {
        .combiner = COMBINER_INDEXED,
        .integers = {{&count, 1}, {array_of_blocklengths, count}, {array_of_displacements, count}}};
    TRY(check_lengths(count, array_of_blocklengths, count));
    return create_from(oldtype, arguments, newtype);
}

int api_type_create_hindexed(int count, const int array_of_blocklengths[],
                             const MPI_Aint array_of_displacements[], struct datatype *oldtype,
                             struct datatype **newtype)
{
    const struct arguments arguments = {.combiner = COMBINER_HINDEXED,
                                        .integers = {{&count, 1}, {array_of_blocklengths, count}},
                                        .addresses = array_of_displacements,
                                        .address_count = count};
    TRY(check_lengths(count, array_of_blocklengths, count));
    return create_from(oldtype, arguments, newtype);
}

int api_type_create_indexed_block(int count, int blocklength, const int array_of_displacements[],
                                  struct datatype *oldtype, struct datatype **newtype)
{
    const struct arguments arguments = {
        .combiner = COMBINER_INDEXED_BLOCK,
        .integers = {{&count, 1}, {&blocklength, 1}, {array_of_displacements, count}}};
    TRY(check_lengths(count, &blocklength, 1));
    return create_from(oldtype, arguments, newtype);
}

int api_type_create_hindexed_block(int count, int blocklength,
                                   const MPI_Aint array_of_displacements[],
                                   struct datatype *oldtype, struct datatype **newtype)
{
    const struct arguments arguments = {.combiner = COMBINER_HINDEXED_BLOCK,
                                        .integers = {{&count, 1}, {&blocklength, 1}},
                                        .addresses = array_of_displacements,
                                        .address_count = count};
    TRY(check_lengths(count, &blocklength, 1));
    return create_from(oldtype, arguments, newtype);
}

int api_type_create_struct(int count, const int array_of_blocklengths[],
                           const MPI_Aint array_of_displacements[],
                           struct datatype **array_of_types, struct datatype **newtype)
{
    const struct arguments arguments = {.combiner = COMBINER_STRUCT,
                                        .integers = {{&count, 1}, {array_of_blocklengths, count}},
                                        .addresses = array_of_displacements,
                                        .address_count = count,
                                        .types = array_of_types,
                                        .type_count = count};
    for (int i = 0; i < count; i++)
        if (!array_of_types || !array_of_types[i])
            return FAIL(MPI_ERR_TYPE, "the datatype of block %d is MPI_DATATYPE_NULL", i);
    TRY(check_lengths(count, array_of_blocklengths, count));
    return create(&arguments, newtype);
}

static int check_shape(int ndims, int order, bool has_arrays)
{
    if (ndims < 0)
        return FAIL(MPI_ERR_COUNT, "the number of dimensions is %d, and must not be negative",
                    ndims);
    if (ndims > 0 && !has_arrays)
        return FAIL(MPI_ERR_ARG, "an array is NULL");
    if (order != MPI_ORDER_C && order != MPI_ORDER_FORTRAN)
        return FAIL(MPI_ERR_ARG, "the order is neither MPI_ORDER_C nor MPI_ORDER_FORTRAN");
    return MPI_SUCCESS;
}

int api_type_create_subarray(int ndims, const int array_of_sizes[], const int array_of_subsizes[],
                             const int array_of_starts[], int order, struct datatype *oldtype,
                             struct datatype **newtype)
{
    const struct arguments arguments = {.combiner = COMBINER_SUBARRAY,
                                        .integers = {{&ndims, 1},
                                                     {array_of_sizes, ndims},
                                                     {array_of_subsizes, ndims},
                                                     {array_of_starts, ndims},
                                                     {&order, 1}}};
    TRY(check_shape(ndims, order, array_of_sizes && array_of_subsizes && array_of_starts));
    for (int i = 0; i < ndims; i++) {
        const int size = array_of_sizes[i], length = array_of_subsizes[i];
        const int start = array_of_starts[i];
        if (length < 0 || length > size || start < 0 || start > size - length)
            return FAIL(MPI_ERR_ARG,
                        "dimension %d has %d elements, so it has no part of %d that starts at %d",
                        i, size, length, start);
    }
    return create_from(oldtype, arguments, newtype);
}

static int check_distribution(int dimension, int size, int way, int length, int processes)
{
    if (size < 0 || processes < 1)
        return FAIL(MPI_ERR_ARG, "dimension %d cannot have %d elements on %d processes", dimension,
                    size, processes);
    if (way != MPI_DISTRIBUTE_BLOCK && way != MPI_DISTRIBUTE_CYCLIC && way != MPI_DISTRIBUTE_NONE)
        return FAIL(MPI_ERR_ARG, "dimension %d has the unknown distribution %d", dimension, way);
    if (way == MPI_DISTRIBUTE_NONE || length == MPI_DISTRIBUTE_DFLT_DARG)
        return MPI_SUCCESS;
    if (length < 1 || (way == MPI_DISTRIBUTE_BLOCK && (long long)length * processes < size))
        return FAIL(MPI_ERR_ARG, "blocks of %d do not cover the %d elements of dimension %d",
                    length, size, dimension);
    return MPI_SUCCESS;
}

int api_type_create_darray(int size, int rank, int ndims, const int array_of_gsizes[],
                           const int array_of_distribs[], const int array_of_dargs[],
                           const int array_of_psizes[], int order, struct datatype *oldtype,
                           struct datatype **newtype)
{
    const struct arguments arguments = {.combiner = COMBINER_DARRAY,
                                        .integers = {{&size, 1},
                                                     {&rank, 1},
                                                     {&ndims, 1},
                                                     {array_of_gsizes, ndims},
                                                     {array_of_distribs, ndims},
                                                     {array_of_dargs, ndims},
                                                     {array_of_psizes, ndims},
                                                     {&order, 1}}};
    int error = check_shape(
        ndims, order, array_of_gsizes && array_of_distribs && array_of_dargs && array_of_psizes);
    long long grid = 1;
    for (int i = 0; !error && i < ndims && grid <= size; i++) {
        error = check_distribution(i, array_of_gsizes[i], array_of_distribs[i], array_of_dargs[i],
                                   array_of_psizes[i]);
        grid *= array_of_psizes[i];
    }
    if (error)
        return error;
    if (rank < 0 || rank >= size)
        return FAIL(MPI_ERR_ARG, "%d processes have no rank %d", size, rank);
    if (ndims > 0 && grid != size)
        return FAIL(MPI_ERR_ARG, "the grid does not have %d processes", size);
    return create_from(oldtype, arguments, newtype);
}

int api_type_create_resized(struct datatype *oldtype, MPI_Aint lb, MPI_Aint extent,
                            struct datatype **newtype)
{
    const MPI_Aint bounds[] = {lb, extent};
    const struct arguments arguments = {
        .combiner = COMBINER_RESIZED, .addresses = bounds, .address_count = 2};
    return create_from(oldtype, arguments, newtype);
}

int api_type_dup(struct datatype *oldtype, struct datatype **newtype)
{
    struct datatype *type;
    int error = create_from(oldtype, (struct arguments){.combiner = COMBINER_DUP}, &type);
    if (error)
        return error;
    error = attributes_copy(&oldtype->object, oldtype->attributes, &type->attributes);
    if (error) {
        attributes_delete(&type->object, &type->attributes);
        datatype_release(type);
        return error;
    }
    *newtype = type;
    return MPI_SUCCESS;
}

int api_type_commit(struct datatype **datatype)
{
    (*datatype)->is_committed = true;
    return MPI_SUCCESS;
}

int api_type_free(struct datatype **datatype)
{
    struct datatype *type = *datatype;
    if (datatype_is_permanent(type))
        return FAIL(MPI_ERR_TYPE, "a predefined datatype cannot be freed");
    TRY(attributes_delete(&type->object, &type->attributes));
    datatype_release(type);
    *datatype = NULL;
    return MPI_SUCCESS;
}
