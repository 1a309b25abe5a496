/* SPDX-License-Identifier: BSD-3-Clause */
/* Compute nodes: asked for, dealt out, given back. See the header. */
#include "core/tasks/mpp.h"

#include "base/mem.h"
#include "base/report.h"
#include "core/tasks/child.h"
#include "core/tasks/life.h"
#include "core/tasks/place.h"
#include "core/tasks/spawn.h"
#include "core/wait.h"

#include <string.h>

/* ---- names ---- */

/* The next word of |*at|, copied; NULL at the end, or without memory (then |*at| is not). */
static char *take_word(const char **at)
{
    *at += strspn(*at, " ");
    const size_t length = strcspn(*at, " ");
    char *word = length ? mem_strndup(*at, length) : NULL;
    if (word || !length)
        *at += length;
    return word;
}

static void set_name(char **name, char *word)
{
    mem_free(*name);
    *name = word;
}

/* A node without a name of its own is called by its number. */
static char *name_of(const struct mpp *mpp, uint32_t number, const char **names)
{
    char digits[16];
    char *word = take_word(names);
    str_format(digits, sizeof(digits), "n%u", number);
    return word ? word : mem_strdup(mpp->nodes[number].listed ? mpp->nodes[number].listed : digits);
}

/* ---- asking the shell ---- */

static void ask(struct node *node, const struct pool_want *want)
{
    struct mpp *mpp = &node->mpp;
    struct strbuf names;
    mpp->want = *want;
    mpp->ticket = node_ticket(node);
    strbuf_init(&names);
    for (uint32_t i = 0; want->first != POOL_ANY && i < want->count; i++) {
        const char *name = mpp->nodes[want->first + i].listed;
        if (name)
            strbuf_addf(&names, "%s%s", i ? " " : "", name);
    }
    struct effect *effect = node_effect(node, EFFECT_POOL_ALLOCATE);
    effect->ticket = mpp->ticket;
    effect->count = want->count;
    effect->flag = mpp->pool.config.policy->returns == POOL_RETURNS_IDLE;
    effect->text = node_text(node, strbuf_text(&names));
    if (names.failed)
        node_fatal(node, "no memory for names of compute nodes");
    strbuf_fini(&names);
}

static void give_back(struct node *node, uint64_t allocation)
{
    pool_freed(&node->mpp.pool, allocation);
    node_effect(node, EFFECT_POOL_FREE)->ticket = allocation;
}

/* What is dead goes back whatever the policy keeps: there may be others for it. */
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
    LIST_EACH(pos, following, &node->waits.all) {
        struct wait *wait = LIST_ENTRY(pos, struct wait, link);
        if (wait->wants_nodes)
            return wait;
    }
    return NULL;
}

/* Tids of one spawn ascend, as on any host: so all are of the same round. */
static void level_rounds(struct mpp *mpp, const struct pool_place *places, uint32_t count)
{
    uint32_t round = 0;
    for (uint32_t i = 0; i < count; i++)
        round = MAX_OF(round, mpp->nodes[places[i].node].rounds[places[i].place]);
    for (uint32_t i = 0; i < count; i++)
        mpp->nodes[places[i].node].rounds[places[i].place] = round;
}

/* The oldest first; who comes after it waits for it, so that a large spawn is not starved. */
static void go_on(struct node *node)
{
    struct mpp *mpp = &node->mpp;
    struct wait *wait;
    while (mpp->state != MPP_OPENING && !mpp->ticket && (wait = first_waiting(node))) {
        const uint32_t count = (uint32_t)wait->tid_count;
        struct pool_place *places = arena_calloc(&node->scratch, count, sizeof(*places));
        struct pool_want want;
        uint32_t placed = 0;
        if (places && mpp->state == MPP_READY &&
            pool_place(&mpp->pool, count, !mpp->was_refused, places, &placed, &want) == POOL_ASKS) {
            ask(node, &want);
            return;
        }
        if (placed < count)
            node_log(node, LOG_LEVEL_INFO, "%u of %u tasks found a compute node", placed, count);
        level_rounds(mpp, places, placed);
        mpp->was_refused = false;
        wait->wants_nodes = false;
        start_on_nodes(node, wait, places, placed);
    }
}

bool mpp_is_meant(const struct node *node, uint32_t flags)
{
    return node->mpp.state != MPP_NONE && !(flags & SPAWN_FRONT);
}

void mpp_start(struct node *node, struct wait *wait)
{
    wait->wants_nodes = true;
    go_on(node);
}

/* ---- places ---- */

uint32_t mpp_tid(struct node *node, struct pool_place place)
{
    struct mpp *mpp = &node->mpp;
    uint32_t *round = &mpp->nodes[place.node].rounds[place.place];
    for (uint32_t left = pool_rounds(&mpp->pool); left > 0; left--) {
        const uint32_t tid = tid_of_host(node->config.number) | TID_NODE |
                             pool_address(&mpp->pool, place, (*round)++);
        if (!task_find(&node->tasks, tid) && !life_is_taken(node, tid))
            return tid;
    }
    return 0;
}

