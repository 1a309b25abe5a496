/* SPDX-License-Identifier: BSD-3-Clause */
/* This daemon's locks on entries of the cache of programs (pvmd/tasks/program_cache.h). They keep
 * expiry and `pvm clean` away from the program of each living task, which may spawn itself or load
 * a library later, and from the last few programs that were asked for. */
#ifndef PVMD_PROGRAM_HOLDS_H
#define PVMD_PROGRAM_HOLDS_H

#include "pvmd/state/daemon.h"

/* Locks the entry |folder|, and notes it as used. It blocks, and any thread may call it. */
void program_holds_take(const char *folder);

/* In the loop. If |path| is a copy, its entry stays locked until the child |ticket| has ended. */
void program_holds_begin_task(struct daemon *daemon, uint64_t ticket,
                              const struct program_found *found);
void program_holds_end_task(uint64_t ticket);

#endif
