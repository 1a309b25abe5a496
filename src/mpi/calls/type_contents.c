/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives the program the arguments from which it has made a datatype (MPI 4.0, section 5.1.13). */
#include "calls/type_contents.h"

#include "calls/api.h"
#include "datatype/construct.h"
#include "runtime/types.h"

static_assert(MPI_ORDER_FORTRAN - MPI_ORDER_C == ORDER_FORTRAN);
static_assert(MPI_DISTRIBUTE_CYCLIC - MPI_DISTRIBUTE_BLOCK == DISTRIBUTE_CYCLIC);
static_assert(MPI_DISTRIBUTE_NONE - MPI_DISTRIBUTE_BLOCK == DISTRIBUTE_NONE);

/* The integers of a darray are size, rank, number of dimensions, four arrays and the order. */
enum { DARRAY_HEAD = 3 };
enum { DARRAY_SIZES, DARRAY_WAYS, DARRAY_LENGTHS };

static const int combiners[] = {
    [COMBINER_DUP] = MPI_COMBINER_DUP,
    [COMBINER_CONTIGUOUS] = MPI_COMBINER_CONTIGUOUS,
    [COMBINER_VECTOR] = MPI_COMBINER_VECTOR,
    [COMBINER_HVECTOR] = MPI_COMBINER_HVECTOR,
    [COMBINER_INDEXED] = MPI_COMBINER_INDEXED,
    [COMBINER_HINDEXED] = MPI_COMBINER_HINDEXED,
    [COMBINER_INDEXED_BLOCK] = MPI_COMBINER_INDEXED_BLOCK,
    [COMBINER_HINDEXED_BLOCK] = MPI_COMBINER_HINDEXED_BLOCK,
    [COMBINER_STRUCT] = MPI_COMBINER_STRUCT,
    [COMBINER_SUBARRAY] = MPI_COMBINER_SUBARRAY,
    [COMBINER_DARRAY] = MPI_COMBINER_DARRAY,
    [COMBINER_F90_REAL] = MPI_COMBINER_F90_REAL,
    [COMBINER_F90_COMPLEX] = MPI_COMBINER_F90_COMPLEX,
    [COMBINER_F90_INTEGER] = MPI_COMBINER_F90_INTEGER,
    [COMBINER_RESIZED] = MPI_COMBINER_RESIZED,
};

ptrdiff_t contents_translate(const struct contents *contents, int index, ptrdiff_t value,
                             bool is_inwards)
{
    const bool is_darray = contents->combiner == COMBINER_DARRAY;
    const ptrdiff_t sign = is_inwards ? -1 : 1;
    if ((is_darray || contents->combiner == COMBINER_SUBARRAY) &&
        index == contents->integer_count - 1)
        return value + sign * MPI_ORDER_C;
    if (!is_darray || index < DARRAY_HEAD)
        return value;
    const ptrdiff_t array = (index - DARRAY_HEAD) / contents->integers[DARRAY_HEAD - 1];
    if (array == DARRAY_WAYS)
        return value + sign * MPI_DISTRIBUTE_BLOCK;
    if (array == DARRAY_LENGTHS && value == MPI_DISTRIBUTE_DFLT_DARG)
        return DISTRIBUTE_DEFAULT_LENGTH;
    return array == DARRAY_LENGTHS && value == DISTRIBUTE_DEFAULT_LENGTH ? MPI_DISTRIBUTE_DFLT_DARG
                                                                         : value;
}

/* The lengths of the arrays that the program gets. The large counts of a datatype are its integers
 * from |first_large| to before |end_large|, and then its addresses. */
struct envelope_lengths {
    int integers, addresses, large_counts, types;
    int first_large, end_large;
};

