/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the processes of each spawn, and compares them with its answer. */
#include "sim/spawn.h"

#include "sim/world.h"
#include "wire/status.h"

struct spawn {
    uint32_t spawner; /* tid */
    int wait;         /* 0 once it is answered */
    uint32_t started;
    uint32_t allowed; /* as many as were asked for, until the answer lowers that */
};

int sim_spawn_ask(struct sim_task *task, const char *file, int flags, const char *where, int count)
{
    struct map *spawns = &task->proc->host->world->promises.spawns;
    char number[24];
    char *argv[] = {number, NULL};
    str_format(number, sizeof(number), "%zu", spawns->count + 1);
    struct spawn *spawn = map_make(spawns, spawns->count + 1, sizeof(*spawn));
    CHECK(spawn);
    *spawn = (struct spawn){.spawner = task->tid, .allowed = (uint32_t)count};
    spawn->wait = client_spawn(task->client, file, argv, flags, where, count, NULL, NULL);
    return spawn->wait;
}

uint32_t sim_spawn_of(const char *const *argv)
{
    int64_t number = 0;
    return argv && argv[0] && str_to_i64(argv[0], &number) == 0 ? (uint32_t)number : 0;
}

static void check_started(struct sim_world *world, const struct spawn *spawn)
{
    if (spawn->started > spawn->allowed)
        sim_promise_broken(world, "a spawn of %s has started %u tasks, and accounts for %u",
                           sim_tid_name(world, spawn->spawner), (unsigned)spawn->started,
                           (unsigned)spawn->allowed);
}

void sim_spawn_started(struct sim_world *world, uint32_t number)
{
    struct spawn *spawn = map_get(&world->promises.spawns, number);
    if (!spawn)
        return;
    spawn->started++;
    check_started(world, spawn);
}

static struct spawn *find_open(const struct map *spawns, uint32_t spawner, int wait)
{
    for (size_t i = spawns->count; i-- > 0;) {
        struct spawn *spawn = spawns->entries[i].value;
        if (spawn->spawner == spawner && spawn->wait == wait)
            return spawn;
    }
    return NULL;
}

void sim_spawn_answered(struct sim_task *task, int wait, const struct message *answer)
{
    struct sim_world *world = task->proc->host->world;
    struct spawn *spawn = answer->type == TM_SPAWNED
                              ? find_open(&world->promises.spawns, task->tid, wait)
                              : NULL;
    uint32_t reported = 0;
    uint32_t uncertain = 0;
    if (!spawn)
        return;
    for (size_t i = 0; i < answer->tm_spawned.tids.count; i++) {
        reported += answer->tm_spawned.tids.items[i] > 0;
        uncertain += answer->tm_spawned.tids.items[i] == STATUS_HOST_FAIL;
    }
    spawn->wait = 0;
    spawn->allowed = reported + uncertain;
    if (spawn->started < reported)
        sim_promise_broken(world, "a spawn of %s reports %u tasks, and has started %u",
                           task->proc->name, (unsigned)reported, (unsigned)spawn->started);
    check_started(world, spawn);
}
