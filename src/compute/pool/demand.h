/* SPDX-License-Identifier: BSD-3-Clause */
/* The needs of the jobs of a run or an executor on a host with slurm=. wire/demand.h tells how they
 * state it. */
#ifndef POOL_DEMAND_H
#define POOL_DEMAND_H

#include <stdbool.h>
#include <stdint.h>

enum { DEMAND_GPU_PARTS = 1000000 /* of one GPU */, DEMAND_WORDS_BYTES = 128 };

struct demand_size {
    uint32_t jobs;
    uint32_t most;                    /* jobs that share a node */
    uint32_t cpus;                    /* of each job; at least 1 */
    uint32_t gpu_parts, mib, minutes; /* of each job; 0 = not stated */
    bool is_shared;                   /* one task runs all jobs of a node */
    bool can_drain;                   /* its tasks end between two jobs if they are asked to */
    uint32_t test_tasks;              /* it only asks whether Slurm would take such a spawn */
    uint64_t run;                     /* the daemon's number for the demand, which never recurs */
    bool is_extra;                    /* the daemon wants an extra allocation: pool/coverage.h */
};

/* Writes the words after KEY, and returns |words|. */
const char *demand_size_write(const struct demand_size *size, char words[DEMAND_WORDS_BYTES]);
/* Reads the words after KEY, of which missing ones are 0. Returns what follows them. */
const char *demand_size_read(struct demand_size *size, const char *words);

#endif
