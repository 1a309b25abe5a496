/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts a team, and aims faults at its commits and recoveries. */
#include "sim/team.h"

#include "base/mem.h"
#include "sim/swarm_state.h"
#include "sim/team_check.h"

#include <string.h>

#define SLOW_NS (20 * SIM_NS_PER_MS)

enum { HOSTS_MAX = 8, MEMBERS_MAX = 20, FAULTS_MAX = 8, LIMIT_S = 300, NAME_BYTES = 16 };
enum { SIGNAL_KILL = 9, EXIT_3 = 3 << 8 };

enum fault {
    FAULT_TASK,
    FAULT_TWO_TASKS,
    FAULT_YOUNGEST, /* mostly a replacement */
    FAULT_SPAWNER,  /* mostly: the oldest member */
    FAULT_HOST,
    FAULT_HOST_OF_YOUNGEST,
    FAULT_HOST_OF_SPAWNER,
    FAULT_MASTER,
    FAULT_BLACKOUT,
    FAULT_SPAWN,
    FAULT_REVOKE,
    FAULT_STRAY,
    FAULT_EXIT,
    FAULTS
};

struct run {
    struct sim_team team;
    struct sim_team_record record;
    struct rng *rng;
    uint32_t hosts, hosts_lost;
    uint32_t fault_ppm; /* for each call */
    uint32_t faults;
    uint64_t fault_at; /* in events; 0 = none is planned */
};

/* ---- faults ---- */

static void plan_fault(struct sim_team *team, bool is_recovery)
{
    struct run *run = CONTAINER_OF(team, struct run, team);
    if (!run->fault_at && run->faults < FAULTS_MAX &&
        rng_chance(run->rng, is_recovery ? 2 * run->fault_ppm : run->fault_ppm))
        run->fault_at = team->world->events_run +
                        swarm_draw(run->rng, 1, 30 * (run->hosts + team->size));
}

/* The living member with this |number|, counted round; NULL if there is none. */
static struct sim_team_member *living(const struct sim_team *team, int64_t number)
{
    int64_t count = 0;
    LIST_EACH(pos, following, &team->members)
        count += sim_member_lives(LIST_ENTRY(pos, struct sim_team_member, link));
    number = count ? (number + count) % count : 0;
    LIST_EACH(pos, following, &team->members) {
        struct sim_team_member *member = LIST_ENTRY(pos, struct sim_team_member, link);
        if (sim_member_lives(member) && number-- == 0)
            return member;
    }
    return NULL;
}

static void end_member(struct run *run, const struct sim_team_member *member, int32_t wait_status)
{
    run->record.breaks++;
    if (member)
        sim_proc_end(member->task->proc, wait_status);
}

/* The others must keep a majority. */
static void lose_host(struct run *run, struct sim_host *host)
{
    if (!host || run->hosts_lost >= MIN_OF((run->hosts - 1) / 2, 2u))
        return;
    run->hosts_lost++;
    run->record.breaks++;
    SIM_TELL(host->world, SIM_TRACE_FAULT, "world", "%s is lost", host->name);
    if (rng_chance(run->rng, 400000))
        sim_host_crash(host);
    else
        sim_host_kill(host);
}

static void disturb(struct run *run, struct sim_host *host, enum fault fault)
{
    char blackout[] = "blackout", spawn_fails[] = "spawn-fails", ms[NAME_BYTES], error[128];
    char *words[] = {fault == FAULT_SPAWN ? spawn_fails : blackout, host->name, ms};
    str_format(ms, sizeof(ms), "%u", (unsigned)swarm_draw(run->rng, 1, 300));
    run->record.has_failed_spawn |= fault == FAULT_SPAWN;
    sim_fault_apply(host->world, words, fault == FAULT_SPAWN ? 2 : 3, error, sizeof(error));
}

static void strike(struct run *run, enum fault fault)
{
    const struct sim_team *team = &run->team;
    const bool is_youngest = fault == FAULT_YOUNGEST || fault == FAULT_HOST_OF_YOUNGEST;
    const bool is_oldest = fault == FAULT_SPAWNER || fault == FAULT_HOST_OF_SPAWNER;
    const int64_t any = swarm_draw(run->rng, 0, MEMBERS_MAX);
    struct sim_team_member *member = living(team, is_youngest ? -1 : is_oldest ? 0 : any);
    if (!member)
        return;
    struct sim_host *host = member->task->proc->host;
    run->faults++;
    if (fault <= FAULT_SPAWNER)
        end_member(run, member, SIGNAL_KILL);
    else if (fault <= FAULT_HOST_OF_SPAWNER)
        lose_host(run, host);
    else if (fault == FAULT_MASTER)
        lose_host(run, swarm_leader(&(struct swarm){.world = team->world}));
    else if (fault <= FAULT_SPAWN)
        disturb(run, host, fault);
    else if (fault <= FAULT_STRAY)
        member->whim = fault == FAULT_REVOKE ? SIM_WHIM_REVOKE : SIM_WHIM_STRAY;
    else if ((run->record.has_exit |= rng_chance(run->rng, 300000)))
        end_member(run, member, EXIT_3);
    run->record.breaks += fault == FAULT_REVOKE || fault == FAULT_STRAY;
    if (fault == FAULT_TWO_TASKS || fault == FAULT_SPAWN)
        end_member(run, living(team, swarm_draw(run->rng, 0, MEMBERS_MAX)), SIGNAL_KILL);
}

/* ---- the run ---- */

static void spawned(void *context, const struct message *answer)
{
    struct sim_team *team = context;
    const struct wire_i32s *tids = &answer->tm_spawned.tids;
    CHECK(tids->count == team->size && tids->items[team->size - 1] > 0);
    CHECK((team->roster = mem_dup(tids->items, team->size * sizeof(*team->roster))));
}