/* Nodes may be without tasks now. */
static void settle(struct node *node)
{
    struct mpp *mpp = &node->mpp;
    give_back_idle(node, POOL_RETURNS_AT_ONCE);
    if (mpp->pool.config.policy->returns == POOL_RETURNS_IDLE)
        timer_set(node, &mpp->idle, node->now_ns + MPP_IDLE_NS);
}

void mpp_leave(struct node *node, struct pool_place place)
{
    pool_leave(&node->mpp.pool, place);
    if (node->effects)
        settle(node);
}

void mpp_timer(struct node *node, struct timer *timer)
{
    (void)timer;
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

/* ---- what the shell says ---- */

static void break_down(struct node *node, const char *why)
{
    node->mpp.state = MPP_BROKEN;
    node_log(node, LOG_LEVEL_ERROR, "no compute nodes, %s; tasks can only run on this machine",
             why);
    go_on(node);
}

void mpp_opened(struct node *node, const struct event *event)
{
    struct mpp *mpp = &node->mpp;
    const struct mpp_config *config = &node->config.mpp;
    const struct pool_config pool = {.policy = config->policy,
                                     .cubes_max = config->cubes_max,
                                     .partition_min = config->partition_min};
    const char *names = event->text ? event->text : "";
    char error[POOL_ERROR_BYTES];
    if (mpp->state != MPP_OPENING)
        return;
    if (event->status < 0) {
        break_down(node, names);
        return;
    }
    const uint32_t count = (uint32_t)MIN_OF(event->count, (uint64_t)UINT32_MAX);
    if (pool_init(&mpp->pool, &pool, count, error) < 0) {
        break_down(node, error);
        return;
    }
    mpp->nodes = mem_calloc(count, sizeof(*mpp->nodes));
    if (!mpp->nodes) {
        break_down(node, "no memory");
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        mpp->nodes[i].listed = take_word(&names);
    mpp->state = MPP_READY;
    node_log(node, LOG_LEVEL_INFO, "%u compute nodes, policy \"%s\"", count, config->policy->name);
    if (config->policy->takes_at_start)
        ask(node, &(struct pool_want){.first = POOL_ANY, .count = count});
    else
        go_on(node);
}

static void refused(struct node *node, const char *why)
{
    node_log(node, LOG_LEVEL_INFO, "%u compute nodes: not to be had, %s", node->mpp.want.count,
             why);
    node->mpp.was_refused = true;
}

static void take(struct node *node, uint64_t allocation, uint32_t count, const char *names)
{
    struct mpp *mpp = &node->mpp;
    uint32_t *numbers = arena_calloc(&node->scratch, count, sizeof(*numbers));
    const uint32_t used =
        numbers ? pool_granted(&mpp->pool, &mpp->want, allocation, count, numbers) : 0;
    for (uint32_t i = 0; i < used; i++) {
        char *name = name_of(mpp, numbers[i], &names);
        if (!name)
            node_fatal(node, "no memory for names of compute nodes");
        set_name(&mpp->nodes[numbers[i]].name, name);
    }
}

void mpp_allocated(struct node *node, const struct event *event)
{
    struct mpp *mpp = &node->mpp;
    const char *text = event->text ? event->text : "";
    if (!mpp->ticket || event->ticket != mpp->ticket)
        return;
    const uint64_t allocation = mpp->ticket;
    const uint32_t count = (uint32_t)MIN_OF(event->count, (uint64_t)mpp->want.count);
    mpp->ticket = 0;
    if (event->status < 0) {
        refused(node, text);
    } else if (count == 0 || (mpp->want.first != POOL_ANY && count < mpp->want.count)) {
        refused(node, "fewer came");
        node_effect(node, EFFECT_POOL_FREE)->ticket = allocation;
    } else {
        take(node, allocation, count, text);
    }
    go_on(node);
    settle(node); /* who wanted them may be gone */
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
    }
    if (mpp->state == MPP_READY)
        settle(node);
}

/* ---- life ---- */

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

/* "t60003 t64003": whose processes are there, also when they left PVM. */
static void report_tasks(const struct node *node, uint32_t number, struct strbuf *report)
{
    struct strbuf tids;
    strbuf_init(&tids);
    for (size_t i = 0; i < node->children.count; i++) {
        const struct child *child = node->children.entries[i].value;
        if (child->is_on_node && child->place.node == number)
            strbuf_addf(&tids, "%st%x", tids.length ? " " : "", child->tid);
    }
    report_text(report, "tasks", strbuf_text(&tids));
    report->failed |= tids.failed;
    strbuf_fini(&tids);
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
        report_text(report, "state",
                    mpp->pool.nodes[i].state == POOL_NODE_LOST ? "lost"
                    : mpp->pool.nodes[i].taken                 ? "busy"
                                                               : "free");
        report_tasks(node, i, report);
        report_end(report);
    }
}
