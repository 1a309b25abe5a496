/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the rounds and datagrams of barriers. */
#include "sim/barrier_cost.h"

#include "base/mem.h"
#include "sim/host.h"
#include "sim/script.h"
#include "sim/task.h"

#define GROUP "all"
#define SLOW_NS (20 * SIM_NS_PER_MS)

enum { FIRST_BARRIERS = 4, BARRIERS = 40, SLOW_BARRIERS = 4, LIMIT_S = 120 };

struct member {
    struct series *series;
    struct sim_task *task;
    uint32_t left; /* barriers */
    uint64_t sent; /* datagrams of its host */
};

struct series {
    struct sim_world *world;
    struct member *members; /* the last stands for the master, and has no task */
    uint32_t size;
    uint32_t busy; /* members that wait for an answer */
};

static void answered(void *context, const struct message *answer)
{
    struct member *member = context;
    struct message barrier = {.type = TM_BARRIER,
                              .tm_barrier = {.name = GROUP, .count = (int)member->series->size}};
    if (answer && (answer->type != TM_DONE || answer->tm_done.status < 0))
        return;
    member->series->busy -= !member->left;
    if (member->left && member->left--)
        sim_task_request(member->task, &barrier);
}

static bool wait_for_all(struct series *series)
{
    const uint64_t limit_ns = series->world->now_ns + LIMIT_S * SIM_NS_PER_S;
    while (series->busy && sim_step(series->world, limit_ns))
        ;
    return !series->busy;
}

static bool pass(struct series *series, uint32_t barriers)
{
    series->busy = series->size;
    for (uint32_t i = 0; i < series->size; i++) {
        series->members[i].left = barriers;
        answered(&series->members[i], NULL);
    }
    return wait_for_all(series);
}

static bool join(struct series *series)
{
    for (uint32_t i = 0; i < series->size; i++) {
        char name[16];
        str_format(name, sizeof(name), "h%u", (unsigned)i + 2);
        struct sim_task *task = sim_puppet_create(sim_world_host(series->world, name), name);
        series->members[i] = (struct member){.series = series, .task = task};
        task->listen = answered;
        task->listener = &series->members[i];
    }
    sim_run_for(series->world, SIM_NS_PER_S);
    series->busy = series->size;
    for (uint32_t i = 0; i < series->size; i++)
        sim_task_request(series->members[i].task,
                         &(struct message){.type = TM_JOINGROUP, .tm_joingroup = {.name = GROUP}});
    return wait_for_all(series);
}

/* Returns the datagrams that the host of member |i| has sent since the last call. */
static uint64_t take_sent(struct series *series, uint32_t i)
{
    struct sim_host *host = i < series->size ? series->members[i].task->proc->host
                                             : sim_world_host(series->world, "h1");
    const uint64_t sent = host->socket.sent;
    host->socket.sent = 0;
    return sent;
}

static bool count_datagrams(struct series *series, struct sim_barrier_cost *cost)
{
    const uint64_t begin_ns = series->world->now_ns;
    for (uint32_t i = 0; i <= series->size; i++)
        take_sent(series, i);
    if (!pass(series, BARRIERS))
        return false;
    const double seconds = (double)(series->world->now_ns - begin_ns) / SIM_NS_PER_S;
    for (uint32_t i = 0; i <= series->size; i++)
        series->members[i].sent = take_sent(series, i);
    sim_run_for(series->world, SIM_NS_PER_S);
    for (uint32_t i = 0; i <= series->size; i++) {
        const double at_rest = (double)take_sent(series, i) * seconds;
        const double each = ((double)series->members[i].sent - at_rest) / BARRIERS;
        cost->datagrams_max = MAX_OF(cost->datagrams_max, each);
        cost->datagrams_master = MAX_OF(each, 0.0);
    }
    return true;
}

static bool count_rounds(struct series *series, struct sim_barrier_cost *cost)
{
    const uint64_t begin_ns = series->world->now_ns;
    series->world->net.standard.delay_ns = SLOW_NS;
    const bool has_passed = pass(series, SLOW_BARRIERS);
    cost->rounds = (double)(series->world->now_ns - begin_ns) / SLOW_NS / SLOW_BARRIERS;
    return has_passed;
}

bool sim_barrier_cost(uint32_t members, struct sim_barrier_cost *cost)
{
    struct series series = {.world = sim_world_create(1),
                            .members = mem_calloc(members + 1, sizeof(struct member)),
                            .size = members};
    CHECK(series.world && series.members);
    *cost = (struct sim_barrier_cost){0};
    bool is_sound = sim_hosts_start(series.world, (int)members + 1) == 0 && join(&series) &&
                    pass(&series, FIRST_BARRIERS);
    sim_run_for(series.world, SIM_NS_PER_S);
    is_sound = is_sound && count_datagrams(&series, cost) && count_rounds(&series, cost) &&
               !series.world->promises.broken;
    sim_world_destroy(series.world);
    mem_free(series.members);
    return is_sound;
}
