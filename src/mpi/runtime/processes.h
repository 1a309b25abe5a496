/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of the processes that this one knows. Those of its own world come first, so their
 * numbers are their ranks in MPI_COMM_WORLD. Any other number means nothing to another process, so
 * messages carry *names* instead.
 *
 * Only a thread with the library's lock adds to the table, and any thread may read it. */
#ifndef RUNTIME_PROCESSES_H
#define RUNTIME_PROCESSES_H

#include "runtime/launcher.h"

#include <stdatomic.h>

constexpr int PROCESS_UNKNOWN = -1;

struct process {
    int computer;     /* the lowest number on the same host or compute node */
    unsigned counter; /* of the bytes for it (wire/sent.h); a send loads it together with the tid */
    struct process_name name;
};

extern struct process *_Atomic processes;

/* Enters the own world. Call it after launcher_join(). */
void processes_open(void);
int processes_count(void);
/* Returns the number for |name|, and adds it if necessary. Callers use messages_meet(). */
int processes_add(const struct process_name *name);
/* Returns the latest process with this |tid|, or PROCESS_UNKNOWN. */
int processes_find(int tid);

static inline const struct process *process_at(int process)
{
    return &atomic_load_explicit(&processes, memory_order_acquire)[process];
}

/* True if the same `pvm mpirun` has started |process| and this one. */
bool process_is_of_launch(int process);
/* An order on which all processes agree. Within a launch it is that of the worlds' starts, and then
 * of the ranks. */
bool process_follows(int process, int other);

#endif
