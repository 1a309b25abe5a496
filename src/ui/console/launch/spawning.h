/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts the ranks of an MPI_Comm_spawn() as further tasks of the launch. They get its hosts, its
 * variables and its copies of the directory. */
#ifndef CONSOLE_LAUNCH_SPAWNING_H
#define CONSOLE_LAUNCH_SPAWNING_H

#include "console/launch/owned.h"
#include "console/mpirun/mapping.h"

/* The request of a spawn, and the state of the ranks. The arrays are by computer. */
struct spawning {
    const struct strbuf *words;      /* of the request: base/ranks.h */
    const struct launch_part *asker; /* the program of the rank that asks */
    size_t computer;                 /* of that rank */
    uint32_t *busy;                  /* ranks that run; the new ones are added */
    char *const *host_names;         /* as its ranks have reported them, or NULL */
    uint32_t first_part;             /* as in struct start */
};

/* The ranks that were started together. */
struct spawned {
    struct launch_part *parts; /* their |argv| and |directory| are invalid */
    size_t part_count;
    uint32_t *appnums; /* by part */
    struct mapping mapping;
    int *tids; /* by rank */
};

/* Blocks until all ranks have started. Otherwise none runs, and it returns false after printing
 * the cause. Call spawned_fini() in both cases. */
bool spawning_start(struct owned *owned, const struct spawning *spawning, struct spawned *spawned);
void spawned_fini(struct spawned *spawned);

#endif
