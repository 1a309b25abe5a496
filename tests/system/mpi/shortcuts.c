/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks that the quick ways of two ranks give the results of the general ones: a receive straight
 * from shared memory, the labels of packets, and remembered collective calls. */
#include "expect.h"

#include <limits.h>
#include <mpi.h>

/* NOLINTBEGIN(clang-analyzer-optin.mpi.MPI-Checker) */
enum { ROUNDS = 50, COMMS = 1100, BUFFERS = 12 };
#define WORLD MPI_COMM_WORLD

static int rank, other;

static void send_int(int value, int tag, MPI_Comm comm)
{
    MPI_Send(&value, 1, MPI_INT, other, tag, comm);
}

static int receive_int(int tag, MPI_Comm comm)
{
    int values[2] = {-1, -1}, count;
    MPI_Status status;
    MPI_Recv(values, 2, MPI_INT, other, tag, comm, &status);
    MPI_Get_count(&status, MPI_INT, &count);
    EXPECT(count == 1 && values[1] == -1 && status.MPI_TAG == tag && status.MPI_SOURCE == other);
    return values[0];
}

/* The message for which a rank waits is not the next one. */
static void overtaking(void)
{
    int early, pair[2] = {4, 5}, room[2] = {0, 0};
    MPI_Request request;
    MPI_Irecv(&early, 1, MPI_INT, MPI_ANY_SOURCE, 7, WORLD, &request);
    send_int(1, 7, WORLD);
    send_int(2, 7, WORLD);
    EXPECT(receive_int(7, WORLD) == 2);
    MPI_Wait(&request, MPI_STATUS_IGNORE);
    EXPECT(early == 1);
    MPI_Send(pair, 2, MPI_INT, other, 0, WORLD);
    EXPECT(MPI_Recv(room, 1, MPI_INT, other, 0, WORLD, MPI_STATUS_IGNORE) == MPI_ERR_TRUNCATE);
    EXPECT(room[0] == 4 && room[1] == 0);
}

/* Envelopes that differ in a single bit do not match. */
static void labels(void)
{
    static MPI_Comm comms[COMMS];
    for (int bit = 0; bit < 31; bit++) {
        send_int(1, INT_MAX ^ (1 << bit), WORLD);
        send_int(2, INT_MAX, WORLD);
        EXPECT(receive_int(INT_MAX, WORLD) == 2 && receive_int(INT_MAX ^ (1 << bit), WORLD) == 1);
    }
    for (int i = 0; i < COMMS; i++)
        MPI_Comm_dup(WORLD, &comms[i]);
    for (int i = 0; i + 1024 < COMMS; i++) {
        send_int(1, 0, comms[i + 1024]);
        send_int(2, 0, comms[i]);
        EXPECT(receive_int(0, comms[i]) == 2 && receive_int(0, comms[i + 1024]) == 1);
    }
}

/* Each call differs from an earlier one in a single argument. */
static void repeats(int round)
{
    static int from[2], to[2];
    MPI_Comm comm;
    MPI_Comm_split(WORLD, round % 2 * rank, 0, &comm);
    from[0] = from[1] = round + rank;
    MPI_Allreduce(from, to, 1, MPI_INT, MPI_SUM, comm);
    EXPECT(to[0] == (round % 2 ? round + rank : 2 * round + 1));
    MPI_Comm_free(&comm);
    MPI_Allreduce(from, to, 1, MPI_INT, MPI_MAX, WORLD);
    EXPECT(to[0] == round + 1);
    MPI_Allreduce(from, to, 1, MPI_INT, MPI_MIN, WORLD);
    EXPECT(to[0] == round);
    MPI_Allreduce(from, to, 2, MPI_INT, MPI_MIN, WORLD);
    EXPECT(to[1] == round);
    for (int root = 0; root < 2; root++) {
        to[0] = round + rank;
        MPI_Bcast(to, 1, MPI_INT, root, WORLD);
        EXPECT(to[0] == round + root);
    }
    MPI_Alltoall(from, 1, MPI_INT, to, 1, MPI_INT, WORLD);
    EXPECT(to[0] == round && to[1] == round + 1);
}

