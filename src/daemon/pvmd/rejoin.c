/* SPDX-License-Identifier: BSD-3-Clause */
/* The steps of EFFECT_REJOIN. */
#include "pvmd/rejoin.h"

#include "os/clock.h"
#include "pvmd/conns/conns.h"
#include "pvmd/hosts/hosts.h"
#include "pvmd/hosts/peers.h"
#include "pvmd/nodes/pool.h"
#include "pvmd/tasks/descendants.h"
#include "pvmd/tasks/look.h"
#include "pvmd/tasks/tasks.h"
#include "pvmd/watchdog/watchdog.h"

#include <signal.h>

enum { KILL_ROUNDS = 10 /* tasks may fork during the search */ };
/* A process that SIGKILL does not end is left behind. */
#define REJOIN_LIMIT_NS UINT64_C(2000000000)

/* Kills the processes that tasks started. Scanning the process table is slow, but nothing else may
 * happen until they are dead. */
static void kill_descendants(const struct daemon *daemon)
{
    for (int round = 0; round < KILL_ROUNDS; round++)
        if (descendants_signal(daemon, SIGKILL) == 0)
            return;
}

void perform_rejoin(struct daemon *daemon, struct effect *effect)
{
    if (daemon->rejoin != REJOIN_NONE)
        return;
    children_signal_all(daemon->children, SIGKILL);
    kill_descendants(daemon);
    daemon->rejoin = REJOIN_DUE;
    daemon->rejoin_at_ns = clock_now_ns() + REJOIN_LIMIT_NS;
    daemon->lease_until_ns = UINT64_MAX;
    watchdog_drop_lease(daemon->watchdog);
}

/* Runs only from the turn of the loop, when no caller is iterating over these structures. */
static int drop_everything(struct daemon *daemon)
{
    daemon_forget_posted(daemon);
    daemon->recipient_count = 0;
    daemon->death_notices_are_old = false;
    watchdog_set_death_notices(daemon->watchdog, NULL, 0);
    conns_drop(daemon);
    pool_destroy(daemon);
    looks_end(daemon);
    hosts_destroy(daemon);
    peers_drop(daemon);
    return hosts_start(daemon) < 0 ? -1 : pool_start(daemon);
}

static void restart_node(struct daemon *daemon)
{
    struct event start = {.kind = EVENT_START};
    daemon->rejoin = REJOIN_NONE;
    daemon->tid_logged = false;
    struct node *node = node_rejoin(daemon->node);
    if (!node) {
        daemon_give_up(daemon, "no memory to join again");
        return;
    }
    daemon->node = node;
    daemon->epoch = node_epoch(node);
    log_line(daemon->log, LOG_LEVEL_INFO, "joining again as %llx",
             (unsigned long long)daemon->epoch);
    daemon_event(daemon, &start);
}

bool rejoin_step(struct daemon *daemon)
{
    if (daemon->rejoin == REJOIN_NONE || daemon->stopping)
        return false;
    int result = 0;
    if (daemon->rejoin == REJOIN_DUE) {
        daemon->rejoin = REJOIN_WAITING;
        result = drop_everything(daemon);
    } else if (children_signal_all(daemon->children, SIGKILL) == 0 ||
               clock_now_ns() >= daemon->rejoin_at_ns) {
        conns_drop(daemon); /* the old node has ignored those that came meanwhile */
        result = tasks_restart(daemon);
        if (result == 0)
            restart_node(daemon);
    } else {
        return false;
    }
    if (result < 0)
        daemon_give_up(daemon, "no memory to join again");
    return true;
}

uint64_t rejoin_step_deadline(const struct daemon *daemon)
{
    return daemon->rejoin == REJOIN_NONE ? UINT64_MAX : daemon->rejoin_at_ns;
}
