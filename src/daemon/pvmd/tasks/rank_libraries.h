/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the ranks of `pvm mpirun` (base/ranks.h) load this host's copy of PVM's MPI libraries.
 *
 * Their directory comes first in LD_LIBRARY_PATH. A DT_RPATH would override that, so ranks also get
 * the hook of system/rank_hook.h. The loader is asked about their programs in the same way, and so
 * neither another MPI's libraries nor PVM's are ever sent with a program. */
#ifndef PVMD_RANK_LIBRARIES_H
#define PVMD_RANK_LIBRARIES_H

#include "os/program_files.h"

/* Looks for the libraries beside the daemon. Call it once, before the event loop. */
void rank_libraries_locate(const char *own_path);
/* False if this installation or bundle has none. */
bool rank_libraries_exist(void);

/* These two return the value that a rank gets in place of |given|, which may be NULL. They return
 * NULL without memory. */
const char *rank_libraries_path(struct arena *arena, const char *given);
const char *rank_libraries_preload(struct arena *arena, const char *given);

/* As program_files_list(), for the program of a rank. |search| must have a report. Sets |*uses_mpi|
 * if the program loads the MPI library. It blocks, and any thread may call it. */
int rank_libraries_list(struct program *program, struct arena *arena, const char *path,
                        const struct program_search *search, bool *uses_mpi);

#endif
