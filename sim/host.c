/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts, stops, pauses and destroys simulated hosts. */
#include "sim/host.h"

#include "base/mem.h"
#include "log/log.h"
#include "sim/pool.h"
#include "sim/proc.h"
#include "sim/shell.h"
#include "sim/starter.h"
#include "sim/world.h"

#include "sim/toycrypto.h"

#include <string.h>

enum {
    STOP_FLUSH_MS = 1000,
    STOP_CHECK_MS = 10,
    REJOIN_MS = 5,          /* until the old tasks are gone */
    CLOCK_AHEAD_S = 100000, /* the largest offset from world time */
    STARVED_RUNS_MS = 5     /* running time in each period */
};

/* ---- life cycle ---- */

struct sim_host *sim_host_of_epoch(const struct sim_world *world, uint64_t epoch)
{
    return map_get(&world->epochs, epoch);
}

void sim_host_set_epoch(struct sim_host *host, uint64_t epoch)
{
    host->epoch = epoch;
    host->removed = false;
    host->applied = host->leads = 0;
    host->born_ns = host->world->now_ns;
    CHECK(map_put(&host->world->epochs, epoch, host) == 0);
}

static void node_random(void *context, uint8_t *bytes, size_t length)
{
    struct sim_host *host = context;
    for (size_t i = 0; i < length; i++)
        bytes[i] = (uint8_t)rng_next(&host->rng);
}

static void write_log(void *context, enum log_level level, const char *line)
{
    static const char *const names[] = {"error", "warn", "info", "debug", "trace"};
    struct sim_host *host = context;
    if (host->disk_full)
        return;
    SIM_TELL(host->world, SIM_TRACE_LOG, host->name, "%s: %s", names[level], line);
}

static int create_mesh(struct sim_host *host)
{
    const struct sim_settings *settings = &host->world->settings;
    struct mesh_config config = {
        .crypto = host->crypto,
        .mode = SEAL_ENCRYPT,
        .receive_buffer_bytes = settings->receive_buffer_bytes,
        .spare_bytes = settings->queue_bytes_max / NODE_SPARE_PARTS,
        .datagram_bytes_max = settings->datagram_bytes_max,
        .dead_after_ns = settings->dead_after_ns,
        .rekey_after_ns = settings->rekey_after_ns,
        .log = &host->log,
    };
    memcpy(config.private_key, host->private_key, sizeof(config.private_key));
    host->mesh = mesh_create(&config, sim_host_now(host));
    return host->mesh ? 0 : -1;
}

static void stop_turn(struct sim_world *world, struct sim_event *event);
static void starve_turn(struct sim_world *world, struct sim_event *event);

/* Gives the clock a random offset and drift. */
static void set_clock(struct sim_host *host)
{
    struct sim_world *world = host->world;
    struct rng *rng = &world->clocks;
    const uint64_t drift_max = world->settings.drift_ppm_max;
    host->clock = (struct sim_clock){
        .world_ns = world->now_ns,
        .local_ns = world->now_ns + rng_below(rng, CLOCK_AHEAD_S * SIM_NS_PER_S),
        .drift_ppm = (int64_t)rng_below(rng, 2 * drift_max + 1) - (int64_t)drift_max,
    };
}

