/* SPDX-License-Identifier: BSD-3-Clause */
/* Watches the watchdog and the starter. */
#include "pvmd/state/supervise.h"

#include "base/mem.h"
#include "link/contact.h"
#include "os/clock.h"
#include "pvmd/common/address.h"
#include "pvmd/state/daemonize.h"
#include "pvmd/watchdog/watchdog.h"
#include "system/proctable.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define WATCHDOG_RETRY_NS UINT64_C(1000000000)
#define GROUPS_LOOK_NS UINT64_C(200000000)

/* ---- the watchdog ---- */

static void watchdog_ended(void *context, int wait_status);

static void watchdog_watch(struct daemon *daemon)
{
    if (daemon->watchdog->fd >= 0)
        daemon->watchdog_watch = pid_watch_open(daemon->pids, daemon->watchdog->pid, watchdog_ended,
                                                daemon);
}

static void watchdog_again(void *context)
{
    struct daemon *daemon = context;
    if (daemon->watchdog_watch)
        return;
    if (watchdog_restart(daemon->watchdog) == 0) {
        log_line(daemon->log, LOG_LEVEL_INFO, "another watchdog process runs now");
        watchdog_watch(daemon);
        return;
    }
    log_line(daemon->log, LOG_LEVEL_WARN,
             "no new watchdog process (%s): trying again; if this pvmd is killed, its tasks stay",
             strerror(errno));
    loop_timer_set(daemon->watchdog_retry, clock_now_ns() + WATCHDOG_RETRY_NS);
}

static void watchdog_follow(struct daemon *daemon)
{
    pid_watch_close(daemon->watchdog_watch);
    daemon->watchdog_watch = NULL;
    watchdog_again(daemon);
}

static void watchdog_ended(void *context, int wait_status)
{
    struct daemon *daemon = context;
    log_line(daemon->log, LOG_LEVEL_WARN, "the watchdog process was ended");
    watchdog_follow(daemon);
}

