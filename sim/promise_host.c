/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the promises about hosts: agreement, leases and justified removals. */
#include "sim/promise.h"

#include "base/mem.h"
#include "detect/times.h"
#include "log/log.h"
#include "sim/host.h"
#include "sim/proc.h"
#include "sim/task.h"
#include "sim/world.h"

/* The state after a log index, at the first host that applied it. */
struct applied {
    uint64_t hash;
    struct sim_host *first;
};

/* The leader of a term. */
struct leader {
    struct sim_host *host;
    uint64_t epoch;
};

enum { CHECKED_HOSTS_MAX = 64, CHECKED_EVERY = 64 };

/* A fault justifies a removal for dead_after plus this time. */
#define TROUBLE_NS (2 * SIM_NS_PER_S)

void sim_promise_hosts_init(struct sim_promises *promises)
{
    map_init(&promises->applied);
    map_init(&promises->terms);
    map_init(&promises->drops);
    map_init(&promises->spawns);
}

void sim_promise_hosts_fini(struct sim_promises *promises)
{
    map_free_values(&promises->applied);
    map_free_values(&promises->terms);
    map_fini(&promises->drops);
    map_free_values(&promises->spawns);
}

uint64_t sim_host_state_hash(const struct sim_host *host)
{
    return node_table_hash(host->node) * UINT64_C(0x9e3779b97f4a7c15) ^ node_mbox_hash(host->node);
}

static void check_applied(struct sim_world *world, struct sim_host *host)
{
    struct map *map = &world->promises.applied;
    struct applied *applied = map_get(map, host->applied);
    const uint64_t hash = sim_host_state_hash(host);
    if (!applied) {
        applied = mem_calloc(1, sizeof(*applied));
        CHECK(applied && map_put(map, host->applied, applied) == 0);
        *applied = (struct applied){hash, host};
    } else if (applied->hash != hash) {
        sim_promise_broken(world, "%s made something else of command %llu than %s", host->name,
                           (unsigned long long)host->applied, applied->first->name);
    }
}

/* Nobody leads a term that another led (Raft 3.4: election safety). */
static void check_leader(struct sim_world *world, struct sim_host *host)
{
    const uint64_t term = node_leads(host->node);
    if (term == host->leads)
        return;
    if (term)
        SIM_TELL(world, SIM_TRACE_HOST, host->name, "leads term %llu", (unsigned long long)term);
    else
        SIM_TELL(world, SIM_TRACE_HOST, host->name, "leads no more");
    host->leads = term;
    if (!term)
        return;
    const uint64_t epoch = host->epoch;
    const struct leader *known = map_get(&world->promises.terms, term);
    if (known && known->epoch != epoch) {
        sim_promise_broken(world, "%s leads term %llu, which %s led", host->name,
                           (unsigned long long)term, known->host->name);
    } else if (!known) {
        struct leader *leader = mem_calloc(1, sizeof(*leader));
        CHECK(leader && map_put(&world->promises.terms, term, leader) == 0);
        *leader = (struct leader){host, epoch};
        world->promises.leaders++;
    }
}

/* An effect takes virtual time, because a real daemon on a busy machine needs time for it. */
static uint64_t cost_ns(const struct effect *effect)
{
    switch (effect->kind) {
    case EFFECT_CHILD_START:
    case EFFECT_POOL_ALLOCATE:
        return 2 * SIM_NS_PER_MS;
    case EFFECT_CHILD_FIND:
    case EFFECT_CHILD_SIGNAL:
    case EFFECT_RESOLVE:
    case EFFECT_HOST_START: /* the shell queues these */
        return 10 * SIM_NS_PER_US;
    default:
        return SIM_NS_PER_US + effect->bytes.length;
    }
}

/* A daemon gives no sign of life within a step, so none may take a tenth of the lease. */
static void check_step_is_short(struct sim_world *world, const struct sim_host *host)
{
    uint64_t busy_ns = 0;
    for (size_t i = 0; i < world->effects.count; i++)
        busy_ns += cost_ns(&world->effects.items[i]);
    if (busy_ns > time_of(world->settings.dead_after_ns, TIME_LEASE) / 10)
        sim_promise_broken(world, "%s is busy for %llu ms in one step", host->name,
                           (unsigned long long)(busy_ns / SIM_NS_PER_MS));
}

/* ---- ended means ended ---- */

