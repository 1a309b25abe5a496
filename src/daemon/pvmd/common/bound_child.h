/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts a task with its part of this computer's processors and GPUs (pool/binding.h). Node agents
 * use it, and so does a daemon that runs on the only node of its job. */
#ifndef PVMD_BOUND_CHILD_H
#define PVMD_BOUND_CHILD_H

#include "os/child.h"
#include "pool/pool.h"

struct bound_request {
    struct child_request child;
    struct pool_place place;
    uint32_t cpus_per_task, gpus_per_task; /* 0 = divide evenly */
};

/* As child_start(). PVM_BIND=none turns the binding off. */
enum child_result bound_child_start(struct children *children, uint64_t ticket,
                                    const struct bound_request *request, uint32_t *pid,
                                    char error[CHILD_ERROR_BYTES]);
/* Returns how many processors this process may use; at least 1. */
uint32_t bound_child_cpus(void);

#endif
