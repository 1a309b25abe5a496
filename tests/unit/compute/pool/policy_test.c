/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * 64 nodes, 1,000 spawns of random size under each policy, held to a model that knows only who is
 * where: no node is lost, no place used twice, and the guarantees of each policy about its nodes.
 */
#include "base/rng.h"
#include "pool/pool.h"
#include "tap.h"

enum { NODES = 64, SPAWNS = 1000, GROUPS_MAX = 600, COUNT_MAX = 80 };

struct group {
    uint32_t size, living;
    struct pool_place places[COUNT_MAX];
    uint64_t allocation; /* of its first node */
};

struct model {
    struct pool pool;
    struct rng rng;
    struct group groups[GROUPS_MAX];
    size_t count;
    uint64_t last_allocation;
    int users[NODES][POOL_TID_PLACES];
    uint64_t owner[NODES]; /* the allocation, as the scheduler knows it */
    uint32_t placed, full, wrong;
    uint32_t cubes_most;
};

static void claim(struct model *model, bool good)
{
    model->wrong += !good;
}

/* ---- the scheduler: knows who has which node ---- */

static void grant(struct model *model, const struct pool_want *want)
{
    uint32_t numbers[NODES];
    const uint64_t allocation = ++model->last_allocation;
    const uint32_t got = pool_granted(&model->pool, want, allocation, want->count, numbers);
    claim(model, got == want->count);
    for (uint32_t i = 0; i < got; i++) {
        claim(model, model->owner[numbers[i]] == 0);
        claim(model, want->first == POOL_ANY || numbers[i] == want->first + i);
        model->owner[numbers[i]] = allocation;
    }
}

static void give_back(struct model *model)
{
    for (uint64_t at = 0; (at = pool_idle(&model->pool, at));) {
        for (uint32_t i = 0; i < NODES; i++) {
            if (model->owner[i] != at)
                continue;
            for (uint32_t place = 0; place < POOL_TID_PLACES; place++)
                claim(model, model->users[i][place] == 0);
            model->owner[i] = 0;
        }
        pool_freed(&model->pool, at);
    }
}

/* ---- the guarantees of each policy ---- */

static uint32_t cubes_held(const struct model *model)
{
    uint32_t cubes = 0;
    for (uint32_t i = 0; i < NODES; i++) {
        bool is_first = model->owner[i] != 0;
        for (uint32_t j = 0; j < i; j++)
            is_first = is_first && model->owner[j] != model->owner[i];
        cubes += is_first;
    }
    return cubes;
}

static void check_partition(struct model *model, const struct group *group)
{
    for (uint32_t i = 0; i < group->size; i++) {
        claim(model, group->places[i].node == i);
        claim(model, group->places[i].place == group->places[0].place);
    }
    for (uint32_t i = 0; i < NODES; i++)
        claim(model, model->owner[i] == 1); /* all of them, always */
}

static void check_cube(struct model *model, const struct group *group)
{
    uint32_t size = 1, owned = 0;
    while (size < group->size)
        size *= 2;
    for (uint32_t i = 0; i < NODES; i++)
        owned += model->owner[i] == group->allocation;
    claim(model, owned == size && group->places[0].node % size == 0);
    for (uint32_t i = 0; i < group->size; i++)
        claim(model, group->places[i].node == group->places[0].node + i);
    if (cubes_held(model) > model->cubes_most)
        model->cubes_most = cubes_held(model);
}

static void check_default(struct model *model, const struct group *group)
{
    for (uint32_t i = 0; i < group->size; i++) {
        claim(model, group->places[i].node == group->places[0].node + i);
        claim(model, group->places[i].place == 0);
    }
}

static void check_nodes(struct model *model, const struct group *group)
{
    (void)group;
    uint32_t least = POOL_TID_PLACES, most = 0;
    for (uint32_t i = 0; i < group->size; i++) {
        uint32_t tasks = 0;
        for (uint32_t place = 0; place < POOL_TID_PLACES; place++)
            tasks += (uint32_t)model->users[group->places[i].node][place];
        most = tasks > most ? tasks : most;
    }
    for (uint32_t i = 0; i < NODES; i++) {
        uint32_t tasks = 0;
        for (uint32_t place = 0; place < POOL_TID_PLACES; place++)
            tasks += (uint32_t)model->users[i][place];
        least = model->owner[i] && tasks < least ? tasks : least;
    }
    claim(model, most <= least + 1); /* the load is balanced */
}

