/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The protocol between `pvm mpirun`, the daemons and the MPI library. The ranks are the first tasks
 * of an owner (base/owner.h). It spawns each program of its command line, and tells the daemons the
 * places of the ranks in the record of that spawn (wire/caller.h).
 *
 * The daemon gives each rank PVMRANK, which is "RANK PROGRAM OWNER". MPI_Init() empties that
 * variable, so that the rank's children do not take its place.
 *
 * Ranks and owner then exchange these messages, in context 0:
 *
 *   RANKS_TAG_JOIN   int rank: it waits in MPI_Init()
 *   RANKS_TAG_TABLE  int size, then int tid and int computer for each rank: all have joined
 *   RANKS_TAG_LEAVE  int rank: it has finished MPI_Finalize()
 *   RANKS_TAG_ABORT  int rank, int code, byte cause[RANKS_CAUSE_BYTES]; the answer is empty
 *
 * The script of a rank may run several MPI programs in turn. Each joins anew, with its own tid.
 */
#ifndef BASE_RANKS_H
#define BASE_RANKS_H

#include "base/program.h"

#define RANKS_VARIABLE "PVMRANK"

/* Below the directory of PVM's libraries. */
#define RANKS_LIBRARIES "pvm3/mpi"
/* Below that: empty stand-ins for Open MPI's private libraries, which some programs name. */
#define RANKS_STUBS "stubs"

enum {
    RANKS_TAG_JOIN = 0x52414e4b,
    RANKS_TAG_TABLE,
    RANKS_TAG_LEAVE,
    RANKS_TAG_ABORT,
    RANKS_CAUSE_BYTES = 1024,
    RANKS_VARIABLES_MAX = 12
};

struct rank_place {
    uint32_t rank, size, program;
    uint32_t local_rank, local_size; /* on its computer; both are 0 while that is unknown */
    uint32_t launcher;               /* its tid */
};

/* Appends the variables of a rank, each with its NUL; at most RANKS_VARIABLES_MAX. */
void ranks_add_variables(const struct rank_place *place, struct strbuf *variables);
/* Returns the name of another launcher that has started this process as one of several ranks, or
 * NULL. |variable| is getenv(). */
const char *ranks_other_launcher(char *(*variable)(const char *name));
/* True if PVM has a library that takes the place of Open MPI's library |name|. */
bool ranks_replace_library(const char *name);
/* Takes those libraries out of the files of |program|. */
void ranks_drop_replaced(struct program *program);

/* The exit status for the code of an abort. It is never 0. */
static inline int ranks_abort_status(int code)
{
    const int status = (int)((unsigned)code % 256);
    return status ? status : 1;
}

#endif
