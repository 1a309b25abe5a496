/* SPDX-License-Identifier: BSD-3-Clause */
/* Times communication beside computation, with two ranks of any MPI library.
 *
 *     mpi_overlap MS STEPS CASE...
 *
 * Rank 0 prints the name of each case and the milliseconds of its median step. Where a step
 * computes for MS milliseconds, that is a fixed amount of work, so a library's thread delays it. */
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { COUNT = 1 << 20, SIDE = 256, PLANE = SIDE * SIDE, PLANES = 128, STEPS_MAX = 99 };

static int rank, other;
static double in[COUNT], out[COUNT], ms, turns_per_ms;
static MPI_Win window;

static void turn(long turns)
{
    static volatile double sink = 1;
    double x = sink;
    for (long i = 0; i < turns; i++)
        x = (x * 0.999) + 1;
    sink = x;
}

static void calibrate(void)
{
    enum { TURNS = 200000 };
    for (int i = 0; i < 20; i++) {
        const double begin = MPI_Wtime();
        turn(TURNS);
        const double rate = TURNS / (MPI_Wtime() - begin) / 1e3;
        turns_per_ms = rate > turns_per_ms ? rate : turns_per_ms;
    }
}

static void compute(double milliseconds)
{
    turn((long)(milliseconds * turns_per_ms));
}

static void exchange(void)
{
    MPI_Request requests[2];
    MPI_Status statuses[2];
    MPI_Irecv(in, COUNT, MPI_DOUBLE, other, 0, MPI_COMM_WORLD, &requests[0]);
    MPI_Isend(out, COUNT, MPI_DOUBLE, other, 0, MPI_COMM_WORLD, &requests[1]);
    compute(ms);
    MPI_Waitall(2, requests, statuses);
}

static void allreduce(void)
{
    MPI_Request request;
    MPI_Iallreduce(out, in, COUNT, MPI_DOUBLE, MPI_SUM, MPI_COMM_WORLD, &request);
    compute(ms);
    MPI_Wait(&request, MPI_STATUS_IGNORE);
}

static void relax(const double *from, double *to, int first_plane, int end_plane)
{
    for (long row = (long)first_plane * SIDE; row < (long)end_plane * SIDE; row++) {
        if (row % SIDE == 0 || row % SIDE == SIDE - 1)
            continue;
        for (long i = (row * SIDE) + 1; i < ((row + 1) * SIDE) - 1; i++) {
            const double sides = from[i - 1] + from[i + 1] + from[i - SIDE] + from[i + SIDE];
            to[i] = (sides + from[i - PLANE] + from[i + PLANE] + 1) / 6;
        }
    }
}

/* Two of Jacobi's sweeps over a cube, whose halves form a ring. */
static void stencil(void)
{
    static double grids[2][PLANES + 2][PLANE];
    for (int sweep = 0; sweep < 2; sweep++) {
        double (*from)[PLANE] = grids[sweep], *to = grids[1 - sweep][0];
        MPI_Request requests[4];
        MPI_Status statuses[4];
        MPI_Irecv(from[0], PLANE, MPI_DOUBLE, other, 0, MPI_COMM_WORLD, &requests[0]);
        MPI_Irecv(from[PLANES + 1], PLANE, MPI_DOUBLE, other, 1, MPI_COMM_WORLD, &requests[1]);
        MPI_Isend(from[PLANES], PLANE, MPI_DOUBLE, other, 0, MPI_COMM_WORLD, &requests[2]);
        MPI_Isend(from[1], PLANE, MPI_DOUBLE, other, 1, MPI_COMM_WORLD, &requests[3]);
        relax(from[0], to, 2, PLANES);
        MPI_Waitall(4, requests, statuses);
        relax(from[0], to, 1, 2);
        relax(from[0], to, PLANES, PLANES + 1);
    }
}

static void put(void)
{
    MPI_Put(out, 1, MPI_DOUBLE, 1, 0, 1, MPI_DOUBLE, window);
}

static void get(void)
{
    MPI_Get(in, 1, MPI_DOUBLE, 1, 0, 1, MPI_DOUBLE, window);
}

static void fetch_and_add(void)
{
    MPI_Fetch_and_op(out, in, MPI_DOUBLE, 1, 0, MPI_SUM, window);
}

static const struct step {
    const char *name;
    void (*run)(void);
    int is_access; /* rank 0 runs it under a lock while rank 1 computes */
} steps[] = {{"exchange", exchange, 0}, {"allreduce", allreduce, 0},
             {"stencil", stencil, 0},   {"put", put, 1},
             {"get", get, 1},           {"fetch_and_add", fetch_and_add, 1}};

/* Returns the seconds of the slower rank, or of the access. */
static double time_step(const struct step *step)
{
    double seconds = 0;
    MPI_Barrier(MPI_COMM_WORLD);
    if (step->is_access)
        compute(rank == 0 ? ms / 100 : ms / 5);
    const double begin = MPI_Wtime();
    if (!step->is_access) {
        step->run();
    } else if (rank == 0) {
        MPI_Win_lock(MPI_LOCK_EXCLUSIVE, 1, 0, window);
        step->run();
        MPI_Win_unlock(1, window);
    }
    const double own = MPI_Wtime() - begin;
    MPI_Allreduce(&own, &seconds, 1, MPI_DOUBLE, MPI_MAX, MPI_COMM_WORLD);
    return seconds;
}

static int compare_doubles(const void *a, const void *b)
{
    const double first = *(const double *)a, second = *(const double *)b;
    if (first == second)
        return 0;
    return first < second ? -1 : 1;
}

static void measure(const struct step *step, long count)
{
    double seconds[STEPS_MAX], *memory;
    if (step->is_access)
        MPI_Win_allocate(sizeof(double), 1, MPI_INFO_NULL, MPI_COMM_WORLD, (void *)&memory,
                         &window);
    time_step(step);
    for (long i = 0; i < count; i++)
        seconds[i] = time_step(step);
    if (step->is_access)
        MPI_Win_free(&window);
    qsort(seconds, (size_t)count, sizeof(*seconds), compare_doubles);
    if (rank == 0)
        printf("%s %.4f\n", step->name, seconds[count / 2] * 1e3);
}

int main(int argc, char **argv)
{
    const long count = argc > 2 ? strtol(argv[2], NULL, 10) : 0;
    if (count < 1 || count > STEPS_MAX) {
        fputs("usage: mpi_overlap MS STEPS CASE...\n", stderr);
        return 2;
    }
    ms = strtod(argv[1], NULL);
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    other = 1 - rank;
    calibrate();
    for (int i = 3; i < argc; i++) {
        for (size_t k = 0; k < sizeof(steps) / sizeof(*steps); k++)
            if (strcmp(argv[i], steps[k].name) == 0)
                measure(&steps[k], count);
    }
    return MPI_Finalize();
}
