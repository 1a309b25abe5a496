/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides which nodes and requests a demand still needs. Pure.
 *
 * A request in the queue keeps its place until granted nodes and older requests cover all jobs.
 *
 * While a request waits, a small allocation on idle processors may run beside it, on the pool's
 * *extra* node. That one covers no jobs, so it never causes a request to be withdrawn. It stops
 * taking jobs when the requests have started. */
#ifndef POOL_COVERAGE_H
#define POOL_COVERAGE_H

#include "pool/pool.h"

struct coverage {
    uint32_t held, asked;    /* jobs that fit on its nodes, and into its requests */
    bool is_queued;          /* Slurm has one of these requests */
    bool is_submitting;      /* Slurm lacks one */
    struct pool_node *extra; /* NULL unless the demand has or wants it */
};

struct coverage coverage_of(struct pool *pool, uint32_t key);
/* Returns the youngest node or request that the demand's |jobs| do not need, or NULL. */
struct pool_node *coverage_spare(struct pool *pool, uint32_t key, uint32_t jobs);

#endif
