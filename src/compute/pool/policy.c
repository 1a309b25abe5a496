/* SPDX-License-Identifier: BSD-3-Clause */
/* The placement policies: the CM-5's partition, the iPSC/860's cube, the Paragon's default
 * partition, and `nodes` and `parts` for today's clusters. pvm-mpp(7) compares them. */
#include "pool/pool.h"

#include "base/each.h"
#include "base/str.h"

static bool is_free(const struct pool_node *node)
{
    return node->state == POOL_NODE_HELD && !node->tasks;
}

/* Asks for the nodes that were never granted or were lost, if that may help |count| tasks. */
static enum pool_answer ask_for_rest(const struct pool *pool, uint32_t count,
                                     struct pool_want *want)
{
    want->count = 0;
    POOL_NODES_EACH(node, pool)
        want->count += node->state == POOL_NODE_AWAY;
    return want->count && count <= pool->count ? POOL_ASKS : POOL_FULL;
}

static void put(struct pool_place *places, uint32_t *placed, uint32_t node, uint32_t place)
{
    places[(*placed)++] = (struct pool_place){.node = node, .place = place};
}

/* ---- partition ---- */

/* A group's number is its place on every node, so it is in use while any of its tasks runs. */
static uint32_t free_group(const struct pool *pool)
{
    uint8_t taken = 0;
    uint32_t group = 0;
    POOL_NODES_EACH(node, pool)
        taken |= node->taken[0];
    while (group < POOL_TID_PLACES && taken >> group & 1)
        group++;
    return group;
}

/* All groups time-share the whole partition. Nodes that a group does not need stay idle. */
static enum pool_answer place_in_partition(const struct pool *pool, uint32_t count, bool may_ask,
                                           struct pool_place *places, uint32_t *placed,
                                           struct pool_want *want)
{
    const uint32_t group = free_group(pool);
    if (group == POOL_TID_PLACES)
        return POOL_FULL;
    if (count > pool_held(pool))
        return ask_for_rest(pool, count, want);
    for (uint32_t i = 0; i < pool->count && *placed < count; i++) {
        if (pool->nodes[i].state == POOL_NODE_HELD)
            put(places, placed, i, group);
    }
    return POOL_PLACED;
}

/* ---- cube ---- */

static bool is_away(const struct pool *pool, uint32_t first, uint32_t size)
{
    if (first + size > pool->count)
        return false;
    for (uint32_t i = first; i < first + size; i++) {
        if (pool->nodes[i].state != POOL_NODE_AWAY)
            return false;
    }
    return true;
}

/* Returns the size of the largest free cube that contains |first|. */
static uint32_t largest_around(const struct pool *pool, uint32_t first, uint32_t size)
{
    while (is_away(pool, first & ~(2 * size - 1), 2 * size))
        size *= 2;
    return size;
}

/* Buddy allocation: splitting the smallest free cube keeps the large ones whole. */
static uint32_t find_cube(const struct pool *pool, uint32_t size)
{
    uint32_t best = POOL_ANY, smallest = UINT32_MAX;
    for (uint32_t first = 0; first + size <= pool->count; first += size) {
        if (!is_away(pool, first, size))
            continue;
        const uint32_t around = largest_around(pool, first, size);
        if (around < smallest) {
            smallest = around;
            best = first;
        }
    }
    return best;
}

static uint32_t count_cubes(const struct pool *pool)
{
    uint32_t cubes = 0;
    for (uint32_t i = 0; i < pool->count; i++) {
        const uint64_t allocation = pool->nodes[i].allocation;
        cubes += allocation && (i == 0 || pool->nodes[i - 1].allocation != allocation);
    }
    return cubes;
}

static uint64_t allocation_of(const struct pool *pool, uint32_t number)
{
    return number < pool->count ? pool->nodes[number].allocation : 0;
}

/* A cube is freed with its last task, so an empty one that we hold was granted for this call. */
static bool is_granted(const struct pool *pool, uint32_t first, uint32_t size)
{
    const uint64_t allocation = allocation_of(pool, first);
    if (!allocation || allocation_of(pool, first + size) == allocation ||
        (first && allocation_of(pool, first - 1) == allocation))
        return false;
    for (uint32_t i = first; i < first + size; i++) {
        if (!is_free(&pool->nodes[i]) || pool->nodes[i].allocation != allocation)
            return false;
    }
    return true;
}