struct sim_host *sim_host_create(struct sim_world *world, const char *name, const uint8_t *ip,
                                 uint64_t epoch)
{
    struct sim_host *host = mem_calloc(1, sizeof(*host));
    if (!host)
        return NULL;
    host->world = world;
    host->serial = ++world->serial;
    host->place = sim_net_place(&world->net, name);
    str_copy(host->name, sizeof(host->name), name);
    rng_split(&world->nodes, host->serial, &host->rng);
    set_clock(host);
    sim_host_set_epoch(host, epoch ? epoch : rng_next(&host->rng) | 1);
    if (ip)
        memcpy(host->address.ip, ip, 16);
    else
        sim_net_address(host->place, host->address.ip);
    host->address.port = sim_net_port(&world->net, host->address.ip,
                                      world->settings.same_address != 0);
    host->log = (struct log_sink){.write = write_log, .context = host, .level = LOG_LEVEL_INFO};
    host->next_conn = 1;
    host->next_pid = 1000;
    sim_socket_init(&host->socket);
    sim_shell_init(host);
    sim_watchdog_init(host);
    sim_event_init(&host->stop_turn, host, stop_turn, NULL);
    sim_event_init(&host->starve_turn, NULL, starve_turn, NULL);
    list_init(&host->held);
    list_init(&host->procs);
    map_init(&host->conns);
    map_init(&host->starts);
    map_init(&host->allocations);
    list_push_back(&world->hosts, &host->link);
    node_random(host, host->private_key, sizeof(host->private_key));
    host->crypto = toycrypto_create(rng_next(&host->rng));
    if (!host->crypto || create_mesh(host) < 0 ||
        sim_net_bind(&world->net, &host->address, host) < 0) {
        sim_host_destroy(host);
        return NULL;
    }
    sim_carriers_init(host);
    return host;
}

void sim_host_address(const struct sim_host *host, struct wire_address *address)
{
    *address = (struct wire_address){.ip = {host->address.ip, 16}, .port = host->address.port};
}

int sim_host_begin(struct sim_host *host, struct node_config *config)
{
    const struct sim_settings *settings = &host->world->settings;
    struct wire_address own;
    sim_host_address(host, &own);
    config->name = host->name;
    config->arch = SIM_ARCH;
    config->signature = SIM_SIGNATURE;
    config->speed = config->speed ? config->speed : 1000;
    config->epoch = host->epoch;
    memcpy(config->public_key, mesh_public_key(host->mesh), WIRE_KEY_BYTES);
    config->addresses = &own;
    config->address_count = 1;
    config->join_timeout_ns = settings->join_timeout_ns;
    config->flow_window_bytes = settings->flow_window_bytes;
    config->mcast_chains = (uint32_t)settings->mcast_chains;
    config->mcast_width = (uint32_t)settings->mcast_width;
    config->log_entries_max = (uint32_t)settings->log_entries_max;
    config->log_part_bytes = (uint32_t)settings->piece_bytes * 4;
    config->queue_bytes_max = settings->queue_bytes_max;
    config->tasks_max = settings->tasks_max;
    config->tid_count = (uint32_t)settings->tid_count;
    config->numbers_left = (uint32_t)settings->numbers_left;
    config->dead_after_ns = settings->dead_after_ns;
    config->majority_wait_ns = settings->majority_wait_ns;
    config->shares_memory = settings->shares_memory != 0;
    config->mpp.policy = settings->nodes ? pool_policy_find(settings->policy) : NULL;
    config->mpp.partition_min = 1;
    config->random_bytes = node_random;
    config->random_context = host;
    config->log = &host->log;
    host->node = node_create(config);
    if (!host->node)
        return -1;
    host->tid = config->number << 18; /* CST-1 */
    SIM_TELL(host->world, SIM_TRACE_HOST, host->name, "starts%s",
             config->is_founder ? " as master" : "");
    struct event event = {.kind = EVENT_START};
    sim_host_step_later(host, &event, 0);
    return 0;
}

struct sim_host *sim_host_create_master(struct sim_world *world, const char *name)
{
    struct sim_host *host = sim_host_create(world, name, NULL, 0);
    if (!host)
        return NULL;
    struct node_config config = {.is_founder = true, .number = 1, .hostfile_name = "hostfile",
                                 .hostfile_text = world->settings.hostfile,
                                 .is_mobile = world->settings.mobile,
                                 .is_temporary = world->settings.temporary};
    if (sim_host_begin(host, &config) < 0) {
        sim_host_destroy(host);
        return NULL;
    }
    return host;
}

/* Cancels the events that wait for this host. */
static void drop_held(struct sim_host *host)
{
    LIST_EACH(pos, following, &host->held) {
        struct sim_event *event = LIST_ENTRY(pos, struct sim_event, held);
        list_remove(pos);
        if (event->cancel)
            event->cancel(event);
    }
}

