/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of effects, the turn of the loop, and the start and end of all rooms. */
#include "pvmd/loop.h"

#include "os/clock.h"
#include "os/limits.h"
#include "pvmd/carry/carriers.h"
#include "pvmd/conns/barrier.h"
#include "pvmd/conns/conns.h"
#include "pvmd/conns/share.h"
#include "pvmd/daemon_signals.h"
#include "pvmd/hosts/hosts.h"
#include "pvmd/hosts/lookup.h"
#include "pvmd/hosts/peers.h"
#include "pvmd/names.h"
#include "pvmd/nodes/pool.h"
#include "pvmd/nodes/remote_node.h"
#include "pvmd/rejoin.h"
#include "pvmd/state/supervise.h"
#include "pvmd/tasks/descendants.h"
#include "pvmd/tasks/look.h"
#include "pvmd/tasks/programs.h"
#include "pvmd/tasks/tasks.h"
#include "pvmd/upgrade.h"
#include "system/filesystem.h"

#include <signal.h>
#include <unistd.h>

enum {
    TURN_ROUNDS_MAX = 8 /* over connections and peers before the loop polls again */
};
#define STOP_LIMIT_NS UINT64_C(1000000000)
#define LATE_NS UINT64_C(2000000)
#define TRIM_EVERY_NS UINT64_C(15000000000)
#define TRIM_AFTER_BURST_NS UINT64_C(1000000000)
#define BURST_BYTES_MIN UINT64_C(4194304)
#define BURST_REST_BYTES_MIN UINT64_C(262144)

/* ---- effects ---- */

static void perform_stop(struct daemon *daemon, struct effect *effect)
{
    if (daemon->stopping)
        return;
    daemon->stopping = true;
    daemon->status = effect->status;
    daemon->stop_at_ns = clock_now_ns() + STOP_LIMIT_NS;
    log_line(daemon->log, LOG_LEVEL_INFO, "stopping with status %d", daemon->status);
    conns_close(daemon);
    daemon_withdraw(daemon);
    children_signal_all(daemon->children, SIGKILL);
}

static void perform_lease(struct daemon *daemon, struct effect *effect)
{
    supervise_set_lease(daemon, effect->until_ns);
    remotes_send_lease(daemon->remotes);
}

/* These effects look for the files of this daemon's installation, or run them. */
static void perform_with_own_files(struct daemon *daemon, struct effect *effect)
{
    static performer *const users[EFFECT_KINDS] = {
        [EFFECT_CHILD_START] = perform_child_start,
        [EFFECT_CHILD_FIND] = perform_child_find,
        [EFFECT_PROGRAM_DESCRIBE] = perform_program,
        [EFFECT_PROGRAM_PROVIDE] = perform_program,
        [EFFECT_HOST_START] = perform_host_start,
        [EFFECT_POOL_OPEN] = perform_pool_open,
        [EFFECT_POOL_ALLOCATE] = perform_pool_allocate,
    };
    upgrade_check(daemon);
    users[effect->kind](daemon, effect);
}

static performer *const performers[EFFECT_KINDS] = {
    [EFFECT_PEER_ADD] = perform_peer_add,
    [EFFECT_PEER_PSK] = perform_peer_psk,
    [EFFECT_PEER_BARE] = perform_peer_bare,
    [EFFECT_PEER_REMOVE] = perform_peer_remove,
    [EFFECT_PEER_SEND] = perform_peer_send,
    [EFFECT_PEER_NOTE] = perform_peer_note,
    [EFFECT_PEER_FRAME] = perform_peer_frame,
    [EFFECT_PEER_CONSUME] = perform_peer_consume,
    [EFFECT_PEER_RESET] = perform_peer_reset,
    [EFFECT_CONN_SEND] = perform_conn_send,
    [EFFECT_CONN_PAUSE] = perform_conn_pause,
    [EFFECT_CONN_CLOSE] = perform_conn_close,
    [EFFECT_SHARE_ATTACH] = perform_share_attach,
    [EFFECT_SHARE_PAUSE] = perform_share_pause,
    [EFFECT_SHARE_ANNOUNCE] = perform_share_announce,
    [EFFECT_SHARE_WAKE] = perform_share_wake,
    [EFFECT_SHARE_END] = perform_share_end,
    [EFFECT_SHM_BARRIER_MAKE] = perform_shm_barrier_make,
    [EFFECT_SHM_BARRIER_OPEN] = perform_shm_barrier_open,
    [EFFECT_SHM_BARRIER_CLOSE] = perform_shm_barrier_close,
    [EFFECT_CHILD_START] = perform_with_own_files,
    [EFFECT_CHILD_SIGNAL] = perform_child_signal,
    [EFFECT_CHILD_PAUSE] = perform_child_pause,
    [EFFECT_CHILD_DRAIN] = perform_child_drain,
    [EFFECT_SWEEP] = perform_sweep,
    [EFFECT_LOOK] = perform_look,
    [EFFECT_POOL_OPEN] = perform_with_own_files,
    [EFFECT_POOL_ALLOCATE] = perform_with_own_files,
    [EFFECT_POOL_FREE] = perform_pool_free,
    [EFFECT_RESOLVE] = perform_resolve,
    [EFFECT_HOST_START] = perform_with_own_files,
    [EFFECT_HOST_WANTED] = perform_host_wanted,
    [EFFECT_HOST_CANCEL] = perform_host_cancel,
    [EFFECT_AGENT] = perform_agent,
    [EFFECT_CONFIGURE] = perform_configure,
    [EFFECT_DEATH_NOTICES] = perform_death_notices,
    [EFFECT_LEASE] = perform_lease,
    [EFFECT_REJOIN] = perform_rejoin,
    [EFFECT_STOP] = perform_stop,
    [EFFECT_CHILD_INPUT] = perform_child_input,
    [EFFECT_CHILD_FIND] = perform_with_own_files,
    [EFFECT_PROGRAM_DESCRIBE] = perform_with_own_files,
    [EFFECT_PROGRAM_PROVIDE] = perform_with_own_files,
    [EFFECT_PROGRAM_READ] = perform_program,
    [EFFECT_PROGRAM_STORE] = perform_program,
};

