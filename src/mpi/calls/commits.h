/* SPDX-License-Identifier: BSD-3-Clause */
/* MPI's part in pvm_commit(). A restart has only the state that the program lists, so it would lose
 * every message and operation that is under way at a commit. */
#ifndef CALLS_COMMITS_H
#define CALLS_COMMITS_H

struct comm;

/* The last step of MPI_Init(). It forms the team of libgpvm/ranks.h, if the run has one. */
void commits_open(void);

/* The split collective file accesses that have begun and not ended. */
extern int commits_split_accesses;

/* After a restart, each rank restores its state by itself when it lists it. That would undo a
 * faster rank's access to its window. So from then until the next barrier a window
 * |may_be_restored|, and an access ends the run. It does so in the first start too, where the
 * mistake is still harmless. */
void commits_note_barrier(struct comm *comm);
[[noreturn]] void commits_refuse_early_access(void);

#endif
