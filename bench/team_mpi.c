/* SPDX-License-Identifier: BSD-3-Clause */
/* Implements team.h with MPI, whose errors end the job by default. */
#include "team.h"

/* The linters also run where MPI is not installed. */
#if __has_include(<mpi.h>)
#include <mpi.h>
#include <stddef.h>

enum { TAG_HALO = 100, TAG_PARTS };

static int rank, ranks;

int team_open(int argc, char **argv, int size, int each)
{
    (void)each;
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &ranks);
    if (ranks != size)
        MPI_Abort(MPI_COMM_WORLD, 1);
    return rank;
}

void team_idle(void)
{
    int has_come;
    MPI_Iprobe(rank, TAG_PARTS, MPI_COMM_WORLD, &has_come, MPI_STATUS_IGNORE);
}

void team_close(void)
{
    MPI_Finalize();
}

void team_send(int to, int tag, double *items, int count)
{
    MPI_Send(items, count, MPI_DOUBLE, to, tag, MPI_COMM_WORLD);
}

int team_receive(int from, int tag, double *items, int count)
{
    MPI_Status status;
    MPI_Recv(items, count, MPI_DOUBLE, from == TEAM_ANY ? MPI_ANY_SOURCE : from, tag,
             MPI_COMM_WORLD, &status);
    return status.MPI_SOURCE;
}

void team_exchange(const struct team_side sides[2], int count)
{
    MPI_Request requests[4];
    for (int i = 0; i < 2; i++) {
        const int peer = sides[i].rank == TEAM_NOBODY ? MPI_PROC_NULL : sides[i].rank;
        MPI_Irecv(sides[i].halo, count, MPI_DOUBLE, peer, TAG_HALO, MPI_COMM_WORLD, &requests[i]);
        MPI_Isend(sides[i].edge, count, MPI_DOUBLE, peer, TAG_HALO, MPI_COMM_WORLD,
                  &requests[2 + i]);
    }
    MPI_Waitall(4, requests, MPI_STATUSES_IGNORE);
}

void team_barrier(void)
{
    MPI_Barrier(MPI_COMM_WORLD);
}

void team_sum(double *items, int count)
{
    MPI_Allreduce(MPI_IN_PLACE, items, count, MPI_DOUBLE, MPI_SUM, MPI_COMM_WORLD);
}

void team_reduce(double *items, int count)
{
    MPI_Reduce(rank == 0 ? MPI_IN_PLACE : items, items, count, MPI_DOUBLE, MPI_SUM, 0,
               MPI_COMM_WORLD);
}

void team_broadcast(double *items, int count)
{
    MPI_Bcast(items, count, MPI_DOUBLE, 0, MPI_COMM_WORLD);
}

int team_split(void)
{
    MPI_Comm half;
    int place;
    MPI_Comm_split(MPI_COMM_WORLD, rank % 2, rank, &half);
    MPI_Comm_rank(half, &place);
    return place;
}

void team_all_to_all(double *in, double *out, int count)
{
    MPI_Alltoall(out, count, MPI_DOUBLE, in, count, MPI_DOUBLE, MPI_COMM_WORLD);
}

void team_all_to_all_uneven(double *in, double *out, const int *counts)
{
    int starts[TEAM_MAX] = {0};
    for (int i = 1; i < ranks; i++)
        starts[i] = starts[i - 1] + counts[i - 1];
    MPI_Alltoallv(out, counts, starts, MPI_DOUBLE, in, counts, starts, MPI_DOUBLE, MPI_COMM_WORLD);
}

void team_all_to_all_by_sends(double *in, double *out, int count)
{
    MPI_Request requests[2 * TEAM_MAX];
    int used = 0; /* the analyzer of clang 14 crashes on an index that depends on |ranks| */
    const size_t part = (size_t)count;
    for (int i = 0; i < ranks; i++) {
        const int to = (rank + i) % ranks, from = (rank + ranks - i) % ranks;
        MPI_Irecv(in + (size_t)from * part, count, MPI_DOUBLE, from, TAG_PARTS, MPI_COMM_WORLD,
                  &requests[used++]);
        MPI_Isend(out + (size_t)to * part, count, MPI_DOUBLE, to, TAG_PARTS, MPI_COMM_WORLD,
                  &requests[used++]);
    }
    /* NOLINTNEXTLINE(clang-analyzer-optin.mpi.MPI-Checker): it ignores the count */
    MPI_Waitall(used, requests, MPI_STATUSES_IGNORE);
}
#endif
