/* SPDX-License-Identifier: BSD-3-Clause */
/* Ends the tasks, coordinates with the other hosts, and stops the daemon. */
#include "core/hosts/halt.h"

#include "core/add/add.h"
#include "core/hosts/leave.h"
#include "core/hosts/rejoin.h"
#include "core/tasks/child.h"
#include "core/tasks/owner.h"

/* In DM_HALT. A deleted host gets ORDER_LEAVE, and after its removal ORDER_ONE. Neither spreads. */
enum { ORDER_ONE = 1, ORDER_ALL, ORDER_ANNOUNCED, ORDER_LEAVE };

void node_stop(struct node *node, int32_t status)
{
    if (node_move(node, NODE_STOPPED))
        node_effect(node, EFFECT_STOP)->status = status;
}

static void signal_children(struct node *node, int32_t number)
{
    MAP_EACH(const struct child, child, &node->children)
        node_signal(node, child->pid, number);
}

static void signal_tasks(struct node *node)
{
    TASKS_EACH(task, &node->tasks) {
        if (!task->child || task->child->pid != task->pid)
            node_signal(node, task->pid, SIGNAL_TERM);
    }
    signal_children(node, SIGNAL_TERM);
}

static void set_timer(struct node *node, uint64_t at_ns)
{
    if (timer_set(node, &node->timer, at_ns) < 0)
        node->halting.tasks_are_killed = true;
}

void halt_send_order(struct node *node, uint64_t peer)
{
    const bool is_for_all = node->state == NODE_HALTING && node->halting.kind == HALT_ORDERS;
    struct message halt = {.type = DM_HALT, .dm_halt.order = is_for_all ? ORDER_ALL : ORDER_ONE};
    node_send(node, peer, &halt);
}

void halt_send_leave(struct node *node, uint64_t peer)
{
    node_send(node, peer, &(struct message){.type = DM_HALT, .dm_halt.order = ORDER_LEAVE});
}

/* A removed host counts only while it has a link, because it is asking to rejoin. */
static bool is_awaited(const struct peer *peer)
{
    return peer->role != PEER_LOST || (peer->was_up && !peer->is_down);
}

static void order_all(struct node *node)
{
    MAP_EACH(const struct peer, peer, &node->peers) {
        if (is_awaited(peer))
            halt_send_order(node, peer->epoch);
    }
}

static bool none_is_awaited(const struct node *node)
{
    MAP_EACH(const struct peer, peer, &node->peers) {
        if (is_awaited(peer))
            return false;
    }
    return true;
}

void halt_begin(struct node *node, enum halt_kind kind, int32_t status, const char *why)
{
    struct halting *halting = &node->halting;
    if (node->state == NODE_STOPPED || node->state == NODE_LOST)
        return;
    if (node->state == NODE_HALTING) {
        /* A leaving host has received the order to halt. */
        if (halting->kind == HALT_LEAVES && kind == HALT_ORDERED)
            halting->kind = HALT_ORDERED;
        return;
    }
    node_log(node, LOG_LEVEL_INFO, "halting: %s", why);
    bool was_running = node->state == NODE_RUNNING;
    if (was_running && kind != HALT_LEAVES)
        owner_tell_halt(node);
    node_move(node, NODE_HALTING);
    *halting = (struct halting){.kind = kind, .status = status};
    halting->until_ns = node->now_ns + HALT_HOSTS_NS;
    if (kind != HALT_ORDERS)
        halting->until_ns += HALT_TASKS_NS;
    timer_stop(node, &node->timer);
    timer_init(&node->timer, TIMER_HALT);
    if (was_running)
        set_timer(node, node->now_ns + HALT_TASKS_NS);
    add_cancel(node);
    if (kind == HALT_ORDERS)
        order_all(node);
    signal_tasks(node);
}

bool halt_is_for_all(const struct node *node)
{
    return node->state == NODE_HALTING && node->halting.kind != HALT_LEAVES;
}

/* The master has not ordered the halt in time. */
static void halt_without_master(struct node *node)
{
    if (node->halting.is_asked)
        halt_begin(node, HALT_ORDERS, EXIT_STATUS_OK, "a task asked for it, and no master answers");
}

/* The first expiry kills the remaining children; the second ends all waiting. */
void halt_timer(struct node *node, struct timer *timer)
{
    struct halting *halting = &node->halting;

    if (node->state != NODE_HALTING) {
        halt_without_master(node);
        return;
    }
    if (!halting->tasks_are_killed) {
        halting->tasks_are_killed = true;
        signal_children(node, SIGNAL_KILL);
        set_timer(node, halting->until_ns);
        return;
    }
    halting->until_ns = node->now_ns;
}

/* Waits only for children: the caller of pvm_halt() is itself waiting for this daemon to end. */
static bool tasks_are_done(const struct node *node)
{
    return node->children.count == 0 || node->halting.tasks_are_killed;
}

/* The sweep cannot find a child that is still starting, or that runs on another machine. */
static bool sweep_would_miss(const struct node *node)
{
    MAP_EACH(const struct child, child, &node->children) {
        if (!child->is_running || child->is_far)
            return true;
    }
    return false;
}

/* A deleted host waits out an election, because the next master may give it a vote again. */
void halt_swept(struct node *node, const struct event *event)
{
    struct halting *halting = &node->halting;
    const uint64_t election_ns = halting->is_deleted ? node->config.dead_after_ns : 0;
    halting->sweep = SWEEP_DONE;
    halting->until_ns = MAX_OF(halting->until_ns, node->now_ns + election_ns + HALT_HOSTS_NS);
}

