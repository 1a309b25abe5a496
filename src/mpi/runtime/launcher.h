/* SPDX-License-Identifier: BSD-3-Clause */
/* A rank's dealings with `pvm mpirun`. */
#ifndef RUNTIME_LAUNCHER_H
#define RUNTIME_LAUNCHER_H

#include "base/map.h"
#include "base/str.h"

#include <stdbool.h>

/* A process as all others in the virtual machine know it. */
struct process_name {
    int tid;   /* 0 for a program that runs by itself, and so needs no daemon */
    int stamp; /* differs from that of an earlier process with this tid */
    int launcher;
    int part; /* the launcher counts these up, from world to world */
    int rank;
    int interface;     /* see interfaces.h */
    uint64_t computer; /* the struct is sent as it is, so it has no padding before this */
};

struct launched {
    int rank, size;
    int appnum; /* which of the programs on the command line, or of the spawn, this is */
    int universe;
    bool has_parent;   /* it waits in MPI_Comm_spawn() */
    bool shares_names; /* published names are for all runs in the virtual machine */
    bool is_alone;     /* no other process can send to this one */
    struct process_name *names;
};

/* Enrols this process and waits until all ranks have done so. A program that no launcher has
 * started is a single rank. On a failure it prints the cause and ends the process. */
void launcher_join(struct launched *launched);
/* Has the ranks of |words| (base/ranks.h) started, and waits for their MPI_Init() while other
 * threads make calls. It sets the name of their rank 0, and the count of each program. Returns
 * false if the launcher has printed why none runs. */
bool launcher_spawn(const struct strbuf *words, struct process_name *first, int *counts,
                    int program_count);
/* This rank is now connected to ranks of the other |launchers|, a set of tids, whose runs fail if
 * it ends without launcher_leave(). The call takes over the set. */
void launcher_visit(struct map launchers);
/* Reports that this rank has finished MPI_Finalize(), and may end. */
void launcher_leave(void);
/* Ends all ranks, and gives the run the status |code|. |cause| is a sentence for the user, without
 * rank or host; NULL means that the program has called MPI_Abort(). It works at any time. */
_Noreturn void launcher_abort(int code, const char *cause);

#endif