static bool is_unlisted(const struct sim_host *host)
{
    return host->unlisted_epoch == host->epoch;
}

/* Looks only at spawned processes, because nobody stops the programs that a user started. */
void sim_promise_may_run(struct sim_world *world, const struct sim_host *host)
{
    if (host->watchdog.has_stopped_tasks || (host->standstill & (SIM_SUSPENDED | SIM_STARVED)))
        return;
    if (is_unlisted(host) && host->descendants)
        sim_promise_broken(world, "%s is removed, and descendants of its tasks run", host->name);
    LIST_EACH(pos, following, &host->procs) {
        const struct sim_proc *proc = LIST_ENTRY(pos, struct sim_proc, link);
        if (!proc->ticket || proc->ended)
            continue;
        if (is_unlisted(host))
            sim_promise_broken(world, "%s is removed, and its task %s runs", host->name,
                               proc->name);
        else if (proc->end_is_told)
            sim_promise_broken(world, "%s runs, and its end was told", proc->name);
    }
}

void sim_promise_end_told(struct sim_world *world, struct sim_host *host, uint32_t tid)
{
    const struct sim_task *task = sim_task_of_tid(host, tid);
    if (!task)
        return;
    task->proc->end_is_told = true;
    sim_promise_may_run(world, host);
}

void sim_promise_acts(struct sim_world *world, const struct sim_host *host, const char *who)
{
    if (is_unlisted(host))
        sim_promise_broken(world, "%s acts on %s, which was removed", who, host->name);
}

/* |first| has applied a command before all others. A removal there frees locks and group seats. */
static void check_removals(struct sim_world *world, const struct sim_host *first)
{
    LIST_EACH(pos, following, &world->hosts) {
        struct sim_host *host = LIST_ENTRY(pos, struct sim_host, link);
        if (node_knows_host(first->node, host->epoch)) {
            host->listed_epoch = host->epoch;
        } else if (host->listed_epoch == host->epoch && !is_unlisted(host)) {
            host->unlisted_epoch = host->epoch;
            sim_promise_may_run(world, host);
        }
    }
}

/* ---- steps, removals and suspensions ---- */

static void check_suspended(struct sim_world *world, struct sim_host *host);

void sim_promise_stepped(struct sim_world *world, struct sim_host *host)
{
    check_leader(world, host);
    check_step_is_short(world, host);
    check_suspended(world, host);
    const uint64_t index = node_applied_index(host->node);
    if (index == host->applied)
        return;
    if (index < host->applied)
        sim_promise_broken(world, "%s has applied %llu commands, and had %llu", host->name,
                           (unsigned long long)index, (unsigned long long)host->applied);
    host->applied = index;
    if (index > world->promises.applied_max)
        check_removals(world, host);
    world->promises.applied_max = MAX_OF(world->promises.applied_max, index);
    host->tid = node_daemon_tid(host->node) & TID_HOST;
    /* Hashing the whole state is slow, so large worlds are sampled. */
    if (index && (node_host_count(host->node) <= CHECKED_HOSTS_MAX || index % CHECKED_EVERY == 0))
        check_applied(world, host);
}

static bool is_adjacent(const struct sim_world *world, const struct sim_host *a,
                        const struct sim_host *b)
{
    const bool is_carried = sim_carriers_join(a, b);
    if (!is_carried && !sim_net_can_find(&world->net, a, b) && !sim_net_can_find(&world->net, b, a))
        return false;
    bool (*passes)(const struct sim_net *, uint32_t, uint32_t, uint64_t) =
        is_carried ? sim_net_passes : sim_net_passes_udp;
    return passes(&world->net, a->place, b->place, world->now_ns) &&
           passes(&world->net, b->place, a->place, world->now_ns);
}

/* Is there a path, direct or through a relay that joined before the first cut or started both? */
static bool is_connected(const struct sim_world *world, const struct sim_host *a,
                         const struct sim_host *b)
{
    const struct sim_net *net = &world->net;
    if (is_adjacent(world, a, b))
        return true;
    LIST_EACH(pos, following, &world->hosts) {
        const struct sim_host *c = LIST_ENTRY(pos, struct sim_host, link);
        const bool is_known =
            c->born_ns < net->cut_ns || (a->carriers.starter == c && b->carriers.starter == c);
        if (sim_host_is_awake(c) && !c->removed && !c->unresponsive && is_known &&
            is_adjacent(world, a, c) && is_adjacent(world, b, c))
            return true;
    }
    return false;
}

