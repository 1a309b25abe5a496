/* SPDX-License-Identifier: BSD-3-Clause */
/* MPI programs for the page to show. The first argument chooses one. */
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int rank, size;
static char bytes[100000];

static void await_stop(void)
{
    while (access("stop", F_OK) != 0)
        usleep(50000);
}

/* Until the file `stop` exists, a message of |length| bytes passes round the ranks. */
static void ring(int length, unsigned pause_us)
{
    const int next = (rank + 1) % size, previous = (rank + size - 1) % size;
    for (int stops = 0; !stops;) {
        if (rank > 0)
            MPI_Recv(bytes, length, MPI_BYTE, previous, 7, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
        if (pause_us > 0)
            usleep(pause_us);
        MPI_Send(bytes, length, MPI_BYTE, next, 7, MPI_COMM_WORLD);
        if (rank == 0) {
            MPI_Recv(bytes, length, MPI_BYTE, previous, 7, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
            stops = access("stop", F_OK) == 0;
        }
        MPI_Bcast(&stops, 1, MPI_INT, 0, MPI_COMM_WORLD);
    }
}

/* Rank 0 sends rank 1 five long and five short messages, and then both wait for the end. */
static void burst(void)
{
    for (int i = 0; i < 10; i++) {
        const int length = i % 2 ? 70000 : 100;
        if (rank == 0)
            MPI_Send(bytes, length, MPI_BYTE, 1, 0, MPI_COMM_WORLD);
        else
            MPI_Recv(bytes, length, MPI_BYTE, 0, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
    }
    pause();
}

static void spawn(char *program)
{
    MPI_Comm others;
    MPI_Comm_get_parent(&others);
    const bool is_parent = others == MPI_COMM_NULL;
    if (is_parent)
        MPI_Comm_spawn(program, (char *[]){"spawn", nullptr}, 1, MPI_INFO_NULL, 0, MPI_COMM_WORLD,
                       &others, MPI_ERRCODES_IGNORE);
    for (;; usleep(50000))
        MPI_Sendrecv_replace(bytes, 1000, MPI_BYTE, 0, 0, 0, 0, others, MPI_STATUS_IGNORE);
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &size);
    if (strcmp(argv[1], "ring") == 0) {
        ring((int)strtol(argv[2], nullptr, 10), argc > 3 ? 0 : 25000);
    } else if (strcmp(argv[1], "burst") == 0) {
        burst();
    } else if (strcmp(argv[1], "spawn") == 0) {
        spawn(argv[0]);
    } else if (strcmp(argv[1], "deadlock") == 0 && rank < 2) {
        MPI_Recv(bytes, 1, MPI_BYTE, 1 - rank, 5 + rank, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
    } else if (strcmp(argv[1], "deadlock") == 0) {
        await_stop(); /* the launcher ends nothing while a rank computes */
    } else if (strcmp(argv[1], "abort") == 0 && rank == 2) {
        for (int step = 0; step < 1000; step++)
            printf("step %d\n", step);
        puts("matrix is singular");
        MPI_Abort(MPI_COMM_WORLD, 3);
    } else if (strcmp(argv[1], "quiet") == 0 && rank == 2) {
        await_stop();
        MPI_Abort(MPI_COMM_WORLD, 4);
    }
    MPI_Finalize();
    return 0;
}