/* Starts the sweep when it is due. */
static bool may_say_goodbye(struct node *node)
{
    struct halting *halting = &node->halting;
    if (halting->sweep == SWEEP_DUE && !node->launches.was_used) {
        halt_swept(node, NULL);
    } else if (halting->sweep == SWEEP_DUE && !sweep_would_miss(node)) {
        halting->sweep = SWEEP_RUNS;
        halting->sweep_end_ns = node->now_ns + HALT_SWEEP_NS;
        node_effect(node, EFFECT_SWEEP);
    }
    return halting->sweep == SWEEP_DONE;
}

static bool others_are_done(struct node *node)
{
    struct message goodbye = {.type = DM_GOODBYE};
    if (node->halting.kind != HALT_ORDERS && !may_say_goodbye(node))
        return false;
    switch (node->halting.kind) {
    case HALT_ORDERS:
        return none_is_awaited(node);
    case HALT_LEAVES:
        return leave_is_done(node);
    case HALT_ORDERED:
        goodbye.dm_goodbye =
            (struct wire_dm_goodbye){.reason = node->halting.status, .text = "stopping"};
        node_send(node, node->halting.told, &goodbye);
        return true;
    }
    return true;
}

/* A busy host sweeps slowly, and without its goodbye the others would wait for longer still. */
static uint64_t deadline_ns(const struct halting *halting)
{
    return halting->sweep == SWEEP_RUNS ? halting->sweep_end_ns : halting->until_ns;
}

void halt_check(struct node *node)
{
    struct halting *halting = &node->halting;
    if (halting->job_signal && node->children.count == 0 && node->tasks.count == 0)
        halt_begin(node, HALT_LEAVES, halting->job_signal, "received a signal");
    if (node->state != NODE_HALTING || !tasks_are_done(node))
        return;
    if (others_are_done(node) || node->now_ns >= deadline_ns(halting)) {
        node_stop(node, halting->status);
        return;
    }
    /* The deadline is for the sweep and the hosts now. */
    halting->tasks_are_killed = true;
    set_timer(node, deadline_ns(halting));
}

static void await_order(struct node *node)
{
    if (node->state != NODE_RUNNING || node->halting.is_asked)
        return;
    node->halting.is_asked = true;
    timer_init(&node->timer, TIMER_HALT);
    if (timer_set(node, &node->timer, node->now_ns + HALT_ASK_NS) < 0)
        halt_without_master(node);
}

/* A host that |orderer| reaches only through a relay may miss the order, because the relays stop
 * too. Every host has links to voters, so these tell it to expect one. */
static void announce_order(struct node *node, uint64_t orderer)
{
    struct message halt = {.type = DM_HALT, .dm_halt = {.order = ORDER_ANNOUNCED}};
    if (node->state != NODE_RUNNING || !log_is_voter(node->log, node->config.epoch))
        return;
    MAP_EACH(const struct peer, peer, &node->peers) {
        if (peer->epoch != orderer && peer->was_up && !peer->is_down && !peer->is_silent &&
            host_by_epoch(&node->hosts, peer->epoch))
            node_send(node, peer->epoch, &halt);
    }
}

/* There is no answer. A task that survives the signal sees its connection close (API-16). */
void halt_request(struct node *node, struct conn *conn, const struct message *message)
{
    struct message halt = {.type = DM_HALT};
    uint64_t master = node_master(node);
    if (node->state == NODE_HALTING || node->halting.is_asked)
        return;
    if (!master || master == node->config.epoch) {
        halt_begin(node, HALT_ORDERS, EXIT_STATUS_OK, "a task asked for it");
        return;
    }
    await_order(node);
    node_send(node, master, &halt);
}

static void take_order(struct node *node, uint64_t peer, uint8_t order)
{
    struct halting *halting = &node->halting;
    if (order == ORDER_LEAVE && node->detect) { /* else it is still joining */
        halt_begin(node, HALT_LEAVES, EXIT_STATUS_OK, "this host is being deleted");
    } else {
        /* If two daemons order each other to halt, only the one with the greater epoch waits. */
        if (node->state == NODE_HALTING && peer > rejoin_known_as(node))
            halting->kind = HALT_ORDERED;
        halt_begin(node, HALT_ORDERED, EXIT_STATUS_OK, "another host ordered it");
        if (halting->kind == HALT_ORDERED)
            halting->told = peer;
    }
    halting->is_deleted = order != ORDER_ALL;
}

void halt_message(struct node *node, uint64_t peer, const struct message *message)
{
    const uint8_t order = message->dm_halt.order;
    if (order == ORDER_ALL)
        announce_order(node, peer);
    if (order == ORDER_ANNOUNCED)
        await_order(node);
    else if (order)
        take_order(node, peer, order);
    else
        halt_begin(node, HALT_ORDERS, EXIT_STATUS_OK, "a host asked for it");
}

void halt_signal(struct node *node, const struct event *event)
{
    if (node->state == NODE_RUNNING)
        halt_begin(node, HALT_LEAVES, event->signal, "received a signal");
    else
        node_stop(node, event->signal);
}

void halt_job_ending(struct node *node, const struct event *event)
{
    if (node->state == NODE_HALTING || node->halting.job_signal)
        return;
    if (node->state != NODE_RUNNING) {
        if (event->signal)
            node_stop(node, event->signal);
        return;
    }
    node->halting.is_job_ending = true;
    node->halting.job_signal = event->signal;
    if (event->is_missed)
        signal_tasks(node);
}

void halt_job_ended(struct node *node, const struct event *event)
{
    halt_begin(node, HALT_ORDERS, EXIT_STATUS_OK, "its Slurm job has ended");
}
