/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests compute nodes for spawns, gives their tasks places and tids, and returns the nodes. */
#include "core/tasks/mpp.h"

#include "base/mem.h"
#include "base/report.h"
#include "core/state/reason.h"
#include "core/tasks/child.h"
#include "core/tasks/life.h"
#include "core/tables/place.h"
#include "core/tasks/start.h"
#include "core/state/wait.h"

#include <string.h>

#define RETRY_NS (60 * NS_PER_S)

/* ---- names ---- */

/* Returns a copy of the next word of |*at|, or NULL at the end or if out of memory. */
static char *take_word(const char **at)
{
    *at += strspn(*at, " \n");
    const size_t length = strcspn(*at, " \n");
    char *word = length ? mem_strndup(*at, length) : NULL;
    if (word || !length)
        *at += length;
    return word;
}

/* A node without a name of its own is called by its number. */
static char *name_of(const struct mpp *mpp, uint32_t number, const char **names)
{
    char digits[16];
    char *word = take_word(names);
    str_format(digits, sizeof(digits), "n%u", number);
    if (word)
        return word;
    return mem_strdup(mpp->nodes[number].listed ? mpp->nodes[number].listed : digits);
}

/* ---- asking the shell ---- */

/* Asks the shell for the nodes of mpp->want. */
static void request_nodes(struct node *node, bool by_name)
{
    struct mpp *mpp = &node->mpp;
    const struct pool_want *want = &mpp->want;
    struct strbuf names = {0};
    mpp->ticket = node_ticket(node);
    for (uint32_t i = 0; by_name && i < want->count; i++) {
        const char *name = mpp->nodes[want->first + i].listed;
        if (name)
            strbuf_addf(&names, "%s%s", i ? " " : "", name);
    }
    struct effect *effect = node_effect(node, EFFECT_POOL_ALLOCATE);
    effect->ticket = mpp->ticket;
    effect->count = want->count;
    effect->flag = mpp->pool.config.policy->returns == POOL_RETURNS_IDLE;
    effect->text = node_text(node, strbuf_text(&names));
    effect->may_queue = mpp->may_queue;
    mpp->is_named = names.length > 0;
    if (names.failed)
        node_fatal(node, "no memory for names of compute nodes");
    strbuf_fini(&names);
}

static void give_back(struct node *node, uint64_t allocation)
{
    pool_freed(&node->mpp.pool, allocation);
    node_effect(node, EFFECT_POOL_FREE)->ticket = allocation;
}

/* An allocation without a living node is returned under every policy. */
static bool is_dead(const struct pool *pool, uint64_t allocation)
{
    for (uint32_t i = 0; i < pool->count; i++) {
        if (pool->nodes[i].allocation == allocation && pool->nodes[i].state == POOL_NODE_HELD)
            return false;
    }
    return true;
}

static void give_back_idle(struct node *node, enum pool_return returns)
{
    const struct pool *pool = &node->mpp.pool;
    for (uint64_t at = 0; (at = pool_idle(pool, at));) {
        if (pool->config.policy->returns == returns || is_dead(pool, at))
            give_back(node, at);
    }
}

/* ---- spawns that wait ---- */

static struct wait *first_waiting(const struct node *node)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        if (wait->wants_nodes)
            return wait;
    }
    return NULL;
}

static uint32_t *round_of(const struct mpp *mpp, struct pool_place place)
{
    return &mpp->nodes[place.node].rounds[place.place % POOL_TID_PLACES];
}

/* Tids of one spawn ascend, as on any host. So its places start from the same round, and are
 * written to |sorted| in the order of their three bits in the tid. */
static void order_tids(struct mpp *mpp, const struct pool_place *places, uint32_t count,
                       struct pool_place *sorted)
{
    uint32_t round = 0;
    for (uint32_t i = 0; i < count; i++)
        round = MAX_OF(round, *round_of(mpp, places[i]));
    for (uint32_t bits = 0; bits < POOL_TID_PLACES; bits++) {
        for (uint32_t i = 0; i < count; i++) {
            if (places[i].place % POOL_TID_PLACES != bits)
                continue;
            *round_of(mpp, places[i]) = round;
            *sorted++ = places[i];
        }
    }
}

