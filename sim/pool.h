/* SPDX-License-Identifier: BSD-3-Clause */
/* The batch scheduler of a simulated multiprocessor with settings.nodes compute nodes. It performs
 * the pool effects for shell.c and checks them against its grants. */
#ifndef SIM_POOL_H
#define SIM_POOL_H

#include "core/tables/effect.h"

struct sim_host;

void sim_perform_pool_open(struct sim_host *host, struct effect *effect);
void sim_perform_pool_allocate(struct sim_host *host, struct effect *effect);
void sim_perform_pool_free(struct sim_host *host, struct effect *effect);
/* Frees all allocations when the daemon ends or rejoins. */
void sim_pool_fini(struct sim_host *host);

#endif