/* The same for calls that have as many items as an alltoall or an allreduce. The counts of the last
 * two change in place. */
static void repeats_with_blocks(int round)
{
    static int from[2], to[2], counts[2];
    static const int offsets[2] = {0, 1};
    from[0] = round + rank;
    from[1] = 2 * from[0];
    MPI_Alltoall(from, 1, MPI_INT, to, 1, MPI_INT, WORLD);
    EXPECT(to[1] == (round + 1) * (1 + rank));
    MPI_Allgather(from, 1, MPI_INT, to, 1, MPI_INT, WORLD);
    EXPECT(to[0] == round && to[1] == round + 1);
    to[rank] = -round - rank;
    MPI_Allgather(MPI_IN_PLACE, 0, MPI_DATATYPE_NULL, to, 1, MPI_INT, WORLD);
    EXPECT(to[0] == -round && to[1] == -round - 1);
    MPI_Reduce_scatter_block(from, to, 1, MPI_INT, MPI_SUM, WORLD);
    EXPECT(to[0] == (2 * round + 1) * (1 + rank));
    MPI_Reduce_scatter_block(from, to, 1, MPI_INT, MPI_MIN, WORLD);
    EXPECT(to[0] == round * (1 + rank));
    counts[0] = 1;
    counts[1] = round % 2;
    to[1] = -1;
    MPI_Allgatherv(from, counts[rank], MPI_INT, to, counts, offsets, MPI_INT, WORLD);
    EXPECT(to[0] == round && to[1] == (counts[1] ? round + 1 : -1));
    MPI_Reduce_scatter(from, to, counts, MPI_INT, MPI_MAX, WORLD);
    EXPECT(counts[rank] == 0 || to[0] == (round + 1) * (1 + rank));
}

/* A new type has the address of the one that was freed before. */
static void new_types(int round)
{
    static int items[3];
    MPI_Datatype type;
    MPI_Type_vector(2, 1, 1 + round % 2, MPI_INT, &type);
    MPI_Type_commit(&type);
    items[0] = items[1] = items[2] = rank;
    MPI_Bcast(items, 1, type, 0, WORLD);
    MPI_Type_free(&type);
    EXPECT(items[1 + round % 2] == 0 && items[2 - round % 2] == rank);
}

/* More calls are under way than are remembered, and some of them are alike. */
static void overlapping(int round)
{
    static int sums[BUFFERS];
    MPI_Request requests[BUFFERS + 2];
    MPI_Ibarrier(WORLD, &requests[BUFFERS]);
    MPI_Ibarrier(WORLD, &requests[BUFFERS + 1]);
    for (int i = 0; i < BUFFERS; i++) {
        sums[i] = round + i;
        MPI_Iallreduce(MPI_IN_PLACE, &sums[i], 1, MPI_INT, MPI_SUM, WORLD, &requests[i]);
    }
    MPI_Barrier(WORLD);
    MPI_Waitall(BUFFERS + 2, requests, MPI_STATUSES_IGNORE);
    for (int i = 0; i < BUFFERS; i++)
        EXPECT(sums[i] == 2 * (round + i));
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_set_errhandler(WORLD, MPI_ERRORS_RETURN);
    MPI_Comm_rank(WORLD, &rank);
    other = 1 - rank;
    for (int round = 0; round < ROUNDS; round++)
        repeats(round);
    for (int round = 0; round < ROUNDS; round++)
        repeats_with_blocks(round);
    for (int round = 0; round < ROUNDS; round++) {
        overtaking();
        new_types(round);
        overlapping(round);
    }
    labels();
    return MPI_Finalize();
}
/* NOLINTEND(clang-analyzer-optin.mpi.MPI-Checker) */
