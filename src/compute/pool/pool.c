/* SPDX-License-Identifier: BSD-3-Clause */
/* Tracks the state of each compute node and the places in use on it. */
#include "pool/pool.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/str.h"

int pool_init(struct pool *pool, const struct pool_config *config, uint32_t count,
              char error[POOL_ERROR_BYTES])
{
    *pool = (struct pool){.config = *config};
    if (!pool->config.cubes_max)
        pool->config.cubes_max = POOL_CUBES_MAX;
    if (!pool->config.partition_min)
        pool->config.partition_min = POOL_PARTITION_MIN;
    const bool is_partition = str_equal(config->policy->name, "partition");
    if (count < 1 || count > POOL_NODES_MAX) {
        str_format(error, POOL_ERROR_BYTES, "%u compute nodes: there may be 1 to %d", count,
                   POOL_NODES_MAX);
        return -1;
    }
    if (is_partition && count < pool->config.partition_min) {
        str_format(error, POOL_ERROR_BYTES,
                   "%u compute nodes: a partition has at least %u (PVM_PARTITION_MIN)", count,
                   pool->config.partition_min);
        return -1;
    }
    const bool has_extra = config->policy->takes_parts && count < POOL_NODES_MAX;
    if (has_extra)
        count++;
    pool->nodes = mem_calloc(count, sizeof(*pool->nodes));
    if (!pool->nodes) {
        str_copy(error, POOL_ERROR_BYTES, "no memory for compute nodes");
        return -1;
    }
    pool->count = count;
    pool->extra = has_extra ? &pool->nodes[count - 1] : NULL;
    while (UINT32_C(1) << pool->round_shift < count)
        pool->round_shift++;
    return 0;
}

void pool_fini(struct pool *pool)
{
    mem_free(pool->nodes);
    *pool = (struct pool){0};
}

static void reserve(struct pool *pool, struct pool_place *places, uint32_t count)
{
    ARRAY_EACH(place, places, count)
        place->together = pool->nodes[place->node].tasks == 0;
    ARRAY_EACH(place, places, count) {
        struct pool_node *node = &pool->nodes[place->node];
        node->taken[place->place / 8] |= (uint8_t)(1u << place->place % 8);
        node->tasks++;
    }
    ARRAY_EACH(place, places, count)
        place->together *= pool->nodes[place->node].tasks;
}

enum pool_answer pool_place(struct pool *pool, uint32_t count, bool may_ask,
                            struct pool_place *places, uint32_t *placed, struct pool_want *want)
{
    *placed = 0;
    *want = (struct pool_want){.first = POOL_ANY};
    enum pool_answer answer = pool->config.policy->place(pool, count, may_ask, places, placed,
                                                         want);
    if (answer == POOL_ASKS && !may_ask)
        answer = POOL_FULL;
    if (answer != POOL_PLACED)
        return answer;
    reserve(pool, places, *placed);
    return POOL_PLACED;
}

uint32_t pool_free_place(const struct pool_node *node, uint32_t skipped)
{
    uint32_t place = 0;
    while (node->taken[place / 8] >> place % 8 & 1 || skipped-- > 0)
        place++;
    return place;
}

uint32_t pool_place_demanded(struct pool *pool, uint32_t demand, uint32_t count,
                             struct pool_place *places)
{
    uint32_t placed = 0;
    POOL_NODES_EACH(node, pool) {
        if (node->demand != demand || node->state != POOL_NODE_HELD)
            continue;
        for (; node->tasks < node->places && placed < count; placed++) {
            places[placed] = (struct pool_place){(uint32_t)(node - pool->nodes),
                                                 .place = pool_free_place(node, 0)};
            reserve(pool, &places[placed], 1);
            node->places -= node->is_single_use;
        }
    }
    return placed;
}

bool pool_move(struct pool *pool, const uint32_t *numbers, uint32_t count,
               struct pool_place *places)
{
    uint32_t *added = mem_calloc(pool->count, sizeof(*added));
    bool has_room = added != NULL;
    ARRAY_EACH(place, places, count)
        pool_leave(pool, *place);
    for (uint32_t i = 0; has_room && i < count; i++)
        has_room = pool->nodes[numbers[i]].tasks + ++added[numbers[i]] <=
                   pool->nodes[numbers[i]].limit;
    for (uint32_t i = count; has_room && i-- > 0;)
        places[i] = (struct pool_place){
            numbers[i], .place = pool_free_place(&pool->nodes[numbers[i]], --added[numbers[i]])};
    reserve(pool, places, count);
    mem_free(added);
    return has_room;
}

