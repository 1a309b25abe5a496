/* SPDX-License-Identifier: BSD-3-Clause */
/* The constructors of derived datatypes. */
#include "calls/api.h"

#include "base/mem.h"
#include "calls/arguments.h"
#include "calls/type_contents.h"
#include "datatype/construct.h"
#include "runtime/attributes.h"
#include "runtime/types.h"

#include <stdckdint.h>

enum { INTEGER_ARGUMENTS_MAX = 8 };
/* The sums of an array's indexes do not overflow below this size. */
static constexpr MPI_Count DIMENSION_MAX = (MPI_Count)1 << 61;

struct numbers {
    struct counts values;
    MPI_Count count;
};

#define ONE(number) {counts_of_wide(&(MPI_Count){number}), 1}

/* The arguments of a constructor. The integers are still separate numbers and arrays. */
struct arguments {
    enum combiner combiner;
    bool is_large;
    struct numbers integers[INTEGER_ARGUMENTS_MAX], addresses;
    struct datatype *const *types;
    MPI_Count type_count;
};

static int add_length(struct numbers numbers, int *total)
{
    if (numbers.count > 0 && !numbers.values.values)
        return FAIL(MPI_ERR_ARG, "an array is NULL");
    if (ckd_add(total, *total, numbers.count))
        return FAIL(MPI_ERR_COUNT, "the datatype has too many blocks");
    return MPI_SUCCESS;
}

static ptrdiff_t *append(ptrdiff_t *next, struct numbers numbers)
{
    for (ptrdiff_t i = 0; i < numbers.count; i++)
        *next++ = counts_at(numbers.values, i);
    return next;
}

static int create(const struct arguments *arguments, struct datatype **newtype)
{
    struct contents contents = {.combiner = arguments->combiner,
                                .is_large = arguments->is_large,
                                .address_count = (int)arguments->addresses.count,
                                .type_count = (int)arguments->type_count,
                                .types = (struct datatype **)arguments->types};
    for (int i = 0; i < INTEGER_ARGUMENTS_MAX; i++)
        TRY(add_length(arguments->integers[i], &contents.integer_count));
    int total = contents.integer_count;
    TRY(add_length(arguments->addresses, &total));
    contents.integers = mem_calloc((size_t)total, sizeof(*contents.integers));
    if (!contents.integers)
        return FAIL_NO_MEMORY();
    contents.addresses = contents.integers;
    for (int i = 0; i < INTEGER_ARGUMENTS_MAX; i++)
        contents.addresses = append(contents.addresses, arguments->integers[i]);
    append(contents.addresses, arguments->addresses);
    for (int i = 0; i < contents.integer_count; i++)
        contents.integers[i] = contents_translate(&contents, i, contents.integers[i], true);
    const enum derive_result result = construct(&contents, newtype);
    mem_free(contents.integers);
    return derive_error(result);
}

static int create_from(struct datatype *oldtype, struct arguments arguments,
                       struct datatype **newtype)
{
    arguments.types = &oldtype;
    arguments.type_count = 1;
    return create(&arguments, newtype);
}

/* A constructor of blocks has their number and their lengths as its first arguments. */
static int check_lengths(const struct arguments *arguments)
{
    const ptrdiff_t count = counts_at(arguments->integers[0].values, 0);
    const struct numbers lengths = arguments->integers[1];
    if (count < 0)
        return FAIL(MPI_ERR_COUNT, "the count is %td, and must not be negative", count);
    for (ptrdiff_t i = 0; lengths.values.values && i < lengths.count; i++)
        if (counts_at(lengths.values, i) < 0)
            return FAIL(MPI_ERR_ARG, "the length of block %td is %td, and must not be negative", i,
                        counts_at(lengths.values, i));
    return MPI_SUCCESS;
}

static int create_blocks(struct datatype *oldtype, const struct arguments *arguments,
                         struct datatype **newtype)
{
    TRY(check_lengths(arguments));
    return create_from(oldtype, *arguments, newtype);
}

int api_type_contiguous(MPI_Count count, struct datatype *oldtype, struct datatype **newtype,
                        bool is_large)
{
    const struct arguments arguments = {
        .combiner = COMBINER_CONTIGUOUS, .is_large = is_large, .integers = {ONE(count)}};
    return create_blocks(oldtype, &arguments, newtype);
}

int api_type_vector(MPI_Count count, MPI_Count length, MPI_Count stride, struct datatype *oldtype,
                    struct datatype **newtype, bool is_large)
{
    const struct arguments arguments = {.combiner = COMBINER_VECTOR,
                                        .is_large = is_large,
                                        .integers = {ONE(count), ONE(length), ONE(stride)}};
    return create_blocks(oldtype, &arguments, newtype);
}

int api_type_create_hvector(MPI_Count count, MPI_Count length, MPI_Aint stride,
                            struct datatype *oldtype, struct datatype **newtype, bool is_large)
{
    const struct arguments arguments = {.combiner = COMBINER_HVECTOR,
                                        .is_large = is_large,
                                        .integers = {ONE(count), ONE(length)},
                                        .addresses = ONE(stride)};
    return create_blocks(oldtype, &arguments, newtype);
}

int api_type_indexed(MPI_Count count, struct counts lengths, struct counts displacements,
                     struct datatype *oldtype, struct datatype **newtype, bool is_large)
{
    const struct arguments arguments = {
        .combiner = COMBINER_INDEXED,
        .is_large = is_large,
        .integers = {ONE(count), {lengths, count}, {displacements, count}}};
    return create_blocks(oldtype, &arguments, newtype);
}