/* Ends the daemon. Datagrams in flight to it are lost. */
static void host_end(struct sim_host *host, enum sim_host_state state)
{
    struct sim_world *world = host->world;
    host->state = state;
    sim_net_unbind(&world->net, &host->address);
    sim_shell_fini(host);
    sim_forget(world, &host->stop_turn);
    sim_forget(world, &host->starve_turn);
    host->standstill = 0;
    sim_carriers_end(host);
    if (state != SIM_HOST_KILLED)
        sim_carriers_close(host);
    node_destroy(host->node);
    mesh_destroy(host->mesh);
    host->node = NULL;
    host->mesh = NULL;
    toycrypto_destroy(host->crypto);
    host->crypto = NULL;
    sim_starts_fini(host);
    sim_pool_fini(host);
    sim_socket_fini(&host->socket);
    drop_held(host);
}

static bool links_are_flushed(const struct sim_host *host)
{
    LIST_EACH(pos, following, &host->world->hosts) {
        const struct sim_host *other = LIST_ENTRY(pos, struct sim_host, link);
        if (mesh_peer_unacked_bytes(host->mesh, other->epoch))
            return false;
    }
    return true;
}

static void stop_turn(struct sim_world *world, struct sim_event *event)
{
    struct sim_host *host = event->host;
    if (!host->stop_by_ns) {
        /* Give the tasks time to see their connections break. */
        host->stop_by_ns = world->now_ns + STOP_FLUSH_MS * SIM_NS_PER_MS;
        sim_procs_orphan(host);
        sim_after(world, &host->stop_turn, STOP_CHECK_MS * SIM_NS_PER_MS);
        return;
    }
    if (!links_are_flushed(host) && world->now_ns < host->stop_by_ns) {
        sim_after(world, &host->stop_turn, STOP_CHECK_MS * SIM_NS_PER_MS);
        return;
    }
    LIST_EACH(pos, following, &world->hosts)
        mesh_peer_remove(host->mesh, LIST_ENTRY(pos, struct sim_host, link)->epoch, true,
                         sim_host_now(host));
    sim_host_settle(host);
    host_end(host, SIM_HOST_STOPPED);
    sim_watchdog_fini(host);
    SIM_TELL(world, SIM_TRACE_HOST, host->name, "is gone");
}

void sim_host_stop(struct sim_host *host, int32_t status)
{
    if (host->stopping)
        return;
    host->stopping = true;
    host->leaving = true;
    host->stop_status = status;
    sim_watchdog_drop_lease(host);
    SIM_TELL(host->world, SIM_TRACE_HOST, host->name, "stops with status %d", (int)status);
    sim_after(host->world, &host->stop_turn, 0);
}

void sim_host_crash(struct sim_host *host)
{
    host->state = SIM_HOST_CRASHED;
    host->descendants = 0;
    LIST_EACH(pos, following, &host->procs)
        sim_proc_destroy(LIST_ENTRY(pos, struct sim_proc, link));
    host_end(host, SIM_HOST_CRASHED);
    sim_watchdog_fini(host);
    sim_conns_fini(host);
}

void sim_host_kill(struct sim_host *host)
{
    host_end(host, SIM_HOST_KILLED);
    sim_watchdog_daemon_died(host);
}

bool sim_host_is_stranded(const struct sim_host *host)
{
    if (!sim_host_is_running(host) || host->stopping || !node_is_suspended(host->node) ||
        !host->removed)
        return false;
    LIST_EACH(pos, following, &host->world->hosts) {
        const struct sim_host *leader = LIST_ENTRY(pos, struct sim_host, link);
        if (!sim_host_is_running(leader) || !node_leads(leader->node))
            continue;
        const struct log_voters *voters = node_voters(leader->node);
        for (size_t i = 0; i < voters->count; i++) {
            if (node_knows_host(host->node, voters->ids[i]))
                return host->world->net.has_moved;
        }
    }
    return true;
}

bool sim_host_may(const struct sim_host *host, const struct sim_event *event)
{
    if (event->by_child && host->watchdog.has_stopped_tasks)
        return false;
    return event->by_machine ? sim_host_has_power(host) : !host->standstill;
}