struct refusal {
    int32_t status;
    const char *text;
};

static void explain_shortage(struct node *node, const struct wait *wait, uint32_t placed,
                             const struct refusal *refusal)
{
    const struct pool *pool = &node->mpp.pool;
    node_log(node, LOG_LEVEL_INFO, "%u of %zu tasks found a compute node", placed, wait->tid_count);
    if (refusal)
        reason_tell_wait(node, wait->number, "host \"%s\": %s%s", node->config.name,
                         refusal->status == STATUS_NO_FILE ? "" : "no compute nodes: ",
                         refusal->text);
    else
        reason_tell_wait(node, wait->number,
                         "host \"%s\": no room for %zu more tasks beside %u on %u compute nodes: "
                         "%s; `pvm nodes` shows them", node->config.name, wait->tid_count - placed,
                         pool_tasks(pool), pool->count, node->config.mpp.policy->rule);
}

/* Starts the tasks of |wait| or, unless there was a |refusal|, requests nodes for them. */
static void serve_spawn(struct node *node, struct wait *wait, const struct refusal *refusal)
{
    struct mpp *mpp = &node->mpp;
    const uint32_t count = (uint32_t)wait->tid_count;
    struct pool_place *places = arena_calloc(&node->scratch, count, sizeof(*places));
    struct pool_place *sorted = arena_calloc(&node->scratch, count, sizeof(*sorted));
    uint32_t placed = 0;
    if (places && sorted && mpp->state == MPP_READY) {
        const bool has_room = pool_has_room(&mpp->pool, count, places);
        const bool may_ask = !refusal && (!has_room || node->now_ns >= mpp->retry_at_ns);
        if (pool_place(&mpp->pool, count, may_ask, places, &placed, &mpp->want) == POOL_ASKS) {
            mpp->may_queue = !has_room && pool_tasks(&mpp->pool) == 0;
            request_nodes(node, mpp->want.first != POOL_ANY);
            return;
        }
    }
    if (placed < count)
        explain_shortage(node, wait, placed, refusal);
    order_tids(mpp, places, placed, sorted);
    timer_stop(node, &wait->timer); /* a cancellation comes too late */
    wait->wants_nodes = false;
    start_on_nodes(node, wait, sorted, placed, refusal ? refusal->status : STATUS_OUT_OF_RES);
}

/* Later spawns wait behind the oldest, so that small ones cannot starve a large one. */
static void serve_waiting(struct node *node)
{
    struct wait *wait;
    while (node->mpp.state == MPP_READY && !node->mpp.ticket && (wait = first_waiting(node)))
        serve_spawn(node, wait, NULL);
}

bool mpp_is_meant(const struct node *node, uint32_t flags)
{
    return node->mpp.state != MPP_NONE && !(flags & SPAWN_FRONT);
}

void mpp_start(struct node *node, struct wait *wait)
{
    wait->wants_nodes = true;
    timer_init(&wait->timer, TIMER_CANCELLED); /* a WAIT_START has no other use for it */
    if (node->mpp.state == MPP_BROKEN)
        mpp_begin(node);
    serve_waiting(node);
}

/* ---- places ---- */

uint32_t mpp_tid(struct node *node, struct pool_place place)
{
    struct mpp *mpp = &node->mpp;
    uint32_t *round = round_of(mpp, place);
    for (uint32_t left = pool_rounds(&mpp->pool); left > 0; left--) {
        const uint32_t tid = tid_of_host(node->config.number) | TID_NODE |
                             pool_address(&mpp->pool, place, (*round)++);
        if (!life_tid_in_use(node, tid))
            return tid;
    }
    retire_hurry(node);
    return 0;
}