/* Why a spawn may be refused: the model agrees that there is no room. */
static bool is_right_to_refuse(const struct model *model, const char *policy, uint32_t count)
{
    uint32_t run = 0, longest = 0, groups = 0, free_cubes = 0, size = 1;
    while (size < count)
        size *= 2;
    for (uint32_t i = 0; i < NODES; i++) {
        run = model->users[i][0] ? 0 : run + 1;
        longest = run > longest ? run : longest;
    }
    for (size_t i = 0; i < model->count; i++)
        groups += model->groups[i].living > 0;
    for (uint32_t first = 0; first + size <= NODES; first += size) {
        bool is_free = true;
        for (uint32_t i = first; i < first + size; i++)
            is_free = is_free && !model->owner[i];
        free_cubes += is_free;
    }
    if (strcmp(policy, "partition") == 0)
        return count > NODES || groups >= POOL_TID_PLACES;
    if (strcmp(policy, "cube") == 0)
        return free_cubes == 0 || cubes_held(model) >= POOL_CUBES_MAX;
    if (strcmp(policy, "default") == 0)
        return longest < count;
    return false;
}

/* ---- the story ---- */

static void enter(struct model *model, const struct group *group, int change)
{
    for (uint32_t i = 0; i < group->size; i++) {
        int *users = &model->users[group->places[i].node][group->places[i].place];
        *users += change;
        claim(model, *users == 0 || *users == 1);
        claim(model, model->owner[group->places[i].node] != 0);
    }
}

static void spawn(struct model *model, const char *policy,
                  void (*check)(struct model *model, const struct group *group))
{
    struct group *group = &model->groups[model->count];
    struct pool_want want;
    const uint64_t most = rng_below(&model->rng, 8) ? 12 : COUNT_MAX;
    const uint32_t count = 1 + (uint32_t)rng_below(&model->rng, most);
    bool was_refused = false;
    enum pool_answer answer;
    while ((answer = pool_place(&model->pool, count, true, group->places, &group->size, &want)) ==
           POOL_ASKS) {
        if (strcmp(policy, "nodes") == 0 && rng_below(&model->rng, 10) == 0) {
            answer = pool_place(&model->pool, count, false, group->places, &group->size, &want);
            was_refused = true;
            break;
        }
        grant(model, &want);
    }
    if (answer == POOL_FULL) {
        model->full++;
        claim(model, group->size == 0);
        claim(model, was_refused || is_right_to_refuse(model, policy, count));
        return;
    }
    claim(model, group->size == count || (strcmp(policy, "nodes") == 0 && group->size < count));
    group->living = group->size;
    group->allocation = model->owner[group->places[0].node];
    enter(model, group, 1);
    check(model, group);
    model->placed++;
    model->count++;
}

static void end_one(struct model *model)
{
    const size_t at = (size_t)rng_below(&model->rng, model->count);
    struct group *group = &model->groups[at];
    enter(model, group, -1);
    for (uint32_t i = 0; i < group->size; i++)
        pool_leave(&model->pool, group->places[i]);
    *group = model->groups[--model->count];
}

static void play(const char *policy, bool returns,
                 void (*check)(struct model *model, const struct group *group))
{
    static struct model model;
    char error[POOL_ERROR_BYTES], words[128];
    const struct pool_config config = {.policy = pool_policy_find(policy)};
    model = (struct model){0};
    rng_seed(&model.rng, 20);
    pool_init(&model.pool, &config, NODES, error);
    for (int i = 0; i < SPAWNS; i++) {
        spawn(&model, policy, check);
        while (model.count > rng_below(&model.rng, 24))
            end_one(&model);
        if (returns)
            give_back(&model);
    }
    while (model.count)
        end_one(&model);
    if (returns)
        give_back(&model);
    uint32_t held = 0;
    for (uint32_t i = 0; i < NODES; i++)
        held += model.owner[i] != 0;
    snprintf(words, sizeof(words), "%s: %u placed and %u refused as the model says", policy,
             model.placed, model.full);
    EQUAL(model.wrong, 0, words);
    EQUAL(model.placed + model.full, SPAWNS, "each spawn had an answer");
    OK(model.placed > SPAWNS / 4, "many found room");
    EQUAL(held, returns ? 0 : NODES, "in the end all nodes are where they belong");
    EQUAL(pool_held(&model.pool), held, "and the pool knows it");
    if (strcmp(policy, "cube") == 0)
        EQUAL(model.cubes_most, POOL_CUBES_MAX, "there were ten cubes at once, and never more");
    pool_fini(&model.pool);
}

int main(void)
{
    play("partition", false, check_partition);
    play("cube", true, check_cube);
    play("default", false, check_default);
    play("nodes", true, check_nodes);
    return tap_done();
}
