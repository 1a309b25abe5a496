/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of MPI 4.1 for the public members of a status. mpi4py makes them whenever they exist,
 * so they cannot be refused. */
#include "calls/api.h"

int api_status_get_source(const MPI_Status *status, int *source)
{
    *source = status->MPI_SOURCE;
    return MPI_SUCCESS;
}

int api_status_set_source(MPI_Status *status, int source)
{
    status->MPI_SOURCE = source;
    return MPI_SUCCESS;
}

int api_status_get_tag(const MPI_Status *status, int *tag)
{
    *tag = status->MPI_TAG;
    return MPI_SUCCESS;
}

int api_status_set_tag(MPI_Status *status, int tag)
{
    status->MPI_TAG = tag;
    return MPI_SUCCESS;
}

int api_status_get_error(const MPI_Status *status, int *code)
{
    *code = status->MPI_ERROR;
    return MPI_SUCCESS;
}

int api_status_set_error(MPI_Status *status, int code)
{
    status->MPI_ERROR = code;
    return MPI_SUCCESS;
}