/* Returns the nodes that have no tasks, now or after MPP_IDLE_NS, as the policy says. */
static void release_idle_nodes(struct node *node)
{
    struct mpp *mpp = &node->mpp;
    give_back_idle(node, POOL_RETURNS_AT_ONCE);
    pool_forget_lost(&mpp->pool);
    if (mpp->pool.config.policy->returns == POOL_RETURNS_IDLE)
        timer_set(node, &mpp->idle, node->now_ns + MPP_IDLE_NS);
}

void mpp_leave(struct node *node, struct pool_place place)
{
    pool_leave(&node->mpp.pool, place);
    if (node->effects)
        release_idle_nodes(node);
}

/* A waiting spawn counts on the idle nodes. The timer is set again when its wait ends. */
void mpp_timer(struct node *node, struct timer *timer)
{
    if (!first_waiting(node))
        give_back_idle(node, POOL_RETURNS_IDLE);
}

const struct child *mpp_child(const struct node *node, uint32_t pid)
{
    if (node->mpp.state != MPP_READY || !pid)
        return NULL;
    for (size_t i = 0; i < node->children.count; i++) {
        const struct child *child = node->children.entries[i].value;
        if (child->pid == pid)
            return child->is_on_node ? child : NULL;
    }
    return NULL;
}

uint64_t mpp_allocation(const struct node *node, struct pool_place place)
{
    return node->mpp.pool.nodes[place.node].allocation;
}

const char *mpp_node_name(const struct node *node, struct pool_place place)
{
    return node->mpp.nodes[place.node].name;
}

/* ---- events ---- */

static void fail_pool(struct node *node, const char *why)
{
    node->mpp.state = MPP_BROKEN;
    node_log(node, LOG_LEVEL_ERROR, "no compute nodes, %s; tasks can only run on this computer",
             why);
    for (struct wait *wait; (wait = first_waiting(node));)
        serve_spawn(node, wait, &(struct refusal){STATUS_OUT_OF_RES, why});
}