static uint32_t find_granted(const struct pool *pool, uint32_t size)
{
    for (uint32_t first = 0; first + size <= pool->count; first += size) {
        if (is_granted(pool, first, size))
            return first;
    }
    return POOL_ANY;
}

static enum pool_answer place_in_cube(const struct pool *pool, uint32_t count, bool may_ask,
                                      struct pool_place *places, uint32_t *placed,
                                      struct pool_want *want)
{
    uint32_t size = 1;
    while (size < count && size < POOL_NODES_MAX)
        size *= 2;
    if (size < count)
        return POOL_FULL;
    const uint32_t first = find_granted(pool, size);
    if (first != POOL_ANY) {
        while (*placed < count)
            put(places, placed, first + *placed, 0);
        return POOL_PLACED;
    }
    *want = (struct pool_want){.first = find_cube(pool, size), .count = size};
    const bool may_be = want->first != POOL_ANY && count_cubes(pool) < pool->config.cubes_max;
    return may_be ? POOL_ASKS : POOL_FULL;
}

/* ---- default ---- */

/* First fit: takes the first long enough range of adjacent free nodes. */
static enum pool_answer place_in_default(const struct pool *pool, uint32_t count, bool may_ask,
                                         struct pool_place *places, uint32_t *placed,
                                         struct pool_want *want)
{
    uint32_t run = 0;
    for (uint32_t i = 0; i < pool->count; i++) {
        run = is_free(&pool->nodes[i]) ? run + 1 : 0;
        if (run < count)
            continue;
        while (*placed < count)
            put(places, placed, i + 1 - count + *placed, 0);
        return POOL_PLACED;
    }
    return ask_for_rest(pool, count, want);
}

/* ---- nodes and parts ---- */

/* Gives every node one task before any gets a second, and so on: either within the nodes' slots, or
 * beyond them. */
static void deal(const struct pool *pool, bool is_beyond, uint32_t count, struct pool_place *places,
                 uint32_t *placed)
{
    for (uint32_t load = 0, highest = 1; load < highest && *placed < count; load++) {
        for (uint32_t i = 0; i < pool->count && *placed < count; i++) {
            const struct pool_node *node = &pool->nodes[i];
            highest = MAX_OF(highest, node->limit);
            if (node->state == POOL_NODE_HELD && node->tasks <= load && load < node->limit &&
                (load >= node->slots) == is_beyond)
                put(places, placed, i, pool_free_place(node, load - node->tasks));
        }
    }
}

static enum pool_answer place_on_nodes(const struct pool *pool, uint32_t count, bool may_ask,
                                       struct pool_place *places, uint32_t *placed,
                                       struct pool_want *want)
{
    const bool takes_parts = pool->config.policy->takes_parts;
    uint32_t free = 0, away = 0;
    POOL_NODES_EACH(node, pool) {
        if (!takes_parts)
            free += is_free(node);
        else if (node->state == POOL_NODE_HELD && node->tasks < node->slots)
            free += node->slots - node->tasks;
        away += node->state == POOL_NODE_AWAY && node != pool->extra;
    }
    if (free < count && away && may_ask) {
        want->count = MIN_OF(count - free, away);
        want->cpus = takes_parts ? count - free : 0;
        return POOL_ASKS;
    }
    deal(pool, false, count, places, placed);
    deal(pool, true, count, places, placed);
    return *placed ? POOL_PLACED : POOL_FULL;
}

/* ---- the table ---- */

static const struct pool_policy policies[] = {
    {"partition", "a partition runs 8 spawns at a time, each with one task a node", true,
     POOL_KEEPS, true, place_in_partition, false},
    {"cube", "a spawn needs a free cube, and there are at most PVM_CUBES_MAX cubes", false,
     POOL_RETURNS_AT_ONCE, false, place_in_cube, false},
    {"default", "a spawn needs adjacent free nodes, one for each task", true, POOL_KEEPS, false,
     place_in_default, false},
    {"nodes", "a node takes one task a processor, or PVM_NODE_TASKS", false, POOL_RETURNS_IDLE,
     false, place_on_nodes, false},
    {"parts", "slurm= limits the allocations, and each takes one task a processor, at least 8",
     false, POOL_RETURNS_IDLE, false, place_on_nodes, true},
};

const struct pool_policy *pool_policy_find(const char *name)
{
    ARRAY_EACH(policy, policies, ARRAY_LEN(policies)) {
        if (str_equal(policy->name, name))
            return policy;
    }
    return NULL;
}
