/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The protocol between `pvm mpirun`, the daemons and the MPI library. The ranks are the first tasks
 * of an owner (base/owner.h). It spawns each program of its command line, and tells the daemons the
 * places of the ranks in the record of that spawn (wire/caller.h).
 *
 * The daemon gives each rank PVMRANK, which is "RANK PART OWNER". The owner numbers its spawns by
 * PART, and so knows the *world* of the rank: the first ranks, or those of one MPI_Comm_spawn().
 * MPI_Init() empties that variable, so that the rank's children do not take its place.
 *
 * Ranks and owner then exchange these messages, in context 0. Each of a rank begins with int rank.
 *
 *   RANKS_TAG_JOIN   int part, int interface, byte host_name[RANKS_NAME_BYTES]: it waits in
 *                    MPI_Init()
 *   RANKS_TAG_TABLE  int size, int universe, int has_parent, int shares_names, and then a *row* for
 *                    each rank: all of the world have joined
 *   RANKS_TAG_LEAVE  it has finished MPI_Finalize()
 *   RANKS_TAG_ABORT  int code, byte cause[RANKS_CAUSE_BYTES]; the answer is empty
 *   RANKS_TAG_SPAWN  int answer_tag, int length, byte words[length]. The answer comes when the new
 *                    ranks have joined: the row of their first, and an int count for each program.
 *                    It is empty if the owner has printed why none runs.
 *   RANKS_TAG_GUEST  from a rank of another owner: it is connected to ranks of this one, until its
 *                    RANKS_TAG_LEAVE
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
    RANKS_TAG_SPAWN,
    RANKS_TAG_GUEST,
    RANKS_TAG_FREE, /* this and all higher ones are for other purposes */
    RANKS_CAUSE_BYTES = 1024,
    RANKS_NAME_BYTES = 256,
    RANKS_VARIABLES_MAX = 12
};

/* The ints of a row. */
enum {
    RANKS_ROW_TID,
    RANKS_ROW_STAMP, /* tells its world from that of an earlier rank with this tid */
    RANKS_ROW_PART,
    RANKS_ROW_APPNUM,
    RANKS_ROW_INTERFACE, /* the binary interface of its program; only ranks know the numbers */
    RANKS_ROW_KEY_HIGH,  /* ranks on one computer have the same key, whoever their owner is */
    RANKS_ROW_KEY_LOW,
    RANKS_ROW_INTS
};

/* Each word of a spawn begins with one of these, and ends with NUL. */
enum ranks_word {
    RANKS_WORD_DIRECTORY = 'D', /* the working directory of the rank that asks */
    RANKS_WORD_TOP = 'T',       /* its FOLDER_HERE of base/folder_service.h, if it has one */
    RANKS_WORD_COMMAND = 'C',   /* begins a program, to which the following words belong */
    RANKS_WORD_ARGUMENT = 'A',
    RANKS_WORD_COUNT = 'N',
    RANKS_WORD_KEY = 'K',  /* of its info */
    RANKS_WORD_VALUE = 'V' /* of that key; for a hostfile, its text */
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
/* True if this key of a spawn's info names a hostfile. */
bool ranks_is_hostfile_key(const char *key);
/* True if PVM has a library that takes the place of another MPI's library |name|. */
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
