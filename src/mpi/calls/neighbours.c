/* SPDX-License-Identifier: BSD-3-Clause */
/* The collective calls among the neighbours of a topology. */
#include "calls/api.h"
#include "calls/arguments.h"
#include "calls/blocks.h"
#include "runtime/collective.h"
#include "runtime/topology.h"

/* With |has_one_block| all destinations get the same block.
 *
 * On a grid both neighbours in a dimension may be the same rank. The block that goes upwards is the
 * one that it expects from below, and so first. Therefore the two are sent in reverse. */
static int exchange(const struct blocks *from, bool has_one_block, const struct blocks *to,
                    struct comm *comm, struct request **request)
{
    const struct topology *topology = comm->topology;
    if (!topology)
        return FAIL(MPI_ERR_TOPOLOGY, "the communicator has no topology");
    const struct neighbours *out = &topology->destinations, *in = &topology->sources;
    TRY(check_blocks(from, has_one_block ? MIN_OF(out->count, 1) : out->count));
    TRY(check_blocks(to, in->count));
    struct schedule *schedule = collective_begin(comm, NULL);
    for (int turn = 0; turn < out->count; turn++) {
        const int i = topology->kind == MPI_CART ? turn ^ 1 : turn;
        if (out->ranks[i] != MPI_PROC_NULL)
            schedule_send(schedule, out->ranks[i], blocks_at(from, has_one_block ? 0 : i));
    }
    for (int i = 0; i < in->count; i++) {
        if (in->ranks[i] != MPI_PROC_NULL)
            schedule_receive(schedule, in->ranks[i], blocks_at(to, i));
    }
    return collective_run(schedule, request);
}

int api_ineighbor_allgather(const void *from, MPI_Count from_count, struct datatype *from_type,
                            void *to, MPI_Count to_count, struct datatype *to_type,
                            struct comm *comm, struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = even_blocks(to, to_count, to_type);
    return exchange(&out, true, &in, comm, request);
}

int api_neighbor_allgather(const void *from, MPI_Count from_count, struct datatype *from_type,
                           void *to, MPI_Count to_count, struct datatype *to_type,
                           struct comm *comm)
{
    return api_ineighbor_allgather(from, from_count, from_type, to, to_count, to_type, comm, NULL);
}

int api_ineighbor_allgatherv(const void *from, MPI_Count from_count, struct datatype *from_type,
                             void *to, struct counts to_counts, struct counts to_offsets,
                             struct datatype *to_type, struct comm *comm, struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = uneven_blocks(to, to_counts, to_offsets, to_type);
    return exchange(&out, true, &in, comm, request);
}

int api_neighbor_allgatherv(const void *from, MPI_Count from_count, struct datatype *from_type,
                            void *to, struct counts to_counts, struct counts to_offsets,
                            struct datatype *to_type, struct comm *comm)
{
    return api_ineighbor_allgatherv(from, from_count, from_type, to, to_counts, to_offsets, to_type,
                                    comm, NULL);
}

int api_ineighbor_alltoall(const void *from, MPI_Count from_count, struct datatype *from_type,
                           void *to, MPI_Count to_count, struct datatype *to_type,
                           struct comm *comm, struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = even_blocks(to, to_count, to_type);
    return exchange(&out, false, &in, comm, request);
}

int api_neighbor_alltoall(const void *from, MPI_Count from_count, struct datatype *from_type,
                          void *to, MPI_Count to_count, struct datatype *to_type, struct comm *comm)
{
    return api_ineighbor_alltoall(from, from_count, from_type, to, to_count, to_type, comm, NULL);
}

int api_ineighbor_alltoallv(const void *from, struct counts from_counts, struct counts from_offsets,
                            struct datatype *from_type, void *to, struct counts to_counts,
                            struct counts to_offsets, struct datatype *to_type, struct comm *comm,
                            struct request **request)
{
    const struct blocks out = uneven_blocks(from, from_counts, from_offsets, from_type);
    const struct blocks in = uneven_blocks(to, to_counts, to_offsets, to_type);
    return exchange(&out, false, &in, comm, request);
}

int api_neighbor_alltoallv(const void *from, struct counts from_counts, struct counts from_offsets,
                           struct datatype *from_type, void *to, struct counts to_counts,
                           struct counts to_offsets, struct datatype *to_type, struct comm *comm)
{
    return api_ineighbor_alltoallv(from, from_counts, from_offsets, from_type, to, to_counts,
                                   to_offsets, to_type, comm, NULL);
}

int api_ineighbor_alltoallw(const void *from, struct counts from_counts,
                            const MPI_Aint from_offsets[], struct datatype **from_types, void *to,
                            struct counts to_counts, const MPI_Aint to_offsets[],
                            struct datatype **to_types, struct comm *comm, struct request **request)
{
    const struct blocks out = typed_blocks(from, from_counts, counts_of_wide(from_offsets),
                                           from_types);
    const struct blocks in = typed_blocks(to, to_counts, counts_of_wide(to_offsets), to_types);
    return exchange(&out, false, &in, comm, request);
}

int api_neighbor_alltoallw(const void *from, struct counts from_counts,
                           const MPI_Aint from_offsets[], struct datatype **from_types, void *to,
                           struct counts to_counts, const MPI_Aint to_offsets[],
                           struct datatype **to_types, struct comm *comm)
{
    return api_ineighbor_alltoallw(from, from_counts, from_offsets, from_types, to, to_counts,
                                   to_offsets, to_types, comm, NULL);
}
