/* SPDX-License-Identifier: BSD-3-Clause */
/* A small library that the ranks of `pvm mpirun` have in LD_PRELOAD. It is installed beside PVM's
 * MPI libraries, defines no symbol of MPI, and loads nothing into a process that does not use
 * MPI. It does three things:
 *
 *   - If a DT_RPATH or a changed search path has led the program to the libraries of Open MPI or
 *     MPICH, it starts the program again with PVM's preloaded. Its children do not inherit that.
 *   - It loads PVM's libraries before a dlopen() that would be led to those.
 *   - It makes the C library's stdout line-buffered while that is the rank's own output.
 *
 * Only linux/ has it. */
#ifndef SYSTEM_RANK_HOOK_H
#define SYSTEM_RANK_HOOK_H

#define RANK_HOOK "libpvm-rank.so"
#define RANK_HOOK_MPI "libmpi.so.40"
#define RANK_HOOK_MPICH "libmpi.so.12"

#define RANK_HOOK_PRELOAD "PVMRANKPRELOAD" /* LD_PRELOAD, as it was before the second start */
#define RANK_HOOK_OUTPUT "PVMRANKOUTPUT"   /* names the pipe of the rank's standard output */

#endif
