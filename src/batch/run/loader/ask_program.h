/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the daemon for a program (base/program.h). On a compute node it asks again while the node's
 * loader refuses the answer, because the daemon knows only the loader of its own host. */
#ifndef RUN_LOADER_ASK_PROGRAM_H
#define RUN_LOADER_ASK_PROGRAM_H

#include "libpvm/private.h"
#include "run/util/file.h"

struct program_asking {
    const char *own; /* this host's file, or "" */
    int origin;      /* a task of the host that has described it, or 0 */
    const char *folder;
    const char *library_path, *preload, *copy; /* whole variables; the last may be NULL */
    bool is_direct;                            /* no shell can change them before the start */
    bool is_for_ranks;                         /* of `pvm mpirun`, which have PVM's own MPI */
    struct strbuf *warnings;                   /* word list that is appended to */
};

/* As pvmi_program() with a description. */
int ask_program(const struct program_asking *asking, struct pvmi_program *program);

#endif