/* ---- the turn of the loop ---- */

static uint64_t waiting_bytes(const struct daemon *daemon)
{
    return node_queued_bytes(daemon->node) + mesh_counters(daemon->mesh)->held_bytes;
}

/* If a part of a burst is still queued, |peak_bytes| is set so that plan_trim() schedules another
 * trim when that part has drained. */
static void trim_heap(struct daemon *daemon, uint64_t now_ns)
{
    const uint64_t bytes = waiting_bytes(daemon);
    const bool has_rest = daemon->peak_bytes >= BURST_BYTES_MIN && bytes >= BURST_REST_BYTES_MIN;
    limits_trim_heap();
    daemon->peak_bytes = has_rest ? bytes + BURST_BYTES_MIN : 0;
    daemon->trim_at_ns = now_ns + TRIM_EVERY_NS;
}

/* Schedules a heap trim soon after a burst has drained. No other trim wakes the daemon. */
static uint64_t plan_trim(struct daemon *daemon)
{
    const uint64_t bytes = waiting_bytes(daemon);
    daemon->peak_bytes = MAX_OF(daemon->peak_bytes, bytes);
    if (daemon->peak_bytes < 2 * bytes + BURST_BYTES_MIN)
        return UINT64_MAX;
    daemon->trim_at_ns = MIN_OF(daemon->trim_at_ns, clock_now_ns() + TRIM_AFTER_BURST_NS);
    return daemon->trim_at_ns;
}

static void set_timer(struct daemon *daemon)
{
    uint64_t node_ns = UINT64_MAX;
    if (daemon->stopping)
        node_ns = daemon->stop_at_ns;
    else if (daemon->rejoin == REJOIN_NONE)
        node_ns = node_deadline(daemon->node);
    const uint64_t trim_ns = plan_trim(daemon);
    uint64_t at_ns = MIN_OF(mesh_deadline(daemon->mesh), node_ns);
    at_ns = MIN_OF(at_ns, trim_ns);
    at_ns = MIN_OF(at_ns, carriers_deadline(daemon));
    at_ns = MIN_OF(at_ns, rejoin_step_deadline(daemon));
    loop_timer_set(daemon->timer, MIN_OF(at_ns, shares_deadline(daemon)));
}

static bool is_done(struct daemon *daemon)
{
    if (!daemon->stopping)
        return false;
    return clock_now_ns() >= daemon->stop_at_ns ||
           (conns_are_flushed(daemon) && peers_are_flushed(daemon) &&
            children_signal_all(daemon->children, SIGKILL) == 0);
}

static bool has_failed(const struct daemon *daemon)
{
    return daemon->tid_logged && daemon->status == 1;
}

static void log_tid(struct daemon *daemon)
{
    uint32_t tid = node_daemon_tid(daemon->node);
    if (daemon->tid_logged || tid == 0)
        return;
    daemon->tid_logged = true;
    logfile_set_tid(daemon->logfile, tid);
}

/* Does all pending work before the loop sleeps. Returns true if more remains. */
static bool run_turn(void *context)
{
    struct daemon *daemon = context;
    bool more = true, sends = true;
    shares_listen(daemon);
    for (int round = 0; round < TURN_ROUNDS_MAX && more; round++) {
        more = conns_turn(daemon);
        peers_events(daemon);
        carriers_step(daemon);
        if (sends)
            sends = peers_flush(daemon);
        more = more || !list_is_empty(&daemon->ready_conns);
    }
    log_tid(daemon);
    if (rejoin_step(daemon))
        more = true;
    else
        supervise_step(daemon);
    if (is_done(daemon)) {
        if (!has_failed(daemon)) /* a closed link would not take the watchdog's death notice */
            peers_close(daemon);
        loop_stop(daemon->loop);
        return true;
    }
    if (!more)
        more = !shares_sleep(daemon);
    set_timer(daemon);
    return more;
}

