/* SPDX-License-Identifier: BSD-3-Clause */
/* The hidden part of MPI_Status: the number of bytes, and whether the request was cancelled. It is
 * one word of 64 bits, which may be unaligned. */
#ifndef RUNTIME_STATUS_H
#define RUNTIME_STATUS_H

#include "mpi.h"

#include <stdint.h>
#include <string.h>

static constexpr uint64_t STATUS_CANCELLED = UINT64_C(1) << 63;

static inline uint64_t status_word(const MPI_Status *status)
{
    uint64_t word;
    memcpy(&word, &status->pvm_hidden, sizeof(word));
    return word;
}

static inline void status_set_word(MPI_Status *status, uint64_t word)
{
    static_assert(sizeof(status->pvm_hidden) == sizeof(word));
    memcpy(&status->pvm_hidden, &word, sizeof(word));
}

static inline size_t status_bytes(const MPI_Status *status)
{
    return status_word(status) & ~STATUS_CANCELLED;
}

static inline bool status_is_cancelled(const MPI_Status *status)
{
    return (status_word(status) & STATUS_CANCELLED) != 0;
}

static inline void status_set_outcome(MPI_Status *status, size_t bytes, bool is_cancelled)
{
    status_set_word(status, (bytes & ~STATUS_CANCELLED) | (is_cancelled ? STATUS_CANCELLED : 0));
}

/* Leaves MPI_ERROR alone, as the standard demands. |status| may be MPI_STATUS_IGNORE. */
static inline void status_set(MPI_Status *status, int source, int tag, size_t bytes)
{
    if (status == MPI_STATUS_IGNORE)
        return;
    status->MPI_SOURCE = source;
    status->MPI_TAG = tag;
    status_set_word(status, bytes);
}

#endif