static struct envelope_lengths lengths_of(const struct datatype *type)
{
    const struct contents *contents = type->contents;
    if (!contents)
        return (struct envelope_lengths){};
    struct envelope_lengths lengths = {.integers = contents->integer_count,
                                       .addresses = contents->address_count,
                                       .types = datatype_is_permanent(type) ? 0
                                                                            : contents->type_count};
    if (!contents->is_large)
        return lengths;
    lengths.end_large = contents->integer_count;
    if (contents->combiner == COMBINER_SUBARRAY) {
        lengths.first_large = 1;
        lengths.end_large--;
    } else if (contents->combiner == COMBINER_DARRAY) {
        lengths.first_large = DARRAY_HEAD;
        lengths.end_large = DARRAY_HEAD + (int)contents->integers[DARRAY_HEAD - 1];
    }
    lengths.integers -= lengths.end_large - lengths.first_large;
    lengths.large_counts = lengths.end_large - lengths.first_large + lengths.addresses;
    lengths.addresses = 0;
    return lengths;
}

static int combiner_of(const struct datatype *type)
{
    return type->contents ? combiners[type->contents->combiner] : MPI_COMBINER_NAMED;
}

static int check_plain(const struct datatype *type)
{
    if (type->contents && type->contents->is_large)
        return FAIL(MPI_ERR_TYPE, "the datatype was made with large counts, so this call needs "
                                  "the suffix _c too");
    return MPI_SUCCESS;
}

int api_type_get_envelope_c(struct datatype *type, MPI_Count *integers, MPI_Count *addresses,
                            MPI_Count *large_counts, MPI_Count *types, int *combiner)
{
    const struct envelope_lengths lengths = lengths_of(type);
    *integers = lengths.integers;
    *addresses = lengths.addresses;
    *large_counts = lengths.large_counts;
    *types = lengths.types;
    *combiner = combiner_of(type);
    return MPI_SUCCESS;
}

int api_type_get_envelope(struct datatype *type, int *integers, int *addresses, int *types,
                          int *combiner)
{
    TRY(check_plain(type));
    const struct envelope_lengths lengths = lengths_of(type);
    *integers = lengths.integers;
    *addresses = lengths.addresses;
    *types = lengths.types;
    *combiner = combiner_of(type);
    return MPI_SUCCESS;
}

int api_type_get_contents_c(struct datatype *type, MPI_Count max_integers, MPI_Count max_addresses,
                            MPI_Count max_large_counts, MPI_Count max_types, int integers[],
                            MPI_Aint addresses[], MPI_Count large_counts[], struct datatype **types)
{
    const struct contents *contents = type->contents;
    if (!contents)
        return FAIL(MPI_ERR_TYPE, "%s is predefined, and has no contents", type->name);
    const struct envelope_lengths lengths = lengths_of(type);
    if (max_integers < lengths.integers || max_addresses < lengths.addresses ||
        max_large_counts < lengths.large_counts || max_types < lengths.types)
        return FAIL(MPI_ERR_ARG,
                    "the arrays need room for %d integers, %d addresses, %d large counts and %d "
                    "datatypes",
                    lengths.integers, lengths.addresses, lengths.large_counts, lengths.types);
    if ((lengths.integers > 0 && !integers) || (lengths.addresses > 0 && !addresses) ||
        (lengths.large_counts > 0 && !large_counts) || (lengths.types > 0 && !types))
        return FAIL(MPI_ERR_ARG, "an array is NULL");
    int integer_count = 0, large_count = 0;
    for (int i = 0; i < contents->integer_count; i++) {
        const ptrdiff_t value = contents_translate(contents, i, contents->integers[i], false);
        if (i >= lengths.first_large && i < lengths.end_large && large_counts)
            large_counts[large_count++] = value;
        else if (integers)
            integers[integer_count++] = (int)value;
    }
    for (int i = 0; i < lengths.addresses; i++)
        addresses[i] = contents->addresses[i];
    for (int i = 0; large_counts && large_count < lengths.large_counts; i++)
        large_counts[large_count++] = contents->addresses[i];
    return derive_error(construct_twins(contents->types, lengths.types, types));
}

int api_type_get_contents(struct datatype *type, int max_integers, int max_addresses, int max_types,
                          int integers[], MPI_Aint addresses[], struct datatype **types)
{
    TRY(check_plain(type));
    return api_type_get_contents_c(type, max_integers, max_addresses, 0, max_types, integers,
                                   addresses, nullptr, types);
}
