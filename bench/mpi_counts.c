/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes MPI's collective calls on the orders of steps.py (orders.h), and ends with status 1 at the
 * first wrong result. An order's ITEMS are the doubles of one block.
 *
 *   mpi_counts FOLDER
 */
#include "orders.h"

/* The linters also run where MPI is not installed. */
#if __has_include(<mpi.h>)
#include <mpi.h>
#include <stdbool.h>

#define WORLD MPI_COMM_WORLD

static int rank, ranks, length;
static double *out, *in; /* each has a block for every rank */

/* The last item of a block. Only that one is set and checked. */
static double *end_of(double *blocks, int block)
{
    return blocks + (size_t)(block + 1) * (size_t)length - 1;
}

static double item_of(int giver, int block, int step)
{
    return step + giver * ranks + block;
}

static double sum_of(int givers, int block, int step)
{
    return givers * (step + block + ranks * (givers - 1.0) / 2);
}

static bool has_block_of_each(int block, int step)
{
    for (int giver = 0; giver < ranks; giver++) {
        if (*end_of(in, giver) != item_of(giver, block, step))
            return false;
    }
    return true;
}

/* Each of these returns true if the result is right. Rank 0 is the root. */

static bool barrier(int step)
{
    (void)step;
    return MPI_Barrier(WORLD) == MPI_SUCCESS;
}

static bool broadcast(int step)
{
    MPI_Bcast(out, length, MPI_DOUBLE, 0, WORLD);
    return *end_of(out, 0) == item_of(0, 0, step);
}

static bool reduce(int step)
{
    MPI_Reduce(out, in, length, MPI_DOUBLE, MPI_SUM, 0, WORLD);
    return rank != 0 || *end_of(in, 0) == sum_of(ranks, 0, step);
}

static bool allreduce(int step)
{
    MPI_Allreduce(out, in, length, MPI_DOUBLE, MPI_SUM, WORLD);
    return *end_of(in, 0) == sum_of(ranks, 0, step);
}

static bool gather(int step)
{
    MPI_Gather(out, length, MPI_DOUBLE, in, length, MPI_DOUBLE, 0, WORLD);
    return rank != 0 || has_block_of_each(0, step);
}

static bool scatter(int step)
{
    MPI_Scatter(out, length, MPI_DOUBLE, in, length, MPI_DOUBLE, 0, WORLD);
    return *end_of(in, 0) == item_of(0, rank, step);
}

static bool allgather(int step)
{
    MPI_Allgather(out, length, MPI_DOUBLE, in, length, MPI_DOUBLE, WORLD);
    return has_block_of_each(0, step);
}

static bool alltoall(int step)
{
    MPI_Alltoall(out, length, MPI_DOUBLE, in, length, MPI_DOUBLE, WORLD);
    return has_block_of_each(rank, step);
}

static bool reduce_scatter(int step)
{
    MPI_Reduce_scatter_block(out, in, length, MPI_DOUBLE, MPI_SUM, WORLD);
    return *end_of(in, 0) == sum_of(ranks, rank, step);
}

static bool scan(int step)
{
    MPI_Scan(out, in, length, MPI_DOUBLE, MPI_SUM, WORLD);
    return *end_of(in, 0) == sum_of(rank + 1, 0, step);
}

static const struct call {
    const char *name;
    bool (*make)(int step);
    bool gives_blocks; /* one for each rank */
} calls[] = {
    {"barrier", barrier, false},
    {"broadcast", broadcast, false},
    {"reduce", reduce, false},
    {"allreduce", allreduce, false},
    {"gather", gather, false},
    {"scatter", scatter, true},
    {"allgather", allgather, false},
    {"alltoall", alltoall, true},
    {"reduce_scatter", reduce_scatter, true},
    {"scan", scan, false},
};

static bool repeat(const struct call *call, int steps)
{
    out = calloc(2 * (size_t)ranks * (size_t)length, sizeof(*out));
    if (!out)
        return false;
    in = out + (size_t)ranks * (size_t)length;
    bool is_right = true;
    for (int step = 0; is_right && step < steps; step++) {
        for (int block = 0; block < (call->gives_blocks ? ranks : 1); block++)
            *end_of(out, block) = item_of(rank, block, step);
        is_right = call->make(step);
    }
    free(out);
    return is_right;
}

static void obey(const char *name, int items, int steps)
{
    length = items;
    for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
        if (strcmp(name, calls[i].name) == 0 && repeat(&calls[i], steps))
            return;
    }
    fprintf(stderr, "rank %d: %s has failed\n", rank, name);
    exit(1);
}

static void idle(void)
{
    int has_come;
    MPI_Iprobe(rank, 0, WORLD, &has_come, MPI_STATUS_IGNORE);
}

int main(int argc, char **argv)
{
    if (argc < 2)
        return fputs("usage: mpi_counts DIR\n", stderr), 2;
    const int64_t begin_ns = now_ns();
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(WORLD, &rank);
    MPI_Comm_size(WORLD, &ranks);
    take_orders(&(struct orders){argv[1], rank, begin_ns, obey, idle});
    MPI_Finalize();
    return 0;
}
#endif
