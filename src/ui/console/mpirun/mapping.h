/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides on which computer each rank runs, by the rules of Open MPI 4.1. The one difference is
 * that ranks may outnumber the slots unless the user forbids it. MPICH's options bring its rule:
 * each mention of a host gets a block of ranks, in turn. This file does no I/O. */
#ifndef CONSOLE_MPIRUN_MAPPING_H
#define CONSOLE_MPIRUN_MAPPING_H

#include "console/mpirun/host_entries.h"
#include "console/mpirun/map_policy.h"

/* A host, or a compute node of the Slurm job. */
struct computer {
    const char *name;
    int host_tid;
    bool is_local;
    bool is_node;
    bool is_lost;    /* it gets no rank, although it is named */
    bool is_cluster; /* a host that gets its nodes from Slurm only when the ranks start */
    uint32_t slots;  /* that Slurm or `pvm add` has given it; 0 = none */
    uint32_t sockets, cores, threads; /* 0 = unknown */
};

/* The |computer| of each entry is an index. A program without entries may use those of all others.
 * If there are none at all, it may use all computers. */
struct map_request {
    uint32_t count;             /* 0 = one for each slot */
    struct host_entries listed; /* by --host, which overrides the other */
    struct host_entries of_files;
};

struct mapping {
    size_t *computers; /* by rank; freed by mem_free() */
    uint32_t size;
};

/* Sets each missing count in |requests|. Returns 0, or -1 with |error|. */
int mapping_make(struct mapping *mapping, const struct map_policy *policy,
                 struct map_request *requests, size_t request_count,
                 const struct computer *computers, size_t computer_count, struct strbuf *error);
/* Sets |slots|, by computer, for the same arguments. A computer that gets no ranks has 0, and a
 * cluster without a fixed number RANK_COUNT_MAX. */
void mapping_count_slots(uint32_t *slots, const struct map_policy *policy,
                         const struct map_request *requests, size_t request_count,
                         const struct computer *computers, size_t computer_count);

#endif
