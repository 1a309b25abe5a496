/* SPDX-License-Identifier: BSD-3-Clause */
/* A rank for the tests of `pvm mpirun`. Without an argument it prints the sum of all ranks. With
 * one, each rank writes a file, and rank 1 then fails in that way while the others wait for it. */
#include <mpi.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void write_file(int rank)
{
    char name[32];
    snprintf(name, sizeof(name), "out.%d", rank);
    FILE *file = fopen(name, "w");
    if (!file || fprintf(file, "%d\n", rank) < 0 || fclose(file) != 0)
        MPI_Abort(MPI_COMM_WORLD, 9);
}

static void fail(const char *way)
{
    printf("last words\n");
    if (strcmp(way, "abort") == 0)
        MPI_Abort(MPI_COMM_WORLD, 7);
    if (strcmp(way, "abort0") == 0)
        MPI_Abort(MPI_COMM_WORLD, 0);
    if (strcmp(way, "crash") == 0)
        abort();
    if (strcmp(way, "exit") == 0)
        _exit(0);
    if (strcmp(way, "stay") == 0) {
        signal(SIGTERM, SIG_IGN);
        printf("%d\n", (int)getpid());
    }
    pause();
}

int main(int argc, char **argv)
{
    int rank, size, sum;
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &size);
    if (argc > 1)
        write_file(rank);
    MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
    if (argc > 1 && rank == 1)
        fail(argv[1]);
    MPI_Barrier(MPI_COMM_WORLD);
    if (rank == 0)
        printf("size %d sum %d\n", size, sum);
    return MPI_Finalize();
}
