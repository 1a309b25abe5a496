/* SPDX-License-Identifier: BSD-3-Clause */
/* The sizes, bounds and names of datatypes, and the counts in a status. */
#include "calls/api.h"

#include "base/str.h"
#include "datatype/elements.h"
#include "runtime/status.h"
#include "runtime/types.h"

#include <stdint.h>

static_assert(DATATYPE_NAME_BYTES >= MPI_MAX_OBJECT_NAME);

int api_type_size(struct datatype *datatype, MPI_Count *size)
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

int api_type_get_true_extent(struct datatype *datatype, MPI_Aint *true_lb, MPI_Aint *true_extent)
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

int api_type_set_name(struct datatype *datatype, const char *type_name)
{
    str_copy(datatype->name, MPI_MAX_OBJECT_NAME, type_name);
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

int api_get_count(const MPI_Status *status, struct datatype *datatype, MPI_Count *count)
{
    if (status == MPI_STATUS_IGNORE)
        return refuse_ignored_status();
    if (datatype->size == 0)
        *count = 0;
    else if (status_bytes(status) % datatype->size != 0)
        *count = MPI_UNDEFINED;
    else
        *count = (MPI_Count)(status_bytes(status) / datatype->size);
    return MPI_SUCCESS;
}

int api_get_elements(const MPI_Status *status, struct datatype *datatype, MPI_Count *count)
{
    if (status == MPI_STATUS_IGNORE)
        return refuse_ignored_status();
    size_t elements;
    const bool is_whole = elements_in(datatype, status_bytes(status), &elements);
    *count = is_whole || datatype->size == 0 ? (MPI_Count)elements : MPI_UNDEFINED;
    return MPI_SUCCESS;
}

int api_status_set_elements(MPI_Status *status, struct datatype *datatype, MPI_Count count)
{
    if (count < 0)
        return FAIL(MPI_ERR_COUNT, "the count is %lld, and must not be negative", count);
#ifdef PVM_MPICH /* which counts whole items here */
    const size_t bytes = (size_t)count * datatype->size;
#else
    const size_t bytes = elements_bytes(datatype, (size_t)count);
#endif
    if (status != MPI_STATUS_IGNORE)
        status_set_outcome(status, bytes, status_is_cancelled(status));
    return MPI_SUCCESS;
}
