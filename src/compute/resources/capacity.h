/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The processors, memory and GPUs that a host has for jobs: its hardware, less what cgroups, Slurm
 * and the makers' variables withhold, or else as slots= and gpus= say. accounting/measure.h asks
 * the system and applies these rules.
 *
 * A variable such as CUDA_VISIBLE_DEVICES may list numbers, UUIDs, MIG instances or tiles, and jobs
 * get these very words. It is believed where no GPU was found. In a Slurm job, GPUs that neither
 * such a variable nor SLURM_GPUS_ON_NODE grants belong to other jobs.
 */
#ifndef RESOURCES_CAPACITY_H
#define RESOURCES_CAPACITY_H

#include "base/gpu.h"
#include "base/str.h"

#include <stdbool.h>

enum { CPUS_MAX = 1024, GPU_PARTS = 1000000 };

/* Of each job. A member that is 0 is not accounted. */
struct needs {
    uint32_t cpus;
    uint32_t gpu_parts; /* a fraction of one GPU, or a multiple of GPU_PARTS */
    uint64_t memory_bytes;
};

struct hardware {
    uint16_t cpus[CPUS_MAX]; /* of the affinity, neighbours together; none if there is no binding */
    uint32_t cpu_count;
    uint32_t online_count; /* processors of the computer */
    uint32_t quota_count;  /* whole processors that the cgroups allow */
    uint64_t memory_bytes;
    struct gpu_list gpus;
};

/* The values of slots= and gpus=; below 0 = not given. */
struct overrides {
    int32_t slots, gpus;
};

struct capacity {
    uint32_t slots;     /* processors for jobs that ask for none */
    uint32_t cpu_count; /* the same up to CPUS_MAX */
    /* Distinct numbers below CPUS_MAX. The first |real_count| are processors, and the others stand
     * for these in turn. With a |real_count| of 0 jobs are not bound. */
    uint16_t cpus[CPUS_MAX];
    uint32_t real_count;
    uint64_t memory_bytes;
    enum gpu_maker maker;
    bool is_listed; /* a variable named the GPUs */
    uint32_t gpu_count;
    uint64_t gpu_keys[GPUS_MAX]; /* equal for one device, however it was named */
    char gpu_names[GPUS_MAX][GPU_NAME_BYTES];
};

/* |environment| is that of the jobs: NAME=value, then NULL. */
void capacity_make(struct capacity *capacity, const struct hardware *hardware,
                   struct overrides overrides, const char *const *environment);
/* How many jobs fit at a time; UINT32_MAX if they need nothing. */
uint32_t capacity_room(const struct capacity *capacity, const struct needs *needs);
/* Append words such as "8 processors, 2 GPUs and 15.6 GiB", for the kinds that |needs| has. */
void capacity_describe(const struct capacity *capacity, const struct needs *needs,
                       struct strbuf *text);
void needs_describe(const struct needs *needs, struct strbuf *text);

bool needs_any(const struct needs *needs);
bool needs_are_valid(const struct needs *needs);
/* False unless |count| is 0, a fraction from 0.001, or a whole number up to GPUS_MAX. */
bool needs_set_gpus(struct needs *needs, double count);

/* The value of |name| in |environment|, or NULL. */
const char *variable_value(const char *const *environment, const char *name);
/* The same as a positive number, or 0. */
uint64_t variable_number(const char *const *environment, const char *name);

#endif
