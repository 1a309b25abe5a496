/* SPDX-License-Identifier: BSD-3-Clause */
/* Random outages: one to all hosts pause or are cut off for 1 s to 10 h. Checks that a host is
 * removed only if a majority ran without it for about dead_after, and that the others resume
 * soon. */
#include "sim/swarm_state.h"

#include "log/log.h"
#include "sim/group.h"
#include "sim/host.h"

enum {
    MEMBERS_MAX = 128,
    LONGEST_S = 36000,
    SETTLE_S = 10,          /* in addition to twice dead_after */
    PILED_BYTES_MAX = 16384 /* growth of the links' queues in an outage's second half */
};

enum outage_kind {
    OUTAGE_PAUSE,    /* the machines sleep */
    OUTAGE_FREEZE,   /* their daemons are stopped */
    OUTAGE_ISOLATE,  /* each is cut off from all others */
    OUTAGE_PARTITION /* they are cut off together */
};

struct outage {
    struct swarm *swarm;
    enum outage_kind kind;
    uint64_t duration_ns;
    size_t count;
    size_t struck; /* the first |struck| members are affected */
    struct {
        struct sim_host *host;
        uint64_t epoch;
        bool must_stay;
    } members[MEMBERS_MAX];
};

/* ---- drawing ---- */

/* Begins an election, an add or a barrier, or nothing, and lets it get under way. */
static void draw_moment(struct swarm *swarm)
{
    struct sim_task *task = swarm_any_task(swarm);
    const uint32_t moment = task ? swarm_draw(swarm->rng, 0, 4) : 0;
    uint64_t within_ns = 2 * SIM_NS_PER_MS;
    char name[16];
    if (moment == 1) {
        swarm_kill_master(swarm);
    } else if (moment == 2) {
        str_format(name, sizeof(name), "h%u", (unsigned)++swarm->host_names);
        sim_task_addhosts(task, (char *[]){name}, 1);
        within_ns = 50 * SIM_NS_PER_MS;
    } else if (moment == 3) {
        for (uint32_t i = 0; i < 9; i++)
            sim_group_ask(swarm_any_task(swarm), SIM_GROUP_BARRIER, 1 + i % 3);
    }
    sim_run_for(swarm->world, rng_below(swarm->rng, within_ns));
}

/* An add that was begun twice leaves two daemons on one machine: the younger one counts. */
static bool is_replaced(const struct sim_host *host)
{
    for (const struct list *at = host->link.next; at != &host->world->hosts; at = at->next) {
        const struct sim_host *other = LIST_ENTRY(at, struct sim_host, link);
        if (sim_host_is_running(other) && other->place == host->place)
            return true;
    }
    return false;
}

/* In random order. */
static void list_members(struct outage *outage)
{
    LIST_EACH(pos, following, &outage->swarm->world->hosts) {
        struct sim_host *host = LIST_ENTRY(pos, struct sim_host, link);
        if (!sim_host_is_running(host) || is_replaced(host) || outage->count == MEMBERS_MAX)
            continue;
        const size_t at = (size_t)rng_below(outage->swarm->rng, outage->count + 1);
        outage->members[outage->count++] = outage->members[at];
        outage->members[at].host = host;
        outage->members[at].epoch = host->epoch;
    }
}

/* Most last about as long as a lease, where the races are. Hours cost nothing while all hosts stand
 * still, and are rare otherwise. */
static uint64_t draw_duration(const struct outage *outage)
{
    struct rng *rng = outage->swarm->rng;
    const bool is_free = outage->kind <= OUTAGE_FREEZE && outage->struck == outage->count;
    if (rng_chance(rng, is_free ? 600000 : 3000))
        return (LONGEST_S * SIM_NS_PER_S) >> swarm_draw(rng, 0, 12);
    const uint32_t thousandths = rng_chance(rng, 500000) ? swarm_draw(rng, 700, 1100)
                                                         : swarm_draw(rng, 50, 4000);
    return MAX_OF(outage->swarm->drawn.dead_after_ns / 1000 * thousandths, SIM_NS_PER_S);
}

static void draw_outage(struct outage *outage)
{
    struct rng *rng = outage->swarm->rng;
    const size_t count = outage->count;
    const size_t sizes[] = {count, count, count / 2 + 1, count / 2, 1};
    outage->struck = sizes[rng_below(rng, ARRAY_LEN(sizes))];
    outage->kind = (enum outage_kind)swarm_draw(rng, OUTAGE_PAUSE, OUTAGE_PARTITION);
    if (outage->kind == OUTAGE_PARTITION && outage->struck == count)
        outage->kind = OUTAGE_ISOLATE;
    outage->duration_ns = draw_duration(outage);
}

/* ---- permitted removals ---- */

/* Members of one side hear each other during the outage. */
static size_t side_of(const struct outage *outage, size_t member)
{
    return member >= outage->struck ? 0 : outage->kind == OUTAGE_PARTITION ? 1 : 2 + member;
}

struct side {
    const struct outage *outage;
    size_t number;
};

static uint64_t is_on_side(const void *context, uint64_t epoch)
{
    const struct side *side = context;
    for (size_t i = 0; i < side->outage->count; i++) {
        if (side->outage->members[i].epoch == epoch)
            return side_of(side->outage, i) == side->number;
    }
    return side->number < 2; /* it was added meanwhile, and reaches all that run */
}

