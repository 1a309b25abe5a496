/* SPDX-License-Identifier: BSD-3-Clause */
/* A rank's dealings with `pvm mpirun`. */
#ifndef RUNTIME_LAUNCHER_H
#define RUNTIME_LAUNCHER_H

#include <stdbool.h>

struct launched_rank {
    int tid;      /* 0 for a program that runs by itself, and so needs no daemon */
    int computer; /* the lowest rank on the same host or compute node */
};

struct launched {
    int rank, size;
    int appnum; /* which of the programs on the command line this is */
    struct launched_rank *ranks;
};

/* Enrols this process and waits until all ranks have done so. A program that no launcher has
 * started is a single rank. On a failure it prints the cause and ends the process. */
void launcher_join(struct launched *launched);
/* Reports that this rank has finished MPI_Finalize(), and may end. */
void launcher_leave(void);
/* Ends all ranks, and gives the run the status |code|. |cause| is a sentence for the user, without
 * rank or host; NULL means that the program has called MPI_Abort(). It works at any time. */
_Noreturn void launcher_abort(int code, const char *cause);

#endif
