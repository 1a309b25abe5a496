/* SPDX-License-Identifier: BSD-3-Clause */
/* Injects brief faults for hours of virtual time. */
#include "sim/soak.h"

#include "sim/host.h"
#include "sim/script.h"
#include "sim/world.h"

enum {
    BURST_PPM = 300000, /* of the time, for each path */
    BURST_MS_MIN = 10,
    BURST_MS_MAX = 200,
    BLACKOUT_MS_MAX = 2000,
    STOP_MS_MAX = 3000,
    STARVE_PERIOD_MS_MAX = 400,
    STARVE_S_MAX = 20,
    RECOVERY_MS = 3000, /* between two faults of one host, so that they do not add up */
    STEP_MS_MAX = 400   /* a stop may last so much longer */
};

struct soak {
    struct sim_world *world;
    struct rng rng;
    const struct sim_soak_order *order;
    struct sim_soak_result *result;
    uint64_t ends_ns[4096];   /* when the fault of a place is over, by number */
    bool stopped[4096];
};

static uint64_t draw_ms(struct soak *soak, uint64_t min_ms, uint64_t max_ms)
{
    return (min_ms + rng_below(&soak->rng, max_ms - min_ms + 1)) * SIM_NS_PER_MS;
}

/* Draws new settings for the network. */
static void set_wire(struct soak *soak)
{
    struct sim_path *path = &soak->world->net.standard;
    path->burst_ppm = (uint32_t)rng_below(&soak->rng, BURST_PPM + 1);
    path->burst_ns = draw_ms(soak, BURST_MS_MIN, BURST_MS_MAX);
    path->jitter_ns = draw_ms(soak, 0, 5);
    path->duplicate_ppm = (uint32_t)rng_below(&soak->rng, 20000);
    path->reorder_ppm = (uint32_t)rng_below(&soak->rng, 100000);
}

static void strike(struct soak *soak, struct sim_host *host)
{
    struct sim_world *world = soak->world;
    uint64_t duration_ns = 0;
    switch (rng_below(&soak->rng, 3)) {
    case 0:
        duration_ns = draw_ms(soak, 1, BLACKOUT_MS_MAX);
        sim_net_place_of(&world->net, host->place)->dark_until_ns = world->now_ns + duration_ns;
        soak->result->blackouts++;
        break;
    case 1:
        duration_ns = draw_ms(soak, 1, STOP_MS_MAX);
        sim_host_halt(host, SIM_DAEMON_STOPPED);
        soak->stopped[host->place] = true;
        soak->result->stops++;
        break;
    default:
        duration_ns = draw_ms(soak, 1, STARVE_S_MAX * 1000);
        sim_host_starve(host, draw_ms(soak, 10, STARVE_PERIOD_MS_MAX), duration_ns);
        soak->result->starvations++;
    }
    soak->ends_ns[host->place] = world->now_ns + duration_ns;
}

static void end_stops(struct soak *soak)
{
    LIST_EACH(pos, following, &soak->world->hosts) {
        struct sim_host *host = LIST_ENTRY(pos, struct sim_host, link);
        if (!soak->stopped[host->place] || soak->ends_ns[host->place] > soak->world->now_ns)
            continue;
        soak->stopped[host->place] = false;
        sim_host_go_on(host, SIM_DAEMON_STOPPED);
    }
}

static struct sim_host *any_host(struct soak *soak)
{
    char name[16];
    str_format(name, sizeof(name), "h%u",
               (unsigned)rng_below(&soak->rng, soak->order->hosts) + 1);
    return sim_world_host(soak->world, name);
}

void sim_soak_run(const struct sim_soak_order *order, struct sim_soak_result *result)
{
    static _Thread_local struct soak soak;
    soak = (struct soak){.world = sim_world_create(order->seed), .order = order,
                           .result = result};
    struct sim_world *world = soak.world;
    *result = (struct sim_soak_result){0};
    CHECK(world && order->hosts < ARRAY_LEN(soak.ends_ns));
    rng_seed(&soak.rng, order->seed);
    world->trace.shown = order->shown;
    world->trace.write = order->write;
    world->trace.context = order->context;
    world->settings.drift_ppm_max = order->drift_ppm;
    if (sim_hosts_start(world, (int)order->hosts) < 0) {
        result->removals = result->broken = 1;
        sim_world_destroy(world);
        return;
    }
    const uint64_t begin_ns = world->now_ns;
    const uint64_t end_ns = begin_ns + (uint64_t)(order->virtual_hours * 3.6e12);
    uint64_t next_ns = begin_ns;
    while (world->now_ns < end_ns && !world->promises.removals && !world->promises.suspensions) {
        if (rng_chance(&soak.rng, 2000))
            set_wire(&soak);
        sim_run_for(world, draw_ms(&soak, 1, STEP_MS_MAX));
        end_stops(&soak);
        if (world->now_ns < next_ns)
            continue;
        next_ns = world->now_ns + draw_ms(&soak, 0, 2 * order->pause_ms);
        struct sim_host *host = any_host(&soak);
        if (host && soak.ends_ns[host->place] + RECOVERY_MS * SIM_NS_PER_MS < world->now_ns)
            strike(&soak, host);
    }
    result->virtual_hours = (double)(world->now_ns - begin_ns) / 3.6e12;
    result->removals = world->promises.removals;
    result->suspensions = world->promises.suspensions;
    result->leaders = world->promises.leaders;
    result->broken = world->promises.broken;
    result->datagrams = world->net.counters.sent;
    result->lost = world->net.counters.lost + world->net.counters.cut;
    sim_world_destroy(world);
}
