/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists the files of an MPI program as its ranks load them (base/ranks.h), with PVM's MPI libraries
 * in place of another MPI's. Neither of these, nor what only they need, is listed. The calls block,
 * and any thread may make them. */
#ifndef OS_RANK_FILES_H
#define OS_RANK_FILES_H

#include "os/program_files.h"

/* As program_files_list(), with the libraries in |directory|, a real path. |search| must have a
 * report. Sets |*uses_mpi| if the program loads the MPI library. */
int rank_files_list(const char *directory, struct program *program, struct arena *arena,
                    const char *path, const struct program_search *search, bool *uses_mpi);
/* Joins two lists for the loader, of which either may be NULL. Returns NULL without memory. */
const char *rank_files_join(struct arena *arena, const char *first, const char *second);

#endif
