/* SPDX-License-Identifier: BSD-3-Clause */
/* The sizes, bounds, contents and names of datatypes, and the counts in a status. */
#include "calls/api.h"

#include "datatype/construct.h"
#include "datatype/elements.h"
#include "runtime/types.h"

#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

_Static_assert(DATATYPE_NAME_BYTES == MPI_MAX_OBJECT_NAME, "names");

static int int_or_undefined(size_t number)
{
    return number > INT_MAX ? MPI_UNDEFINED : (int)number;
}

int api_type_size(struct datatype *datatype, int *size)
{
    *size = int_or_undefined(datatype->size);
    return MPI_SUCCESS;
}

int api_type_size_x(struct datatype *datatype, MPI_Count *size)
{
    *size = (MPI_Count)datatype->size;
    return MPI_SUCCESS;
}

int api_type_get_extent(struct datatype *datatype, MPI_Aint *lb, MPI_Aint *extent)
{
    *lb = datatype->lb;
    *extent = datatype->extent;
    return MPI_SUCCESS;
}

int api_type_get_extent_x(struct datatype *datatype, MPI_Count *lb, MPI_Count *extent)
{
    *lb = datatype->lb;
    *extent = datatype->extent;
    return MPI_SUCCESS;
}

int api_type_get_true_extent(struct datatype *datatype, MPI_Aint *true_lb, MPI_Aint *true_extent)
{
    *true_lb = datatype->true_lb;
    *true_extent = datatype->true_extent;
    return MPI_SUCCESS;
}

int api_type_get_true_extent_x(struct datatype *datatype, MPI_Count *true_lb,
                               MPI_Count *true_extent)
{
    *true_lb = datatype->true_lb;
    *true_extent = datatype->true_extent;
    return MPI_SUCCESS;
}

int api_get_address(const void *location, MPI_Aint *address)
{
    *address = (MPI_Aint)(uintptr_t)location;
    return MPI_SUCCESS;
}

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

static int shown_types(const struct datatype *type)
{
    return type->contents && !datatype_is_permanent(type) ? type->contents->type_count : 0;
}

int api_type_get_envelope(struct datatype *datatype, int *num_integers, int *num_addresses,
                          int *num_datatypes, int *combiner)
{
    const struct contents *contents = datatype->contents;
    *num_integers = contents ? contents->integer_count : 0;
    *num_addresses = contents ? contents->address_count : 0;
    *num_datatypes = shown_types(datatype);
    *combiner = contents ? combiners[contents->combiner] : MPI_COMBINER_NAMED;
    return MPI_SUCCESS;
}

int api_type_get_contents(struct datatype *datatype, int max_integers, int max_addresses,
                          int max_datatypes, int array_of_integers[], MPI_Aint array_of_addresses[],
                          struct datatype **array_of_datatypes)
{
    const struct contents *contents = datatype->contents;
    if (!contents)
        return FAIL(MPI_ERR_TYPE, "%s is predefined, and has no contents", datatype->name);
    const int type_count = shown_types(datatype);
    if (max_integers < contents->integer_count || max_addresses < contents->address_count ||
        max_datatypes < type_count)
        return FAIL(MPI_ERR_ARG,
                    "the arrays need room for %d integers, %d addresses and %d datatypes",
                    contents->integer_count, contents->address_count, type_count);
    if ((contents->integer_count > 0 && !array_of_integers) ||
        (contents->address_count > 0 && !array_of_addresses) ||
        (type_count > 0 && !array_of_datatypes))
        return FAIL(MPI_ERR_ARG, "an array is NULL");
    for (int i = 0; i < contents->integer_count; i++)
        array_of_integers[i] = contents->integers[i];
    for (int i = 0; i < contents->address_count; i++)
        array_of_addresses[i] = contents->addresses[i];
    return derive_error(construct_twins(contents->types, type_count, array_of_datatypes));
}

int api_type_set_name(struct datatype *datatype, const char *type_name)
{
    snprintf(datatype->name, sizeof(datatype->name), "%s", type_name);
    return MPI_SUCCESS;
}

int api_type_get_name(struct datatype *datatype, char *type_name, int *resultlen)
{
    const size_t length = strlen(datatype->name);
    memcpy(type_name, datatype->name, length + 1);
    *resultlen = (int)length;
    return MPI_SUCCESS;
}

static int refuse_ignored_status(void)
{
    return FAIL(MPI_ERR_ARG, "the status is MPI_STATUS_IGNORE");
}

int api_get_count(const MPI_Status *status, struct datatype *datatype, int *count)
{
    if (status == MPI_STATUS_IGNORE)
        return refuse_ignored_status();
    if (datatype->size == 0)
        *count = 0;
    else if (status->pvm_bytes % datatype->size != 0)
        *count = MPI_UNDEFINED;
    else
        *count = int_or_undefined(status->pvm_bytes / datatype->size);
    return MPI_SUCCESS;
}

int api_get_elements_x(const MPI_Status *status, struct datatype *datatype, MPI_Count *count)
{
    if (status == MPI_STATUS_IGNORE)
        return refuse_ignored_status();
    size_t elements;
    const bool is_whole = elements_in(datatype, status->pvm_bytes, &elements);
    *count = is_whole || datatype->size == 0 ? (MPI_Count)elements : MPI_UNDEFINED;
    return MPI_SUCCESS;
}

int api_get_elements(const MPI_Status *status, struct datatype *datatype, int *count)
{
    MPI_Count elements;
    TRY(api_get_elements_x(status, datatype, &elements));
    *count = elements > INT_MAX ? MPI_UNDEFINED : (int)elements;
    return MPI_SUCCESS;
}

int api_status_set_elements_x(MPI_Status *status, struct datatype *datatype, MPI_Count count)
{
    if (count < 0)
        return FAIL(MPI_ERR_COUNT, "the count is %lld, and must not be negative", count);
    if (status != MPI_STATUS_IGNORE)
        status->pvm_bytes = elements_bytes(datatype, (size_t)count);
    return MPI_SUCCESS;
}

int api_status_set_elements(MPI_Status *status, struct datatype *datatype, int count)
{
    return api_status_set_elements_x(status, datatype, count);
}