void mpp_opened(struct node *node, const struct event *event)
{
    struct mpp *mpp = &node->mpp;
    const struct mpp_config *config = &node->config.mpp;
    const struct pool_config pool = {.policy = config->policy,
                                     .cubes_max = config->cubes_max,
                                     .partition_min = config->partition_min,
                                     .cpus = config->cpus,
                                     .node_tasks = config->node_tasks};
    const char *names = event->text ? event->text : "";
    char error[POOL_ERROR_BYTES];
    if (mpp->state != MPP_OPENING)
        return;
    if (event->status < 0) {
        fail_pool(node, names);
        return;
    }
    const uint32_t count = (uint32_t)MIN_OF(event->count, (uint64_t)UINT32_MAX);
    if (pool_init(&mpp->pool, &pool, count, error) < 0) {
        fail_pool(node, error);
        return;
    }
    mpp->nodes = mem_calloc(count, sizeof(*mpp->nodes));
    if (!mpp->nodes) {
        pool_fini(&mpp->pool);
        fail_pool(node, "no memory");
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        mpp->nodes[i].listed = take_word(&names);
    mpp->state = MPP_READY;
    node_log(node, LOG_LEVEL_INFO, "%u compute nodes, policy \"%s\"", count, config->policy->name);
    mpp->want = (struct pool_want){.first = POOL_ANY, .count = count};
    mpp->may_queue = true;
    if (config->policy->takes_at_start)
        request_nodes(node, false);
    else
        serve_waiting(node);
}

void mpp_queued(struct node *node, const struct event *event)
{
    if (!node->mpp.ticket || event->ticket != node->mpp.ticket || !event->text)
        return;
    node_log(node, LOG_LEVEL_INFO, "%s", event->text);
    LIST_EACH_ENTRY(const struct wait, wait, &node->waits.all, link) {
        if (wait->wants_nodes && node->mpp.may_queue)
            reason_tell_wait(node, wait->number, WIRE_REASON_WAITING "%s", event->text);
    }
}

/* A refused request that named its nodes is repeated for any nodes, because other jobs may hold
 * those of the cube. After any other refusal the spawn makes do with the nodes already held. */
static void handle_refusal(struct node *node, struct refusal refusal)
{
    struct mpp *mpp = &node->mpp;
    struct wait *wait = first_waiting(node);
    node_log(node, LOG_LEVEL_INFO, "did not get %u compute nodes: %s", mpp->want.count,
             refusal.text);
    if (refusal.status != STATUS_NO_FILE)
        mpp->retry_at_ns = node->now_ns + RETRY_NS;
    if (wait && mpp->is_named)
        request_nodes(node, false);
    else if (wait)
        serve_spawn(node, wait, &refusal);
}

static void take_granted(struct node *node, const struct event *event, uint32_t count)
{
    struct mpp *mpp = &node->mpp;
    const char *names = event->text ? event->text : "";
    uint32_t *numbers = arena_calloc(&node->scratch, count, sizeof(*numbers));
    const uint32_t used =
        numbers ? pool_granted(&mpp->pool, &mpp->want, event->ticket, count, numbers) : 0;
    for (uint32_t i = 0; i < used; i++) {
        char *name = name_of(mpp, numbers[i], &names);
        if (!name)
            node_fatal(node, "no memory for names of compute nodes");
        mem_free(mpp->nodes[numbers[i]].name);
        mpp->nodes[numbers[i]].name = name;
        if (event->capacities)
            pool_set_capacity(&mpp->pool, numbers[i], event->capacities[i]);
    }
    mpp->retry_at_ns = count < mpp->want.count ? node->now_ns + RETRY_NS : 0;
}

void mpp_allocated(struct node *node, const struct event *event)
{
    struct mpp *mpp = &node->mpp;
    const char *text = event->text ? event->text : "";
    if (!mpp->ticket || event->ticket != mpp->ticket)
        return;
    const uint32_t count = (uint32_t)MIN_OF(event->count, (uint64_t)mpp->want.count);
    mpp->ticket = 0;
    if (event->status < 0) {
        handle_refusal(node, (struct refusal){event->status, text});
    } else if (count == 0 || (mpp->want.first != POOL_ANY && count < mpp->want.count)) {
        node_effect(node, EFFECT_POOL_FREE)->ticket = event->ticket;
        handle_refusal(node,
                       (struct refusal){STATUS_OUT_OF_RES, "too few were granted or got ready"});
    } else {
        take_granted(node, event, count);
    }
    serve_waiting(node);
    release_idle_nodes(node);
}

void mpp_lost(struct node *node, const struct event *event)
{
    struct mpp *mpp = &node->mpp;
    const char *name = event->text ? event->text : "";
    for (uint32_t i = 0; i < mpp->pool.count; i++) {
        if (mpp->pool.nodes[i].allocation != event->ticket || !event->ticket ||
            (*name && !str_equal(name, mpp->nodes[i].name)))
            continue;
        node_log(node, LOG_LEVEL_WARN, "compute node %s: lost", mpp->nodes[i].name);
        pool_lost(&mpp->pool, i);
        mpp->retry_at_ns = 0;
    }
    if (mpp->state == MPP_READY)
        release_idle_nodes(node);
}

/* ---- cancelled spawns ---- */

/* Only marks the parts, because callers are walking the list of waits. mpp_cancelled_timer() ends
 * the parts that wait for nodes. */
void mpp_cancel(struct node *node, uint64_t peer, uint32_t number)
{
    LIST_EACH_ENTRY(struct wait, wait, &node->waits.all, link) {
        if (wait->asker.peer != peer || (number && wait->asker.wait != number))
            continue;
        wait->program.is_cancelled = true;
        if (wait->wants_nodes)
            timer_set(node, &wait->timer, node->now_ns);
    }
}

void mpp_cancelled_timer(struct node *node, struct timer *timer)
{
    struct mpp *mpp = &node->mpp;
    struct wait *wait = CONTAINER_OF(timer, struct wait, timer);
    const bool withdraws = mpp->ticket && wait == first_waiting(node);
    reason_tell_wait(node, wait->number, "host \"%s\": the wait for compute nodes was cancelled",
                     node->config.name);
    wait->wants_nodes = false;
    start_on_nodes(node, wait, NULL, 0, STATUS_OUT_OF_RES);
    if (!withdraws)
        return;
    struct effect *effect = node_effect(node, EFFECT_POOL_FREE);
    effect->ticket = mpp->ticket;
    effect->flag = true;
    mpp->ticket = 0;
    serve_waiting(node);
    release_idle_nodes(node);
}

void mpp_cancel_message(struct node *node, uint64_t peer, const struct message *message)
{
    mpp_cancel(node, peer, message->dm_spawn_cancel.wait);
}

static void abandon_spawn(struct node *node, const struct wait *wait)
{
    const struct message cancel = {.type = DM_SPAWN_CANCEL, .dm_spawn_cancel = {wait->number}};
    for (size_t i = 0; i < wait->part_count; i++) {
        const struct host *host = host_by_epoch(&node->hosts, wait->parts[i].host);
        if (wait->parts[i].is_done || !host)
            continue;
        if (host->info.epoch == node->config.epoch)
            mpp_cancel(node, host->info.epoch, wait->number);
        else if (strstr(host->info.arch, "MPP"))
            node_send(node, host->info.epoch, &cancel);
    }
}

void mpp_abandon(struct node *node, const struct conn *conn)
{
    LIST_EACH_ENTRY(const struct wait, wait, &node->waits.all, link) {
        if (wait->asker.conn == conn && wait->kind == WAIT_SPAWN)
            abandon_spawn(node, wait);
    }
}

/* ---- start, end and reports ---- */

void mpp_begin(struct node *node)
{
    if (!node->config.mpp.policy)
        return;
    node->mpp.state = MPP_OPENING;
    node_effect(node, EFFECT_POOL_OPEN);
}

void mpp_fini(struct node *node)
{
    struct mpp *mpp = &node->mpp;
    timer_stop(node, &mpp->idle);
    for (uint32_t i = 0; mpp->nodes && i < mpp->pool.count; i++) {
        mem_free(mpp->nodes[i].listed);
        mem_free(mpp->nodes[i].name);
    }
    mem_free(mpp->nodes);
    pool_fini(&mpp->pool);
    mpp->nodes = NULL;
}

void mpp_report(const struct node *node, struct strbuf *report)
{
    const struct mpp *mpp = &node->mpp;
    if (mpp->state == MPP_NONE)
        return;
    report_text(report, "policy", node->config.mpp.policy->name);
    report_number(report, "nodes", mpp->pool.count);
    report_number(report, "nodes_held", mpp->pool.nodes ? pool_held(&mpp->pool) : 0);
}

/* Lists the processes on the node, as in "t60003 t64003", also those that have left PVM. */
static void report_tasks(const struct node *node, uint32_t number, struct strbuf *report)
{
    struct strbuf tids = {0};
    for (size_t i = 0; i < node->children.count; i++) {
        const struct child *child = node->children.entries[i].value;
        if (child->is_on_node && child->place.node == number)
            strbuf_addf(&tids, "%st%x", tids.length ? " " : "", child->tid);
    }
    report_and_free(report, "tasks", &tids);
}

static const char *state_name(const struct pool_node *held)
{
    if (held->state == POOL_NODE_LOST)
        return "lost";
    return held->tasks ? "busy" : "free";
}

void mpp_report_nodes(const struct node *node, struct strbuf *report)
{
    const struct mpp *mpp = &node->mpp;
    for (uint32_t i = 0; i < mpp->pool.count; i++) {
        if (mpp->pool.nodes[i].state == POOL_NODE_AWAY)
            continue;
        report_text(report, "host", node->config.name);
        report_number(report, "node", i);
        report_text(report, "name", mpp->nodes[i].name);
        report_text(report, "state", state_name(&mpp->pool.nodes[i]));
        report_number(report, "slots", mpp->pool.nodes[i].slots);
        report_tasks(node, i, report);
        report_end(report);
    }
}