bool pool_has_room(const struct pool *pool, uint32_t count, struct pool_place *places)
{
    struct pool_want want;
    uint32_t placed = 0;
    pool->config.policy->place(pool, count, false, places, &placed, &want);
    return placed == count;
}

void pool_leave(struct pool *pool, struct pool_place place)
{
    pool->nodes[place.node].taken[place.place / 8] &= (uint8_t) ~(1u << place.place % 8);
    pool->nodes[place.node].tasks--;
}

/* Living tasks take at most half of a node's tids, so that a tid rests before it recurs. */
void pool_set_capacity(struct pool *pool, uint32_t number, struct pool_capacity capacity)
{
    struct pool_node *node = &pool->nodes[number];
    const uint32_t by_tids = POOL_TID_PLACES * MAX_OF(pool_rounds(pool) / 2, 1u);
    const uint32_t by_user = pool->config.node_tasks;
    const uint32_t slots = by_user ? by_user : capacity.tasks ? capacity.tasks : capacity.cpus;
    const uint32_t limit = by_user ? by_user : MAX_OF(capacity.cpus, (uint32_t)POOL_TID_PLACES);
    node->limit = MIN_OF(MAX_OF(limit, slots), MIN_OF(by_tids, (uint32_t)POOL_PLACES_MAX));
    node->slots = MIN_OF(MAX_OF(slots, 1u), node->limit);
}

uint32_t pool_granted(struct pool *pool, const struct pool_want *want, uint64_t allocation,
                      uint32_t count, uint32_t *numbers)
{
    uint32_t used = 0;
    const uint32_t first = want->first == POOL_ANY ? 0 : want->first;
    for (uint32_t i = first; i < pool_size(pool) && used < count; i++) {
        struct pool_node *node = &pool->nodes[i];
        if (node->state != POOL_NODE_AWAY)
            continue;
        *node = (struct pool_node){.state = POOL_NODE_HELD, .allocation = allocation};
        pool_set_capacity(pool, i, (struct pool_capacity){.cpus = pool->config.cpus});
        numbers[used++] = i;
    }
    return used;
}

static bool is_idle(const struct pool *pool, uint64_t allocation)
{
    POOL_NODES_EACH(node, pool) {
        if (node->allocation == allocation &&
            (node->tasks || (node->demand && node->state != POOL_NODE_LOST)))
            return false;
    }
    return true;
}

uint64_t pool_idle(const struct pool *pool, uint64_t after)
{
    uint64_t next = 0;
    POOL_NODES_EACH(node, pool) {
        const uint64_t allocation = node->allocation;
        if (node > pool->nodes && allocation == node[-1].allocation)
            continue;
        if (allocation > after && (!next || allocation < next) && is_idle(pool, allocation))
            next = allocation;
    }
    return next;
}

void pool_freed(struct pool *pool, uint64_t allocation)
{
    POOL_NODES_EACH(node, pool) {
        if (node->allocation == allocation)
            *node = (struct pool_node){.state = POOL_NODE_AWAY};
    }
}

void pool_lost(struct pool *pool, uint32_t number)
{
    if (pool->nodes[number].state == POOL_NODE_HELD)
        pool->nodes[number].state = POOL_NODE_LOST;
}

void pool_forget_lost(struct pool *pool)
{
    if (pool->config.policy->returns == POOL_RETURNS_AT_ONCE)
        return;
    POOL_NODES_EACH(node, pool) {
        if (node->state == POOL_NODE_LOST && !node->tasks)
            *node = (struct pool_node){.state = POOL_NODE_AWAY};
    }
}

uint32_t pool_tasks(const struct pool *pool)
{
    uint32_t tasks = 0;
    POOL_NODES_EACH(node, pool)
        tasks += node->tasks;
    return tasks;
}

uint32_t pool_size(const struct pool *pool)
{
    return pool->extra ? pool->count - 1 : pool->count;
}

uint32_t pool_held(const struct pool *pool)
{
    uint32_t held = 0;
    POOL_NODES_EACH(node, pool)
        held += node->state == POOL_NODE_HELD;
    return held;
}

uint32_t pool_rounds(const struct pool *pool)
{
    return UINT32_C(1) << (POOL_NODE_BITS - pool->round_shift);
}

uint32_t pool_address(const struct pool *pool, struct pool_place place, uint32_t round)
{
    return place.place % POOL_TID_PLACES << POOL_NODE_BITS |
           round % pool_rounds(pool) << pool->round_shift | place.node;
}
