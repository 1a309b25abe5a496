/* SPDX-License-Identifier: BSD-3-Clause */
/* With -include, this makes a generated program run among the ranks of several worlds. Its first
 * seed decides on the spawns, each of which is made by all ranks so far and merged with them.
 * The first rank prints the final number of ranks on standard error. */
#ifndef MPI_DRAWN_SPAWNS_H
#define MPI_DRAWN_SPAWNS_H

#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>

enum { SPAWNS = 2 };

static MPI_Comm everybody, links[SPAWNS], merged[SPAWNS];

/* A spawned rank has the number of its spawn as a third argument. */
static inline void spawn_more(char **argv, int number, int drawn)
{
    char word[] = {(char)('0' + number), '\0'};
    char *arguments[] = {argv[1], argv[2], word, NULL};
    int size;
    MPI_Comm_size(everybody, &size);
    if (drawn % 3 == 0)
        MPI_Comm_spawn_multiple(2, (char *[]){argv[0], argv[0]}, (char **[]){arguments, arguments},
                                (int[]){1, 1}, (MPI_Info[]){MPI_INFO_NULL, MPI_INFO_NULL},
                                drawn % size, everybody, &links[number], MPI_ERRCODES_IGNORE);
    else
        MPI_Comm_spawn(argv[0], arguments, drawn % 3, MPI_INFO_NULL, drawn % size, everybody,
                       &links[number], MPI_ERRCODES_IGNORE);
}

static inline int begin_worlds(int *argc, char ***argv)
{
    MPI_Init(argc, argv);
    const int seed = (int)strtol((*argv)[1], NULL, 10), own = *argc > 3 ? *(*argv)[3] - '0' : -1;
    everybody = MPI_COMM_WORLD;
    for (int number = own < 0 ? 0 : own; number < SPAWNS; number++) {
        const int drawn = seed / (1 + 6 * number) + number;
        if (number == own)
            MPI_Comm_get_parent(&links[number]);
        else
            spawn_more(*argv, number, drawn);
        MPI_Intercomm_merge(links[number], (number == own) == drawn % 2, &merged[number]);
        everybody = merged[number];
    }
    *argc = 3;
    return MPI_SUCCESS;
}

static inline int end_worlds(void)
{
    int rank, size;
    MPI_Comm_rank(everybody, &rank);
    MPI_Comm_size(everybody, &size);
    if (rank == 0)
        fprintf(stderr, "%d\n", size);
    for (int number = SPAWNS - 1; number >= 0 && links[number]; number--) {
        MPI_Comm_free(&merged[number]);
        MPI_Comm_disconnect(&links[number]);
    }
    return MPI_Finalize();
}

#undef MPI_COMM_WORLD
#define MPI_COMM_WORLD everybody
#define MPI_Init begin_worlds
#define MPI_Finalize end_worlds

#endif