void supervise_replace_watchdog(struct daemon *daemon)
{
    if (!daemon->watchdog_watch)
        return;
    kill(daemon->watchdog->pid, SIGKILL);
    while (waitpid(daemon->watchdog->pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    watchdog_follow(daemon);
}

/* ---- process groups ---- */

/* The number of an empty group may go to a stranger's, so it must be forgotten soon. */
static void forget_empty_groups(void *context)
{
    struct daemon *daemon = context;
    for (size_t i = daemon->left_groups.count; i-- > 0;) {
        const pid_t group = (pid_t)daemon->left_groups.entries[i].key;
        if (kill(-group, 0) < 0) {
            supervise_process(daemon, -group, false);
            map_remove(&daemon->left_groups, (uint64_t)group);
        }
    }
    if (daemon->left_groups.count > 0)
        loop_timer_set(daemon->groups_timer, clock_now_ns() + GROUPS_LOOK_NS);
}

void supervise_task(struct daemon *daemon, pid_t pid, bool runs)
{
    if (!daemon->groups_timer)
        supervise_process(daemon, pid, runs);
    else if (runs || kill(-pid, 0) < 0 || map_put(&daemon->left_groups, (uint64_t)pid, daemon) < 0)
        supervise_process(daemon, -pid, runs);
    else if (daemon->left_groups.count == 1)
        forget_empty_groups(daemon);
}

/* ---- the starter ---- */

/* The foreground process never writes, so it has ended. We cannot join without it. */
static void starter_gone(void *context, int events)
{
    struct daemon *daemon = context;
    loop_close_watched(&daemon->starter_watch, &daemon->starter_fd);
    if (!daemon->has_joined && !node_is_member(daemon->node))
        daemon_give_up(daemon, "the starter of this host ended before the host had joined");
}

static int starter_watch(struct daemon *daemon)
{
    if (daemon->starter_fd < 0)
        return 0;
    daemon->starter_watch = loop_watch_input(daemon->loop, daemon->starter_fd, starter_gone,
                                             daemon);
    return daemon->starter_watch ? 0 : -1;
}

static void report_joined(struct daemon *daemon)
{
    if (daemon->starter_fd < 0)
        return;
    daemon->has_joined |= node_is_member(daemon->node);
    if (!daemon->has_joined || daemon->uses_channel)
        return;
    daemonize_report(daemon->starter_fd, DAEMONIZE_IS_HOST);
    loop_close_watched(&daemon->starter_watch, &daemon->starter_fd);
}

int supervise_start(struct daemon *daemon)
{
    daemon->lease_until_ns = UINT64_MAX;
    daemon->watchdog_retry = loop_timer_open(daemon->loop, watchdog_again, daemon);
    if (!daemon->watchdog_retry || starter_watch(daemon) < 0)
        return -1;
    if (!proctable_is_direct()) { /* then each task leads a process group: os/child.c */
        daemon->groups_timer = loop_timer_open(daemon->loop, forget_empty_groups, daemon);
        if (!daemon->groups_timer)
            return -1;
    }
    watchdog_watch(daemon);
    return 0;
}

void supervise_destroy(struct daemon *daemon)
{
    loop_close_watched(&daemon->starter_watch, &daemon->starter_fd);
    pid_watch_close(daemon->watchdog_watch);
    daemon->watchdog_watch = NULL;
    loop_timer_close(daemon->watchdog_retry);
    daemon->watchdog_retry = NULL;
    loop_timer_close(daemon->groups_timer);
    daemon->groups_timer = NULL;
    map_fini(&daemon->left_groups);
    mem_free(daemon->recipients);
    daemon->recipients = NULL;
    daemon->recipient_count = 0;
}

void supervise_process(struct daemon *daemon, pid_t pid, bool runs)
{
    if (watchdog_track(daemon->watchdog, pid, runs) < 0)
        log_line(daemon->log, LOG_LEVEL_WARN,
                 "the watchdog can remember no more processes: if this pvmd is killed, some may "
                 "stay");
}

/* ---- death notices ---- */

void perform_death_notices(struct daemon *daemon, struct effect *effect)
{
    uint64_t *peers = mem_dup(effect->peers, effect->peer_count * sizeof(*peers));
    if (!peers) {
        log_line(daemon->log, LOG_LEVEL_WARN, "no memory for the recipients of the death notice");
        return;
    }
    mem_free(daemon->recipients);
    daemon->recipients = peers;
    daemon->recipient_count = effect->peer_count;
    daemon->death_notices_are_old = true;
}

void supervise_session_changed(struct daemon *daemon, uint64_t peer)
{
    for (size_t i = 0; i < daemon->recipient_count; i++)
        daemon->death_notices_are_old |= daemon->recipients[i] == peer;
}

static void write_death_notices(struct daemon *daemon)
{
    struct watchdog_death_notice death_notices[WATCHDOG_DEATH_NOTICES_MAX];
    size_t count = 0;
    _Static_assert((int)WATCHDOG_DEATH_NOTICE_BYTES_MAX >= (int)MESH_DEATH_NOTICE_BYTES_MAX,
                   "a death notice has room");
    for (size_t i = 0; i < daemon->recipient_count && count < WATCHDOG_DEATH_NOTICES_MAX; i++) {
        struct mesh_address to;
        struct watchdog_death_notice *death_notice = &death_notices[count];
        size_t length = mesh_death_notice(daemon->mesh, daemon->recipients[i], &to,
                                          death_notice->bytes);
        if (length == 0)
            continue; /* no session: MESH_SESSION will come if there is ever one */
        death_notice->to = address_from_mesh(&to);
        death_notice->carrier = mesh_address_carrier(&to);
        death_notice->length = (uint32_t)length;
        count++;
    }
    watchdog_set_death_notices(daemon->watchdog, death_notices, count);
}

/* ---- the lease ---- */

void supervise_set_lease(struct daemon *daemon, uint64_t until_ns)
{
    daemon->lease_until_ns = until_ns;
    daemon->expiry_is_reported = false;
    watchdog_set_lease(daemon->watchdog, until_ns);
}

void supervise_step(struct daemon *daemon)
{
    report_joined(daemon);
    if (daemon->death_notices_are_old) {
        daemon->death_notices_are_old = false;
        write_death_notices(daemon);
    }
}
