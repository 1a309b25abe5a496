/* SPDX-License-Identifier: BSD-3-Clause */
/* The lengths of the arrays of datatypes in MPI_Alltoallw() and its kin. */
#ifndef CALLS_COLLECTIVE_LENGTHS_H
#define CALLS_COLLECTIVE_LENGTHS_H

#include "runtime/comm.h"
#include "runtime/topology.h"

static inline int comm_peer_count(const struct comm *comm)
{
    return comm->peers->size;
}

static inline int comm_source_count(const struct comm *comm)
{
    return comm->topology ? comm->topology->sources.count : 0;
}

static inline int comm_destination_count(const struct comm *comm)
{
    return comm->topology ? comm->topology->destinations.count : 0;
}

/* True if this process is the root of a spawn, which alone has valid arguments. */
static inline bool comm_spawns_at(const struct comm *comm, int root)
{
    return comm->group->rank == root;
}

#endif