static bool has_trouble(const struct sim_world *world, const struct sim_host *host,
                        const struct sim_host *by)
{
    const uint64_t lately_ns = world->settings.dead_after_ns + TROUBLE_NS;
    if (host->standstill || host->unresponsive || host->stopping || host->leaving)
        return true;
    if (host->troubled_ns + lately_ns > world->now_ns ||
        world->net.changed_ns + lately_ns > world->now_ns)
        return true;
    return !is_connected(world, host, by);
}

void sim_promise_dropped(struct sim_world *world, struct sim_host *host, uint64_t epoch)
{
    struct sim_host *gone = sim_host_of_epoch(world, epoch);
    if (gone && gone != host && node_is_member(host->node) &&
        !map_get2(&world->promises.drops, host->serial, epoch)) {
        CHECK(map_put2(&world->promises.drops, host->serial, epoch, gone) == 0);
        SIM_TELL(world, SIM_TRACE_HOST, host->name, "drops %s", gone->name);
    }
    /* A joining daemon drops peers, and a failed join is dropped; neither is a removal. */
    if (!gone || gone == host || gone->epoch != epoch || !node_is_member(host->node))
        return;
    if (sim_host_is_running(gone) && !node_is_member(gone->node) && !gone->removed) {
        gone->dropped_epoch = epoch;
        return;
    }
    const bool is_ending = host->leaving || host->removed || node_is_halting(host->node);
    if (gone->removed || (is_ending && node_knows_host(host->node, epoch)))
        return;
    gone->removed = true;
    gone->removed_ns = world->now_ns;
    if (!sim_host_is_running(gone) || gone->leaving)
        return;
    world->promises.removals++;
    if (!has_trouble(world, gone, host)) {
        world->promises.removals_false++;
        sim_promise_broken(world, "%s removes %s, which is there and could be heard", host->name,
                           gone->name);
    }
}

/* Is |host| missing from the table of a host with a newer log? */
static bool is_unknown(const struct sim_world *world, const struct sim_host *host)
{
    LIST_EACH(pos, following, &world->hosts) {
        const struct sim_host *other = LIST_ENTRY(pos, struct sim_host, link);
        if (sim_host_is_running(other) && other->applied > host->applied &&
            !node_knows_host(other->node, host->epoch))
            return true;
    }
    return false;
}

struct asking {
    const struct sim_host *host, *master;
};

/* A voter whose removal is proposed must not get the new key, so it is in no majority any more. */
static uint64_t can_confirm(const void *context, uint64_t epoch)
{
    const struct asking *asking = context;
    const struct sim_host *host = asking->host;
    const struct sim_host *voter = sim_host_of_epoch(host->world, epoch);
    return voter && sim_host_is_running(voter) && !has_trouble(host->world, voter, host) &&
           !node_is_removing(asking->master->node, epoch);
}

/* A suspension, like a removal, needs a fault that explains it. */
static void check_suspended(struct sim_world *world, struct sim_host *host)
{
    const bool is_suspended = node_is_suspended(host->node);
    const struct sim_host *master = NULL;
    if (is_suspended == host->suspended)
        return;
    host->suspended = is_suspended;
    /* It was removed before it read that it had been added. */
    host->removed |= is_suspended && host->dropped_epoch == host->epoch && is_unknown(world, host);
    if (!is_suspended || host->removed)
        return;
    world->promises.suspensions++;
    LIST_EACH(pos, following, &world->hosts) {
        const struct sim_host *other = LIST_ENTRY(pos, struct sim_host, link);
        if (other != host && sim_host_is_awake(other) && node_leads(other->node))
            master = other;
    }
    if (master && !has_trouble(world, host, master) && !has_trouble(world, master, host) &&
        log_is_quorum(node_voters(master->node), can_confirm, &(struct asking){host, master}))
        sim_promise_broken(world, "%s stands still, and could hear %s", host->name, master->name);
}

void sim_promise_gives_up(struct sim_world *world, const struct sim_host *host)
{
    world->promises.rejoins++;
    if (!host->removed && host->dropped_epoch != host->epoch)
        sim_promise_broken(world, "%s gives itself up, and nobody has removed it", host->name);
}
