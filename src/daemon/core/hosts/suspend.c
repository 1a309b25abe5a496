/* SPDX-License-Identifier: BSD-3-Clause */
/* Suspends a host without a majority, and resumes or stops it. */
#include "core/hosts/suspend.h"

#include "core/hosts/halt.h"
#include "core/state/wait.h"
#include "core/tasks/enrol.h"

enum { LAST_ANSWER_S = 2, PROBES_FIRST = 8, PROBES_MAX = 64 /* in each period of dead_after */ };

void suspension_init(struct suspension *suspension)
{
    *suspension = (struct suspension){0};
    timer_init(&suspension->timer, TIMER_SUSPEND);
}

static double seconds_of(uint64_t ns)
{
    return (double)ns / (double)NS_PER_S;
}

/* A voter that has removed this host accepts it only without the virtual machine's key. */
static void accept_bare_link(struct node *node, uint64_t peer, bool accept)
{
    struct effect *effect = node_effect(node, EFFECT_PEER_BARE);
    effect->peer = peer;
    effect->flag = accept;
}

static void accept_bare_links(struct node *node, bool accept)
{
    MAP_EACH(const struct peer, peer, &node->peers) {
        if (!accept || log_is_voter(node->log, peer->epoch))
            accept_bare_link(node, peer->epoch, accept);
    }
}

/* ---- suspending ---- */

static void tell_tasks(struct node *node)
{
    TASKS_EACH(task, &node->tasks)
        enrol_tell_suspension(node, task);
}

static uint64_t is_not_dead(const void *context, uint64_t epoch)
{
    const struct node *node = context;
    const struct peer *peer = peer_find(node, epoch);
    return epoch == node->config.epoch || (peer && !peer->is_dead);
}

static bool most_voters_are_dead(const struct node *node)
{
    return !log_is_quorum(log_voters(node->log), is_not_dead, node);
}

/* Overload suspends all hosts at once, and a key exchange of each with each would prolong it. So in
 * a large table a host begins with few probes, unless it votes or is about to give up. */
static size_t probes_count(const struct node *node)
{
    if (node->hosts.count <= PROBES_MAX || log_is_voter(node->log, node->config.epoch) ||
        most_voters_are_dead(node))
        return PROBES_MAX;
    const uint64_t for_ns = node->now_ns - node->suspension.since_ns;
    return (size_t)MIN_OF(PROBES_FIRST + for_ns / node->config.dead_after_ns, PROBES_MAX);
}

/* Any host may have become a voter and know that this one was removed. A voter answers any note
 * from a removed host with DM_REMOVED. */
static void probe_hosts(struct node *node)
{
    struct suspension *suspension = &node->suspension;
    const size_t end = suspension->probed + probes_count(node);
    size_t at = 0;
    HOSTS_EACH(host, &node->hosts) {
        const uint64_t epoch = host->info.epoch;
        const bool is_due = at >= suspension->probed && at < end;
        at++;
        if (!is_due || !peer_find(node, epoch))
            continue;
        accept_bare_link(node, epoch, true);
        const struct message probe = {
            .type = DM_PROBE, .dm_probe = {.about = epoch, .origin = node->config.epoch}};
        alive_send_note(node, epoch, &probe);
    }
    suspension->probed = end < at ? end : 0;
}

static void probe_and_wait(struct node *node)
{
    struct suspension *suspension = &node->suspension;
    const uint64_t wait_ns = MIN_OF(node->config.dead_after_ns, suspension->left_ns);
    suspension->left_ns -= wait_ns;
    probe_hosts(node);
    timer_require(node, &suspension->timer, node->now_ns + wait_ns);
}

/* Without a majority no silent host is removed, so an open question to it would wait for a day. */
static void limit_inquiries(struct node *node)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        for (size_t i = 0; wait->kind == WAIT_INQUIRY && i < wait->part_count; i++)
            if (!wait->parts[i].is_done && wait->parts[i].host != node->config.epoch)
                timer_require(node, &wait->timer, node->now_ns + LAST_ANSWER_S * NS_PER_S);
    }
}

void suspend_begin(struct node *node)
{
    struct suspension *suspension = &node->suspension;
    if (node->state != NODE_RUNNING && node->state != NODE_HALTING)
        return;
    suspension->number++;
    suspension->has_asked = false;
    node->alive.may_act = false;
    if (suspension->is_on)
        return;
    suspension->is_on = true;
    suspension->since_ns = node->now_ns;
    suspension->probed = 0;
    suspension->left_ns = node->config.majority_wait_ns;
    node_log(node, LOG_LEVEL_WARN,
             "no majority of the voting hosts can be reached: the tasks here pause until a "
             "majority can be reached");
    tell_tasks(node);
    limit_inquiries(node);
    accept_bare_links(node, true);
    probe_and_wait(node);
}