/* Returns when all members run. */
static void start(struct run *run, struct sim_world *world)
{
    struct sim_team *team = &run->team;
    world->team = team;
    team->world = world;
    team->record = &run->record;
    team->at_turn = plan_fault;
    list_init(&team->members);
    CHECK(sim_hosts_start(world, (int)run->hosts) == 0);
    struct sim_task *launcher = sim_puppet_create(sim_world_host(world, "h1"), "launcher");
    sim_run_for(world, SIM_NS_PER_MS);
    launcher->listen = spawned;
    launcher->listener = team;
    sim_task_track(
        launcher,
        client_spawn(launcher->client, "member", NULL, 0, "", (int)team->size, NULL, NULL),
        TM_SPAWN);
    while (!team->roster || !living(team, 0))
        CHECK(sim_step(world, UINT64_MAX));
}

static void finish(struct run *run)
{
    sim_world_destroy(run->team.world);
    sim_team_record_fini(&run->record);
    mem_free(run->team.roster);
}

static void draw(struct run *run, struct sim_world *world)
{
    struct rng *rng = run->rng = &world->faults_rng;
    run->hosts = swarm_draw(rng, 1, HOSTS_MAX);
    run->team.size = rng_chance(rng, 800000) ? swarm_draw(rng, 2, 8)
                                             : swarm_draw(rng, 1, MEMBERS_MAX);
    run->team.copies = rng_chance(rng, 700000) ? 2 : 3;
    run->team.limit = rng_chance(rng, 900000) ? 100 : swarm_draw(rng, 0, 2);
    run->team.ballast_bytes = rng_chance(rng, 850000) ? 100
                                                      : swarm_draw(rng, 0, SIM_TEAM_BALLAST_MAX);
    run->fault_ppm = swarm_draw(rng, 50000, 500000) / run->team.size;
    if (rng_chance(rng, 500000)) /* so that a host that was away gets a snapshot */
        world->settings.log_entries_max = swarm_draw(rng, 1, 4);
}

/* A seat may have a process that has not enrolled yet. */
static void run_members(struct run *run)
{
    struct sim_world *world = run->team.world;
    const uint64_t limit_ns = world->now_ns + LIMIT_S * SIM_NS_PER_S;
    for (uint64_t until_ns = limit_ns; !world->promises.broken && sim_step(world, until_ns);) {
        if (run->fault_at && world->events_run >= run->fault_at) {
            run->fault_at = 0;
            do
                strike(run, (enum fault)rng_below(run->rng, FAULTS));
            while (rng_chance(run->rng, 100000));
        }
        if (living(&run->team, 0))
            until_ns = limit_ns;
        else if (until_ns == limit_ns)
            until_ns = world->now_ns + SLOW_NS;
    }
}

void sim_team_run(uint64_t seed, uint32_t shown, void (*write)(void *context, const char *line),
                  void *context, struct sim_team_outcome *outcome)
{
    struct sim_world *world = sim_world_create(seed);
    struct run run = {0};
    CHECK(world);
    world->trace.shown = shown;
    world->trace.write = write;
    world->trace.context = context;
    draw(&run, world);
    start(&run, world);
    world->net.standard.jitter_ns = swarm_draw(run.rng, 0, 300) * SIM_NS_PER_US;
    world->net.standard.loss_ppm = rng_chance(run.rng, 300000) ? swarm_draw(run.rng, 0, 30000) : 0;
    run_members(&run);
    const struct sim_team_member *busy = living(&run.team, 0);
    const char *words = strbuf_text(&world->promises.words);
    outcome->verdict = world->promises.broken ? SIM_UNSAFE : busy ? SIM_STUCK : SIM_FINE;
    if (world->promises.broken)
        str_format(outcome->reason, sizeof(outcome->reason), "%.*s", (int)strcspn(words, "\n"),
                   words);
    else if (busy)
        str_format(outcome->reason, sizeof(outcome->reason), "t%x waits for ever in step %d",
                   busy->task->tid, (int)busy->step);
    outcome->results += run.record.finished > 0;
    outcome->errors += run.record.error && !run.record.finished;
    outcome->recoveries += run.record.eras.count - (run.record.eras.count > 0);
    outcome->faults += run.faults;
    finish(&run);
}

static bool await_recoveries(struct run *run, uint32_t count)
{
    struct sim_world *world = run->team.world;
    const uint64_t limit_ns = world->now_ns + LIMIT_S * SIM_NS_PER_S;
    while (run->record.recovered < count && sim_step(world, limit_ns))
        continue;
    return run->record.recovered >= count && !world->promises.broken;
}

double sim_team_rounds(uint32_t members)
{
    struct sim_world *world = sim_world_create(1);
    CHECK(world);
    struct run run = {.team = {.size = members, .copies = 2, .limit = 1, .stalls = true},
                      .rng = &world->faults_rng,
                      .hosts = members};
    if (members > 64) /* else so many peers wait for credit at the master (link/credit.h) */
        world->settings.receive_buffer_bytes = 4 << 20;
    world->net.standard.delay_ns = SLOW_NS; /* from the start, or links would take it for loss */
    start(&run, world);
    bool is_sound = await_recoveries(&run, members);
    sim_run_for(world, SIM_NS_PER_S);
    const uint64_t begin_ns = world->now_ns;
    end_member(&run, living(&run.team, -1), SIGNAL_KILL);
    is_sound = is_sound && await_recoveries(&run, 2 * members);
    const double rounds = is_sound ? (double)(world->now_ns - begin_ns) / SLOW_NS : -1;
    finish(&run);
    return rounds;
}
