/* SPDX-License-Identifier: BSD-3-Clause */
/* Grants and frees simulated compute nodes. */
#include "sim/pool.h"

#include "sim/shell.h"
#include "wire/status.h"

enum { OPEN_US = 300, ALLOCATE_US = 2000 };

static uint64_t nodes_given(const struct sim_host *host)
{
    uint64_t given = 0;
    for (size_t i = 0; i < host->allocations.count; i++)
        given += (uintptr_t)host->allocations.entries[i].value;
    return given;
}

void sim_perform_pool_open(struct sim_host *host, struct effect *effect)
{
    (void)effect;
    struct event event = {.kind = EVENT_POOL_OPENED, .count = host->world->settings.nodes};
    sim_host_step_later(host, &event, OPEN_US * SIM_NS_PER_US);
}

void sim_perform_pool_allocate(struct sim_host *host, struct effect *effect)
{
    struct event event = {
        .kind = EVENT_POOL_ALLOCATED, .ticket = effect->ticket, .count = effect->count};
    CHECK(effect->count > 0 &&
          nodes_given(host) + effect->count <= host->world->settings.nodes);
    if (sim_fault_of_spawn(host->world, host->name)) {
        event.status = STATUS_OUT_OF_RES;
        event.text = "others have them";
    } else {
        CHECK(map_put(&host->allocations, effect->ticket,
                      (void *)(uintptr_t)effect->count) == 0);
        SIM_TELL(host->world, SIM_TRACE_HOST, host->name, "gets %llu compute nodes",
                 (unsigned long long)effect->count);
    }
    sim_host_step_later(host, &event, ALLOCATE_US * SIM_NS_PER_US);
}

void sim_perform_pool_free(struct sim_host *host, struct effect *effect)
{
    const void *count = map_remove(&host->allocations, effect->ticket);
    CHECK(count || effect->flag);
    SIM_TELL(host->world, SIM_TRACE_HOST, host->name, "gives back %llu compute nodes",
             (unsigned long long)(uintptr_t)count);
}

void sim_pool_fini(struct sim_host *host)
{
    map_fini(&host->allocations);
    map_init(&host->allocations);
}