static void timer_ready(void *context)
{
    struct daemon *daemon = context;
    uint64_t now_ns = clock_now_ns();
    if (mesh_deadline(daemon->mesh) + LATE_NS <= now_ns) {
        udp_read(daemon->udp); /* we are late: read waiting answers before timers expire */
        carriers_read(daemon);
        peers_events(daemon);
    }
    if (mesh_deadline(daemon->mesh) <= now_ns) {
        mesh_expire(daemon->mesh, now_ns);
        peers_events(daemon);
    }
    if (!daemon->stopping && daemon->rejoin == REJOIN_NONE &&
        node_deadline(daemon->node) <= now_ns) {
        struct event event = {.kind = EVENT_DEADLINE};
        daemon_event(daemon, &event);
    }
    if (daemon_owes_flush(daemon))
        peers_flush(daemon);
    if (daemon->trim_at_ns <= now_ns)
        trim_heap(daemon, now_ns);
}

/* ---- start and end ---- */

static int daemon_start(struct daemon *daemon, const struct daemon_parts *parts)
{
    daemon->loop = loop_create();
    daemon->timer = daemon->loop ? loop_timer_open(daemon->loop, timer_ready, daemon) : NULL;
    daemon->pids = daemon->timer ? pid_watcher_create(daemon->loop, daemon->log) : NULL;
    if (!daemon->pids || daemon_signals_start(daemon) < 0) {
        log_line(daemon->log, LOG_LEVEL_ERROR, "cannot start: cannot create an event loop");
        return -1;
    }
    daemon->node = node_create(parts->node_config);
    if (!daemon->node) {
        log_line(daemon->log, LOG_LEVEL_ERROR,
                 "cannot start: no memory, or an invalid setting");
        return -1;
    }
    filesystem_pin_code();
    daemon->errands = errands_create(daemon->loop);
    if (!daemon->errands || supervise_start(daemon) < 0 || tasks_start(daemon) < 0 ||
        hosts_start(daemon) < 0 || peers_start(daemon) < 0 || conns_start(daemon) < 0 ||
        names_start(daemon) < 0 || pool_start(daemon) < 0 ||
        carriers_start(daemon, parts->channel) < 0) {
        log_line(daemon->log, LOG_LEVEL_ERROR, "cannot start: no memory or no descriptors");
        return -1;
    }
    loop_before_sleep(daemon->loop, run_turn, daemon);
    return 0;
}

static void daemon_fini(struct daemon *daemon)
{
    daemon_withdraw(daemon);
    conns_destroy(daemon);
    pool_destroy(daemon);
    shares_destroy(daemon);
    tasks_destroy(daemon);
    logfile_stop_deferring(daemon->logfile);
    errands_destroy(daemon->errands);
    descendants_fini(daemon);
    looks_end(daemon);
    daemon_signals_destroy(daemon);
    hosts_destroy(daemon);
    carriers_destroy(daemon);
    supervise_destroy(daemon);
    daemon_forget_posted(daemon);
    node_destroy(daemon->node);
    effects_fini(&daemon->effects);
    map_fini(&daemon->peers);
    loop_timer_close(daemon->timer);
    /* A pending name lookup can block a thread of the loop indefinitely. Do not wait for it. */
    if (daemon->lookups == 0) {
        udp_close(daemon->udp);
        loop_destroy(daemon->loop);
        pid_watcher_destroy(daemon->pids);
    }
}

int daemon_run(const struct daemon_parts *parts, struct daemon_end *end)
{
    struct daemon daemon = {
        .config = parts->config,
        .name = parts->name,
        .own_path = parts->own_path,
        .dir = parts->dir,
        .logfile = parts->logfile,
        .log = &parts->logfile->sink,
        .watchdog = parts->watchdog,
        .mesh = parts->mesh,
        .udp = parts->udp,
        .listener = parts->listener,
        .starter_fd = parts->starter_fd,
        .epoch = parts->epoch,
        .performers = performers,
        .next_conn = 1,
        .status = 1,
        .end = {.halter_fd = -1},
    };
    list_init(&daemon.posted);
    list_init(&daemon.looks);
    list_init(&daemon.batches);
    list_init(&daemon.ready_conns);
    /* Makes room for one effect now, or a core without memory could not even ask to stop. */
    const bool can_stop = effects_add(&daemon.effects, EFFECT_STOP) != NULL;
    effects_reset(&daemon.effects);
    if (!can_stop)
        log_line(daemon.log, LOG_LEVEL_ERROR, "no memory to start; raise ulimit -v");
    if (can_stop && daemon_start(&daemon, parts) == 0) {
        struct event event = {.kind = EVENT_START};
        daemon_event(&daemon, &event);
        loop_run(daemon.loop);
    }
    daemon_fini(&daemon);
    *end = daemon.end;
    end->has_failed = has_failed(&daemon);
    return daemon.status;
}