int api_type_create_hindexed(MPI_Count count, struct counts lengths, struct counts displacements,
                             struct datatype *oldtype, struct datatype **newtype, bool is_large)
{
    const struct arguments arguments = {.combiner = COMBINER_HINDEXED,
                                        .is_large = is_large,
                                        .integers = {ONE(count), {lengths, count}},
                                        .addresses = {displacements, count}};
    return create_blocks(oldtype, &arguments, newtype);
}

int api_type_create_indexed_block(MPI_Count count, MPI_Count length, struct counts displacements,
                                  struct datatype *oldtype, struct datatype **newtype,
                                  bool is_large)
{
    const struct arguments arguments = {
        .combiner = COMBINER_INDEXED_BLOCK,
        .is_large = is_large,
        .integers = {ONE(count), ONE(length), {displacements, count}}};
    return create_blocks(oldtype, &arguments, newtype);
}

int api_type_create_hindexed_block(MPI_Count count, MPI_Count length, struct counts displacements,
                                   struct datatype *oldtype, struct datatype **newtype,
                                   bool is_large)
{
    const struct arguments arguments = {.combiner = COMBINER_HINDEXED_BLOCK,
                                        .is_large = is_large,
                                        .integers = {ONE(count), ONE(length)},
                                        .addresses = {displacements, count}};
    return create_blocks(oldtype, &arguments, newtype);
}

int api_type_create_struct(MPI_Count count, struct counts lengths, struct counts displacements,
                           struct datatype **types, struct datatype **newtype, bool is_large)
{
    const struct arguments arguments = {.combiner = COMBINER_STRUCT,
                                        .is_large = is_large,
                                        .integers = {ONE(count), {lengths, count}},
                                        .addresses = {displacements, count},
                                        .types = types,
                                        .type_count = count};
    for (MPI_Count i = 0; i < count; i++)
        if (!types || !types[i])
            return FAIL(MPI_ERR_TYPE, "the datatype of block %lld is MPI_DATATYPE_NULL", i);
    TRY(check_lengths(&arguments));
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

int api_type_create_subarray(int ndims, struct counts sizes, struct counts lengths,
                             struct counts starts, int order, struct datatype *oldtype,
                             struct datatype **newtype, bool is_large)
{
    const struct arguments arguments = {
        .combiner = COMBINER_SUBARRAY,
        .is_large = is_large,
        .integers = {ONE(ndims), {sizes, ndims}, {lengths, ndims}, {starts, ndims}, ONE(order)}};
    TRY(check_shape(ndims, order, sizes.values && lengths.values && starts.values));
    for (int i = 0; i < ndims; i++) {
        const ptrdiff_t size = counts_at(sizes, i), length = counts_at(lengths, i);
        const ptrdiff_t start = counts_at(starts, i);
        if (size > DIMENSION_MAX)
            return derive_error(DERIVE_TOO_LARGE);
        if (length < 0 || length > size || start < 0 || start > size - length)
            return FAIL(
                MPI_ERR_ARG,
                "dimension %d has %td elements, so it has no part of %td that starts at %td", i,
                size, length, start);
    }
    return create_from(oldtype, arguments, newtype);
}

static int check_distribution(int dimension, ptrdiff_t size, int way, int length, int processes)
{
    if (size < 0 || size > DIMENSION_MAX || processes < 1)
        return FAIL(MPI_ERR_ARG, "dimension %d cannot have %td elements on %d processes", dimension,
                    size, processes);
    if (way != MPI_DISTRIBUTE_BLOCK && way != MPI_DISTRIBUTE_CYCLIC && way != MPI_DISTRIBUTE_NONE)
        return FAIL(MPI_ERR_ARG, "dimension %d has the unknown distribution %d", dimension, way);
    if (way == MPI_DISTRIBUTE_NONE || length == MPI_DISTRIBUTE_DFLT_DARG)
        return MPI_SUCCESS;
    if (length < 1 || (way == MPI_DISTRIBUTE_BLOCK && (long long)length * processes < size))
        return FAIL(MPI_ERR_ARG, "blocks of %d do not cover the %td elements of dimension %d",
                    length, size, dimension);
    return MPI_SUCCESS;
}

int api_type_create_darray(int size, int rank, int ndims, struct counts sizes, const int ways[],
                           const int lengths[], const int processes[], int order,
                           struct datatype *oldtype, struct datatype **newtype, bool is_large)
{
    const struct arguments arguments = {.combiner = COMBINER_DARRAY,
                                        .is_large = is_large,
                                        .integers = {ONE(size),
                                                     ONE(rank),
                                                     ONE(ndims),
                                                     {sizes, ndims},
                                                     {counts_of_ints(ways), ndims},
                                                     {counts_of_ints(lengths), ndims},
                                                     {counts_of_ints(processes), ndims},
                                                     ONE(order)}};
    TRY(check_shape(ndims, order, sizes.values && ways && lengths && processes));
    long long grid = 1;
    for (int i = 0; i < ndims && grid <= size; i++) {
        TRY(check_distribution(i, counts_at(sizes, i), ways[i], lengths[i], processes[i]));
        grid *= processes[i];
    }
    if (rank < 0 || rank >= size)
        return FAIL(MPI_ERR_ARG, "%d processes have no rank %d", size, rank);
    if (ndims > 0 && grid != size)
        return FAIL(MPI_ERR_ARG, "the grid does not have %d processes", size);
    return create_from(oldtype, arguments, newtype);
}

int api_type_create_resized(struct datatype *oldtype, MPI_Aint lb, MPI_Aint extent,
                            struct datatype **newtype, bool is_large)
{
    const MPI_Aint bounds[] = {lb, extent};
    const struct arguments arguments = {.combiner = COMBINER_RESIZED,
                                        .is_large = is_large,
                                        .addresses = {counts_of_wide(bounds), 2}};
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