void sim_host_release(struct sim_host *host)
{
    struct list held;
    list_init(&held);
    list_splice_back(&held, &host->held);
    LIST_EACH(pos, following, &held) {
        struct sim_event *event = LIST_ENTRY(pos, struct sim_event, held);
        list_remove(pos);
        if (sim_host_may(host, event))
            sim_at(host->world, event, host->world->now_ns);
        else
            list_push_back(&host->held, &event->held);
    }
}

void sim_host_halt(struct sim_host *host, enum sim_standstill why)
{
    host->standstill |= why;
}

void sim_host_go_on(struct sim_host *host, enum sim_standstill why)
{
    if (!(host->standstill & (uint32_t)why))
        return;
    host->troubled_ns = host->world->now_ns;
    host->standstill &= ~(uint32_t)why;
    if (sim_host_has_power(host))
        sim_watchdog_woke(host);
    if (!sim_host_is_running(host))
        return;
    sim_host_release(host);
    if (!host->standstill)
        sim_conns_go_on(host);
}

/* A starved host runs only at the end of each period. */
static void starve_turn(struct sim_world *world, struct sim_event *event)
{
    struct sim_host *host = CONTAINER_OF(event, struct sim_host, starve_turn);
    const bool rests = (host->standstill & SIM_STARVED) != 0;
    if (!sim_host_is_running(host))
        return;
    if (world->now_ns >= host->starve_until_ns) {
        sim_host_go_on(host, SIM_STARVED);
        return;
    }
    sim_after(world, event, rests ? STARVED_RUNS_MS * SIM_NS_PER_MS : host->starve_ns);
    if (rests)
        sim_host_go_on(host, SIM_STARVED);
    else
        sim_host_halt(host, SIM_STARVED);
}

void sim_host_starve(struct sim_host *host, uint64_t period_ns, uint64_t duration_ns)
{
    host->starve_ns = period_ns;
    host->starve_until_ns = host->world->now_ns + (period_ns ? duration_ns : 0);
    sim_after(host->world, &host->starve_turn, 0);
}

void sim_host_drift(struct sim_host *host, int64_t drift_ppm)
{
    sim_clock_drift(&host->clock, host->world->now_ns, drift_ppm);
    sim_host_settle(host);
    sim_watchdog_set_lease(host, host->watchdog.lease_ns);
}

void sim_host_terminate(struct sim_host *host)
{
    struct event event = {.kind = EVENT_STOP, .signal = 15};
    host->leaving = true;
    sim_host_step(host, &event);
}

/* Drops all processes and links, and restarts under a new epoch. */
void sim_host_rejoin(struct sim_host *host)
{
    struct event start = {.kind = EVENT_START};
    host->rejoins = false;
    host->life++;
    sim_promise_gives_up(host->world, host);
    SIM_TELL(host->world, SIM_TRACE_HOST, host->name, "is no host any more and asks to join again");
    sim_procs_end(host);
    sim_starts_fini(host);
    sim_pool_fini(host);
    sim_watchdog_set_death_notices(host, NULL, 0);
    sim_watchdog_set_lease(host, UINT64_MAX);
    if (host->carriers.rules) { /* its contacts stay */
        for (size_t i = 0; i < host->world->epochs.count; i++)
            mesh_peer_remove(host->mesh, host->world->epochs.entries[i].key, false,
                             sim_host_now(host));
    } else {
        mesh_destroy(host->mesh);
        CHECK(create_mesh(host) == 0);
    }
    struct node *node = node_rejoin(host->node);
    CHECK(node);
    host->node = node;
    sim_host_set_epoch(host, node_epoch(node));
    sim_host_step_later(host, &start, REJOIN_MS * SIM_NS_PER_MS);
}

void sim_host_destroy(struct sim_host *host)
{
    if (host->state == SIM_HOST_RUNNING)
        sim_host_crash(host);
    /* Programs that a user started outlive the daemon. */
    LIST_EACH(pos, following, &host->procs)
        sim_proc_destroy(LIST_ENTRY(pos, struct sim_proc, link));
    sim_watchdog_fini(host);
    sim_conns_fini(host);
    map_fini(&host->conns);
    map_fini(&host->starts);
    map_free_values(&host->pages);
    list_remove(&host->link);
    mem_free(host);
}
