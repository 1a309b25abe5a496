/* SPDX-License-Identifier: BSD-3-Clause */
/* The team of an MPI program's ranks, which MPI_Init() forms in place of pvm_recover(). The MPI
 * library refers to this call weakly, so only a program that links libgpvm3 has such a team. */
#ifndef LIBGPVM_RANKS_H
#define LIBGPVM_RANKS_H

#include <stdbool.h>

#define RANKS_TEAM "MPI_COMM_WORLD"

struct pvmi_ranks {
    int size;
    bool is_launched; /* else the program runs alone, perhaps as the child of a rank */
    /* Begins each commit. It returns only if no operation of MPI spans the commit. */
    void (*check_commit)(void);
    /* Follows each call that restores a part of the state after a restart, in every start. */
    void (*note_listing)(void);
    /* Ends all ranks, and does not return. */
    void (*fail)(const char *cause);
};

/* Under `pvm mpirun --checkpoint` it forms the team, and returns true. Otherwise commits only
 * count. |own| must stay valid. */
bool pvmi_team_of_ranks(const struct pvmi_ranks *own);

#endif
