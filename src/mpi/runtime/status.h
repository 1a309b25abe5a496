/* SPDX-License-Identifier: BSD-3-Clause */
/* The hidden members of MPI_Status. */
#ifndef RUNTIME_STATUS_H
#define RUNTIME_STATUS_H

#include "mpi.h"

#include <stdbool.h>
#include <stddef.h>

/* Leaves MPI_ERROR alone, as the standard demands. |status| may be MPI_STATUS_IGNORE. */
static inline void status_set(MPI_Status *status, int source, int tag, size_t bytes)
{
    if (status == MPI_STATUS_IGNORE)
        return;
    status->MPI_SOURCE = source;
    status->MPI_TAG = tag;
    status->pvm_cancelled = false;
    status->pvm_bytes = bytes;
}

#endif
