/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the nodes of a demand with its jobs. */
#include "pool/coverage.h"

struct coverage coverage_of(struct pool *pool, uint32_t key)
{
    struct coverage coverage = {0};
    POOL_NODES_EACH(node, pool) {
        if (node->demand != key || node->state == POOL_NODE_LOST)
            continue;
        if (node == pool->extra) {
            coverage.extra = node;
        } else if (node->state == POOL_NODE_HELD) {
            coverage.held += node->jobs;
        } else {
            coverage.asked += node->jobs;
            coverage.is_queued |= node->is_submitted;
            coverage.is_submitting |= !node->is_submitted;
        }
    }
    return coverage;
}

/* A request that Slurm does not have yet has no place to lose. It is made again if the jobs would
 * use only half of it. */
static bool is_spare_request(const struct pool *pool, const struct pool_node *request,
                             const struct coverage *coverage, uint32_t jobs)
{
    uint32_t covered = coverage->held + (request->is_submitted ? 0 : request->jobs / 2);
    if (request == pool->extra)
        return covered >= jobs ||
               (!coverage->is_queued && (coverage->held > 0 || !request->is_submitted));
    POOL_NODES_EACH(other, pool) {
        if (other->demand == request->demand && other->state == POOL_NODE_ASKED &&
            other != pool->extra && other != request && other->is_submitted &&
            (other->allocation < request->allocation || !request->is_submitted))
            covered += other->jobs;
    }
    return covered >= jobs;
}

struct pool_node *coverage_spare(struct pool *pool, uint32_t key, uint32_t jobs)
{
    const struct coverage coverage = coverage_of(pool, key);
    struct pool_node *spare = NULL;
    POOL_NODES_EACH(node, pool) {
        if (node->demand != key || node->state == POOL_NODE_LOST || node->tasks ||
            (spare && node->allocation < spare->allocation))
            continue;
        const uint32_t own = node == pool->extra ? 0 : node->jobs;
        if (node->state == POOL_NODE_ASKED ? is_spare_request(pool, node, &coverage, jobs)
                                           : !node->places || coverage.held - own >= jobs)
            spare = node;
    }
    return spare;
}