static void resume_tasks(struct node *node)
{
    struct suspension *suspension = &node->suspension;
    node_log(node, LOG_LEVEL_INFO,
             "a majority of the hosts can be reached again: the tasks here resume after %.1f s",
             seconds_of(node->now_ns - suspension->since_ns));
    suspension->is_on = false;
    timer_stop(node, &suspension->timer);
    tell_tasks(node);
    accept_bare_links(node, false);
    node->alive.is_due = true;
}

/* ---- returning ---- */

/* |command->wait| is the number of the suspension. */
static void finish_return(struct node *node, struct command *command, struct message *answer)
{
    struct suspension *suspension = &node->suspension;
    if (!suspension->is_on || command->wait != suspension->number)
        return;
    if (detect_may_act(node->detect))
        resume_tasks(node);
}

void suspend_run(struct node *node)
{
    struct suspension *suspension = &node->suspension;
    if (!suspension->is_on)
        return;
    if (suspension->must_rejoin || suspension->has_asked || !detect_may_act(node->detect))
        return;
    const struct command_ask ask = {
        .wait = suspension->number, .lane = COMMAND_SHORT, .finish = finish_return};
    const struct message request = {.type = CMD_RETURN,
                                    .cmd_return = {.epoch = node->config.epoch}};
    suspension->has_asked = command_ask(node, &ask, &request) == 0; /* else retry later */
}

void return_work(struct node *node, const struct command_id *id, const struct message *request)
{
    const struct peer *peer = peer_find(node, id->asker);
    if (!peer || !peer->is_marked_for_removal) /* else the host is removed first */
        command_append(node, id, request, NULL);
}

/* The host is a member at this index, which cancels verdicts of earlier terms. */
void return_apply(struct node *node, const struct message *command)
{
    struct peer *peer = peer_find(node, command->cmd_return.epoch);
    if (peer && !peer->is_dead)
        peer->is_marked_for_removal = false;
}

/* ---- giving up ---- */

static bool is_last_host(const struct node *node)
{
    HOSTS_EACH(host, &node->hosts) {
        const uint64_t epoch = host->info.epoch;
        if (epoch != node->config.epoch && is_not_dead(node, epoch))
            return false;
    }
    return true;
}

/* Hosts that do not vote get few death notices, and would keep waiting for dead voters. */
static void tell_dead_voters(struct node *node)
{
    MAP_EACH(const struct peer, peer, &node->peers) {
        const struct message dead = {.type = DM_DEAD, .dm_dead = {.about = peer->epoch}};
        if (!peer->is_dead || !log_is_voter(node->log, peer->epoch))
            continue;
        HOSTS_EACH(host, &node->hosts)
            alive_send_note(node, host->info.epoch, &dead);
    }
}

/* Stops only this daemon, because other hosts may know of newer voters and go on. */
static void give_up(struct node *node)
{
    if (most_voters_are_dead(node))
        node_log(node, LOG_LEVEL_ERROR,
                 "the virtual machine has ended: most of the voting hosts are dead; start a new "
                 "one with `pvm`");
    else
        node_log(node, LOG_LEVEL_ERROR,
                 "no majority of the hosts was reached for %.0f s: giving up, the tasks here end; "
                 "check the network and the other hosts, or raise PVM_MAJORITY_WAIT",
                 seconds_of(node->config.majority_wait_ns));
    node_stop(node, EXIT_STATUS_FAILED);
}

void suspend_host_dead(struct node *node)
{
    if (node->state != NODE_RUNNING || !most_voters_are_dead(node))
        return;
    if (is_last_host(node))
        give_up(node);
    else if (log_is_voter(node->log, node->config.epoch))
        tell_dead_voters(node);
}

/* Any host that knows of newer voters has had dead_after to reply. */
void suspend_timer(struct node *node, struct timer *timer)
{
    if (node->suspension.left_ns && !most_voters_are_dead(node))
        probe_and_wait(node);
    else
        give_up(node);
}

/* ---- removed meanwhile ---- */

void suspend_removed(struct node *node)
{
    node->suspension.must_rejoin = true;
}

void removed_message(struct node *node, uint64_t peer, const struct message *message)
{
    if (message->dm_removed.epoch != node->config.epoch)
        return;
    node->suspension.removed_by = peer;
    suspend_removed(node);
}

void suspend_tell_removed(struct node *node, uint64_t peer)
{
    const struct message message = {.type = DM_REMOVED, .dm_removed = {.epoch = peer}};
    const struct wire_lost *lost = lost_find(&node->lost, peer);
    if (lost && lost->reason == REMOVAL_DELETED)
        halt_send_order(node, peer);
    else
        node_send(node, peer, &message);
}