/* Its side is a majority of the voters that it knows, and runs. */
static bool may_decide(const struct outage *outage, size_t member)
{
    const struct sim_host *host = outage->members[member].host;
    const struct side side = {outage, side_of(outage, member)};
    const struct log_voters *voters = sim_host_is_awake(host) ? node_voters(host->node) : NULL;
    return voters && voters->count && log_is_quorum(voters, is_on_side, &side);
}

/* After the datagrams that were under way have arrived: they may change the voters. */
static void note_who_must_stay(struct outage *outage)
{
    const bool is_short = outage->duration_ns < outage->swarm->drawn.dead_after_ns / 2;
    for (size_t i = 0; i < outage->count; i++) {
        const struct sim_host *host = outage->members[i].host;
        bool must_stay = sim_host_is_running(host) && node_is_member(host->node) &&
                         !host->removed && host->dropped_epoch != host->epoch;
        for (size_t j = 0; must_stay && !is_short && j < outage->count; j++)
            must_stay = side_of(outage, j) == side_of(outage, i) || !may_decide(outage, j);
        outage->members[i].must_stay = must_stay;
    }
}

static void check_members(const struct outage *outage)
{
    struct sim_world *world = outage->swarm->world;
    for (size_t i = 0; i < outage->count; i++) {
        const struct sim_host *host = outage->members[i].host;
        if (!outage->members[i].must_stay || host->leaving)
            continue;
        if (!sim_host_is_running(host) || host->removed || host->epoch != outage->members[i].epoch)
            sim_promise_broken(world, "%s lost its place in an outage", host->name);
        else if (host->watchdog.has_stopped_tasks)
            sim_promise_broken(world, "the tasks of %s do not go on after an outage", host->name);
    }
}

/* ---- the outage ---- */

static void apply(struct sim_world *world, char *const *words, int count)
{
    char error[128];
    CHECK(sim_fault_apply(world, words, count, error, sizeof(error)) == 0);
}

static void strike(const struct outage *outage)
{
    static char *const faults[] = {"suspend", "freeze", "isolate", "partition"};
    struct sim_world *world = outage->swarm->world;
    char sides[2][MEMBERS_MAX * 8] = {"", ""};
    size_t lengths[2] = {0, 0};
    for (size_t i = 0; i < outage->count; i++) {
        char *name = outage->members[i].host->name;
        const size_t side = i < outage->struck;
        lengths[side] += str_format(sides[side] + lengths[side], sizeof(sides[0]) - lengths[side],
                                    "%s,", name);
        if (side && outage->kind != OUTAGE_PARTITION)
            apply(world, (char *[]){faults[outage->kind], name}, 2);
        if (side && outage->kind <= OUTAGE_FREEZE) /* the name means the oldest daemon there */
            sim_host_halt(outage->members[i].host,
                          outage->kind == OUTAGE_PAUSE ? SIM_SUSPENDED : SIM_DAEMON_STOPPED);
    }
    if (outage->kind == OUTAGE_PARTITION)
        apply(world, (char *[]){faults[outage->kind], sides[0], sides[1]}, 3);
}

static uint64_t held_bytes(const struct outage *outage)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < outage->count; i++) {
        if (sim_host_is_running(outage->members[i].host))
            bytes += mesh_counters(outage->members[i].host->mesh)->held_bytes;
    }
    return bytes;
}

static void last(struct outage *outage)
{
    struct sim_world *world = outage->swarm->world;
    const uint64_t early_ns = MIN_OF(outage->duration_ns, world->settings.dead_after_ns) / 2;
    const uint64_t half_ns = (outage->duration_ns - early_ns) / 2;
    sim_run_for(world, early_ns);
    note_who_must_stay(outage);
    sim_run_for(world, half_ns);
    const uint64_t before_bytes = held_bytes(outage);
    sim_run_for(world, half_ns);
    if (half_ns > world->settings.join_timeout_ns &&
        held_bytes(outage) > before_bytes + PILED_BYTES_MAX)
        sim_promise_broken(world, "messages of daemons pile up in an outage");
}

void swarm_outage(struct swarm *swarm)
{
    struct sim_world *world = swarm->world;
    struct outage outage = {.swarm = swarm};
    draw_moment(swarm);
    list_members(&outage);
    draw_outage(&outage);
    strike(&outage);
    last(&outage);
    SIM_TELL(world, SIM_TRACE_FAULT, "world", "the outage ends");
    const struct sim_path lossy = world->net.standard;
    sim_fault_end_all(world);
    world->net.standard = lossy;
    if (outage.duration_ns > world->settings.dead_after_ns) { /* one is back later than the rest */
        char ms[24];
        str_format(ms, sizeof(ms), "%u",
                   (unsigned)(world->settings.dead_after_ns / 4 / SIM_NS_PER_MS));
        apply(world, (char *[]){"blackout", outage.members[0].host->name, ms}, 3);
    }
    sim_run_for(world, 2 * world->settings.dead_after_ns + SETTLE_S * SIM_NS_PER_S);
    check_members(&outage);
}
