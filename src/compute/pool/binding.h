/* SPDX-License-Identifier: BSD-3-Clause */
/* Divides the processors and GPUs of a node among its tasks. pvmd/common/bound_child.h applies the
 * result.
 *
 * |per_task| is the job's --cpus-per-task or --gpus-per-task, or 0. */
#ifndef POOL_BINDING_H
#define POOL_BINDING_H

#include "base/gpu.h"
#include "pool/pool.h"

struct binding {
    uint32_t first, count; /* of the node's |total| */
};

/* Follows srun's automatic binding: a task is bound only if the tasks fit the node evenly.
 * Otherwise it gets all processors. */
struct binding binding_of_cpus(struct pool_place place, uint32_t total, uint32_t per_task);
/* Tasks that outnumber the GPUs take them in turn. |total| is at least 1. */
struct binding binding_of_gpus(struct pool_place place, uint32_t total, uint32_t per_task);

enum { GPU_VARIABLE_BYTES = 4096 };

struct gpu_variables {
    const char *list[GPU_VARIABLES_MAX + 1]; /* NAME=value, NULL-terminated; points into |texts| */
    char texts[GPU_VARIABLES_MAX][GPU_VARIABLE_BYTES];
};

/* Writes the variables that leave a task its part of the GPUs, for each maker whose variable lists
 * those of the node. |variable| is getenv(). */
void binding_name_gpus(struct gpu_variables *gpus, struct pool_place place, uint32_t per_task,
                       char *(*variable)(const char *name));

#endif
