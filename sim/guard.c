/* SPDX-License-Identifier: BSD-3-Clause */
/* The watchdog: see the header. */
#include "sim/guard.h"

#include "base/mem.h"
#include "sim/host.h"
#include "sim/proc.h"
#include "sim/world.h"

enum { DEATH_US = 500 /* until it knows of the daemon's death */ };

static struct sim_host *host_of_guard(struct sim_guard *guard)
{
    return CONTAINER_OF(guard, struct sim_host, guard);
}

/* World's, not the host's: that is no longer running. */
static void death_turn(struct sim_world *world, struct sim_event *event)
{
    struct sim_guard *guard = CONTAINER_OF(event, struct sim_guard, death_turn);
    struct sim_host *host = host_of_guard(guard);
    sim_procs_orphan(host);
    SIM_TELL(world, SIM_TRACE_HOST, host->name, "its watchdog sends %zu death notices",
             guard->count);
    for (size_t i = 0; i < guard->count; i++) {
        const struct sim_death_notice *death_notice = &guard->death_notices[i];
        sim_net_send(world, host, &death_notice->to, death_notice->bytes, death_notice->length);
    }
    guard->count = 0;
}

static bool lease_is_over(const struct sim_host *host)
{
    return host->guard.lease_ns != UINT64_MAX &&
           sim_host_now(host) >= host->guard.lease_ns;
}

static uint64_t lease_end_ns(const struct sim_host *host)
{
    return sim_clock_world(&host->clock, host->guard.lease_ns);
}

/* The lease was made longer many times since this was queued. */
static void lease_turn(struct sim_world *world, struct sim_event *event)
{
    struct sim_host *host = event->host;
    if (host->guard.lease_ns == UINT64_MAX || host->guard.has_stopped_tasks)
        return;
    if (!lease_is_over(host)) {
        sim_at(world, event, lease_end_ns(host));
        return;
    }
    SIM_TELL(world, SIM_TRACE_HOST, host->name, "its watchdog stops its tasks: the lease is over");
    host->guard.has_stopped_tasks = true;
}

static void tasks_go_on(struct sim_host *host)
{
    host->guard.has_stopped_tasks = false;
    if (host->node && node_is_member(host->node)) /* else they were ended */
        SIM_TELL(host->world, SIM_TRACE_HOST, host->name, "its watchdog lets its tasks go on");
    sim_host_release(host);
    sim_children_go_on(host);
}

void sim_guard_init(struct sim_host *host)
{
    struct sim_guard *guard = &host->guard;
    *guard = (struct sim_guard){.lease_ns = UINT64_MAX};
    sim_event_init(&guard->lease_turn, host, lease_turn, NULL);
    guard->lease_turn.by_machine = true;
    sim_event_init(&guard->death_turn, NULL, death_turn, NULL);
}

void sim_guard_set_death_notices(struct sim_host *host, const uint64_t *peers, size_t count)
{
    struct sim_guard *guard = &host->guard;
    CHECK(mem_grow((void **)&guard->peers, &guard->peer_capacity, count,
                   sizeof(guard->peers[0])) == 0);
    for (size_t i = 0; i < count; i++)
        guard->peers[i] = peers[i];
    guard->peer_count = count;
    guard->is_stale = true;
    sim_guard_renew(host);
}

void sim_guard_renew(struct sim_host *host)
{
    struct sim_guard *guard = &host->guard;
    if (!guard->is_stale)
        return;
    guard->is_stale = false;
    guard->count = 0;
    CHECK(mem_grow((void **)&guard->death_notices, &guard->capacity, guard->peer_count,
                   sizeof(guard->death_notices[0])) == 0);
    for (size_t i = 0; i < guard->peer_count; i++) {
        struct sim_death_notice *death_notice = &guard->death_notices[guard->count];
        death_notice->length =
            mesh_death_notice(host->mesh, guard->peers[i], &death_notice->to, death_notice->bytes);
        guard->count += death_notice->length != 0;
    }
}

void sim_guard_set_lease(struct sim_host *host, uint64_t until_ns)
{
    struct sim_guard *guard = &host->guard;
    guard->lease_ns = until_ns;
    if (guard->has_stopped_tasks && !lease_is_over(host))
        tasks_go_on(host);
    const bool is_queued = guard->lease_turn.heap.position != HEAP_NOT_QUEUED;
    if (until_ns == UINT64_MAX)
        sim_forget(host->world, &guard->lease_turn);
    else if (!is_queued || guard->lease_turn.heap.key > lease_end_ns(host))
        sim_at(host->world, &guard->lease_turn, lease_end_ns(host));
}

void sim_guard_drop_lease(struct sim_host *host)
{
    host->guard.lease_ns = UINT64_MAX;
    sim_forget(host->world, &host->guard.lease_turn);
}

void sim_guard_daemon_died(struct sim_host *host)
{
    sim_forget(host->world, &host->guard.lease_turn);
    sim_after(host->world, &host->guard.death_turn, DEATH_US * SIM_NS_PER_US);
}

void sim_guard_woke(struct sim_host *host)
{
    if (sim_host_is_running(host))
        lease_turn(host->world, &host->guard.lease_turn);
}

void sim_guard_fini(struct sim_host *host)
{
    struct sim_guard *guard = &host->guard;
    sim_forget(host->world, &guard->lease_turn);
    sim_forget(host->world, &guard->death_turn);
    mem_free(guard->death_notices);
    mem_free(guard->peers);
    guard->death_notices = NULL;
    guard->peers = NULL;
    guard->count = guard->capacity = guard->peer_count = guard->peer_capacity = 0;
}
