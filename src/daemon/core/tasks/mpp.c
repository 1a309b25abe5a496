/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests compute nodes for spawns, gives their tasks places and tids, and returns the nodes. */
#include "core/tasks/mpp.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/report.h"
#include "core/state/reason.h"
#include "core/tasks/child.h"
#include "core/tasks/life.h"
#include "core/tables/place.h"
#include "core/tasks/start.h"
#include "core/state/wait.h"
#include "pool/coverage.h"
#include "pool/slurm.h"
#include "pool/slurm_end.h"
#include "pool/slurm_retry.h"
#include "wire/arch.h"
#include "wire/demand.h"

#include <inttypes.h>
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
static void name_node(struct node *node, uint32_t number, const char **names)
{
    char digits[16];
    struct mpp_node *named = &node->mpp.nodes[number];
    str_format(digits, sizeof(digits), "n%u", number);
    mem_free(named->name);
    named->name = take_word(names);
    if (!named->name)
        named->name = mem_strdup(named->listed ? named->listed : digits);
    if (!named->name)
        node_fatal(node, "no memory for names of compute nodes");
}

/* Lists the processes on the node, as in "t60003 t64003", also those that have left PVM. */
static void report_tasks(const struct node *node, uint32_t number, const char *key,
                         struct strbuf *report)
{
    struct strbuf tids = {0};
    MAP_EACH(const struct child, child, &node->children) {
        if (child->is_on_node && child->place.node == number)
            strbuf_addf(&tids, "%st%x", tids.length ? " " : "", child->tid);
    }
    report_and_free(report, key, &tids);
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
    effect->tasks = want->cpus;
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
    POOL_NODES_EACH(each, pool) {
        if (each->allocation == allocation && each->state == POOL_NODE_HELD)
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

/* ---- demands ---- */

/* Under the policy `parts`, a run states its demand (wire/demand.h) about twice a second. Each
 * allocation for it lies on one node, so that it can be returned alone, and all of them wait in the
 * queue side by side. Requests are made until they cover the jobs (pool/coverage.h), or the pool
 * has no node left. A demand that is not stated again has no jobs.
 *
 * The shell repeats a failed submission. Any other failure is final if Slurm has never queued or
 * granted a request of the demand. Else the request is repeated each minute, ten times. */

enum { LAPSE_S = 60, RETRY_S = 60, RETRIES = 10, EXTRA_RETRY_S = 300 };

struct demand {
    uint32_t key;
    struct demand_size size;
    uint32_t life_s;
    uint32_t ends; /* of its allocations, with a known cause */
    struct slurm_end last_end;
    int tries_left; /* below 0 = |refusal| is final */
    uint64_t lapses_at_ns, retry_at_ns, extra_at_ns;
    uint32_t failed_extras;
    enum slurm_retry retry; /* of |queue| */
    char queue[512], extra_queue[256], refusal[1024], memory_note[160], shortage[512];
};

/* The nodes of a demand, also those that it waits for. */
#define NODES_EACH(each, node, owner)                                                              \
    POOL_NODES_EACH(each, &(node)->mpp.pool)                                                       \
        if (each->demand == (owner)->key && each->state != POOL_NODE_LOST)

/* Until Slurm has the request, it stands for all |jobs|. So each request sees what the one before
 * has left free. */
static void request_node(struct node *node, const struct demand *demand, struct pool_node *away,
                         uint32_t jobs)
{
    struct effect *effect = node_effect(node, EFFECT_POOL_ALLOCATE);
    *away = (struct pool_node){POOL_NODE_ASKED, node_ticket(node), demand->key, .jobs = jobs};
    effect->ticket = away->allocation;
    effect->count = 1;
    effect->may_queue = true;
    effect->text = "";
    effect->demand = demand->size;
    effect->demand.jobs = jobs;
    effect->demand.is_extra = away == node->mpp.pool.extra;
}

static void drain_node(struct pool_node *held)
{
    held->is_draining = true;
    held->places = 0;
}

/* The shell submits the request for the extra node only when it finds idle processors. */
static void review_extra(struct node *node, struct demand *demand, const struct coverage *coverage)
{
    struct pool_node *extra = node->mpp.pool.extra;
    if (coverage->extra && extra->state == POOL_NODE_HELD && coverage->held && !coverage->asked)
        drain_node(extra);
    if (!extra || extra->state != POOL_NODE_AWAY || !coverage->is_queued ||
        !demand->size.can_drain || demand->size.jobs <= coverage->held + 1 ||
        node->now_ns < demand->extra_at_ns)
        return;
    *demand->extra_queue = '\0';
    request_node(node, demand, extra, demand->size.jobs - coverage->held);
}

/* Another extra allocation would block the requests again, so the demand gets none. */
void mpp_limited(struct node *node, const struct event *event)
{
    struct pool_node *extra = node->mpp.pool.extra;
    struct demand *demand = extra ? map_get(&node->mpp.demands, extra->demand) : NULL;
    if (!demand || extra->allocation != event->ticket)
        return;
    demand->extra_at_ns = UINT64_MAX;
    drain_node(extra);
}

/* Requests and returns nodes. It sets mpp.review to be called again. */
static void demands_review(struct node *node)
{
    struct mpp *mpp = &node->mpp;
    MAP_EACH_BACKWARDS(struct demand, demand, &mpp->demands) {
        const bool has_lapsed = node->now_ns >= demand->lapses_at_ns;
        const uint32_t jobs = demand->size.jobs = has_lapsed ? 0 : demand->size.jobs;
        for (struct pool_node *spare; (spare = coverage_spare(&mpp->pool, demand->key, jobs));)
            give_back(node, spare->allocation);
        const struct coverage coverage = coverage_of(&mpp->pool, demand->key);
        const uint32_t covered = coverage.held + coverage.asked;
        if (has_lapsed && !covered && !coverage.extra) {
            mem_free(map_remove(&mpp->demands, demand->key));
            continue;
        }
        timer_set(node, &mpp->review, node->now_ns + NS_PER_S);
        review_extra(node, demand, &coverage);
        ARRAY_EACH(each, mpp->pool.nodes, pool_size(&mpp->pool)) {
            if (each->state == POOL_NODE_AWAY && covered < jobs && !coverage.is_submitting &&
                !mpp->ticket && demand->tries_left >= 0 && node->now_ns >= demand->retry_at_ns) {
                request_node(node, demand, each, jobs - covered);
                break;
            }
        }
    }
}

void mpp_state_demand(struct node *node, const char *words, uint32_t seconds, struct strbuf *report)
{
    char *at;
    uint32_t places = 0, free = 0;
    bool waits = false;
    const uint32_t key = (uint32_t)strtoumax(words, &at, 10);
    struct demand *demand = map_get(&node->mpp.demands, key);
    if (!demand && key && node->mpp.state == MPP_READY)
        demand = map_make(&node->mpp.demands, key, sizeof(*demand));
    if (!demand) {
        report_text(report, "refusal", "it has no compute nodes; `pvm log` says why");
        return;
    }
    if (!demand->key)
        *demand = (struct demand){.key = key, .size.run = node_ticket(node)};
    demand->lapses_at_ns = node->now_ns + (seconds ? seconds : LAPSE_S) * NS_PER_S;
    if (!demand->size.jobs) /* the first jobs may be only the beginning */
        demand->retry_at_ns = MAX_OF(demand->retry_at_ns, node->now_ns + NS_PER_S / 4);
    if (!seconds)
        demand_size_read(&demand->size, at);
    demands_review(node);
    bool is_crowded_out = demand->size.jobs && node->now_ns >= demand->retry_at_ns &&
                          !*demand->refusal;
    POOL_NODES_EACH(each, &node->mpp.pool) /* one that Slurm is taking counts too */
        is_crowded_out &= each->demand != key;
    const char *text = is_crowded_out ? "other work has all the nodes that slurm= allows"
                                      : demand->refusal;
    NODES_EACH(each, node, demand) {
        places += each->places;
        free += each->places - MIN_OF(each->tasks, each->places);
        if (each->state == POOL_NODE_ASKED && each == node->mpp.pool.extra)
            report_text(report, "extra_queue", demand->extra_queue);
        else
            waits |= each->state == POOL_NODE_ASKED;
        text = waits ? demand->queue : "";
        if (each->is_draining)
            report_tasks(node, (uint32_t)(each - node->mpp.pool.nodes), "drain", report);
    }
    report_number(report, "places", places);
    report_number(report, "free", free);
    report_number(report, "retry", waits ? demand->retry : SLURM_RETRY_NONE);
    report_number(report, "life", demand->life_s);
    report_number(report, "ends", demand->ends);
    report_number(report, "end", demand->last_end.cause);
    report_text(report, "memory_note", demand->memory_note);
    report_text(report, "shortage", demand->shortage);
    report_text(report, "end_text", demand->last_end.text);
    report_text(report, demand->tries_left < 0 ? "refusal" : "queue", text);
}

static void take_refusal(struct node *node, struct demand *demand, const struct event *event)
{
    node_log(node, LOG_LEVEL_INFO, "did not get a compute node: %s", event->text);
    str_copy(demand->refusal, sizeof(demand->refusal), event->text);
    demand->retry_at_ns = node->now_ns + RETRY_S * NS_PER_S;
    NODES_EACH(each, node, demand) {
        if (each != node->mpp.pool.extra || each->is_submitted)
            return;
    }
    demand->tries_left = event->code == SLURM_RETRY_OVER ? -1 : demand->tries_left - 1;
}

static void take_grant(struct node *node, struct demand *demand, struct pool_node *granted,
                       const struct event *event)
{
    struct pool *pool = &node->mpp.pool;
    const struct demand_size *size = &demand->size;
    const uint32_t number = (uint32_t)(granted - pool->nodes);
    const char *names = event->text;
    const struct pool_capacity capacity = *event->capacities;
    granted->jobs = capacity.tasks ? capacity.tasks : MAX_OF(capacity.cpus / size->cpus, 1u);
    pool_set_capacity(pool, number, capacity);
    granted->state = POOL_NODE_HELD;
    granted->slots = 0; /* other spawns come here only if they get no nodes of their own */
    granted->places = size->is_shared ? 1 : MIN_OF(granted->jobs, granted->limit);
    granted->cpus = granted->jobs * size->cpus;
    granted->shares = MIN_OF(granted->jobs, size->most);
    granted->is_single_use = size->minutes;
    name_node(node, number, &names);
    demand->life_s = capacity.life_s;
    if (granted == pool->extra)
        return;
    demand->retry = SLURM_RETRY_NONE;
    demand->tries_left = RETRIES;
    *demand->queue = *demand->refusal = '\0';
}

/* Does nothing if the event's ticket is not a demand's. */
static void demands_take(struct node *node, const struct event *event)
{
    bool is_oldest = true;
    struct pool_node *asked = NULL;
    POOL_NODES_EACH(each, &node->mpp.pool) {
        if (each->state == POOL_NODE_ASKED && each->allocation == event->ticket)
            asked = each;
    }
    if (!asked)
        return;
    struct demand *demand = map_get(&node->mpp.demands, asked->demand);
    const struct pool_node *extra = node->mpp.pool.extra;
    NODES_EACH(each, node, demand)
        is_oldest &= each->state != POOL_NODE_ASKED || each->allocation >= event->ticket ||
                     each == extra;
    if (event->text && slurm_lacks_processes(event->text))
        str_copy(demand->shortage, sizeof(demand->shortage), event->text);
    if (event->status < 0 && asked == extra) {
        pool_freed(&node->mpp.pool, event->ticket);
        demand->extra_at_ns = node->now_ns + ++demand->failed_extras * (EXTRA_RETRY_S * NS_PER_S);
    } else if (event->status < 0) {
        pool_freed(&node->mpp.pool, event->ticket);
        take_refusal(node, demand, event);
    } else if (event->kind == EVENT_POOL_ALLOCATED) {
        take_grant(node, demand, asked, event);
    } else if (event->count) {
        asked->jobs = (uint32_t)event->count;
        asked->is_submitted = true;
        if (event->text && *event->text)
            str_copy(demand->memory_note, sizeof(demand->memory_note), event->text);
    } else if (asked == extra) {
        str_copy(demand->extra_queue, sizeof(demand->extra_queue), event->text);
    } else if (is_oldest) {
        str_copy(demand->queue, sizeof(demand->queue), event->text);
        demand->retry = event->code;
        demand->tries_left = demand->retry ? demand->tries_left : RETRIES;
    }
    demands_review(node);
}

void mpp_ended(struct node *node, const struct event *event)
{
    POOL_NODES_EACH(each, &node->mpp.pool) {
        struct demand *demand = map_get(&node->mpp.demands, each->demand);
        if (!demand || each->allocation != event->ticket)
            continue;
        demand->ends++;
        demand->last_end.cause = (enum slurm_end_cause)event->status;
        str_copy(demand->last_end.text, sizeof(demand->last_end.text), event->text);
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
        reason_tell_wait(
            node, wait->number, "host \"%s\": %s%s", node->config.name,
            refusal->status == STATUS_NO_FILE ? "" : "no compute nodes: ", refusal->text);
    else
        reason_tell_wait(node, wait->number,
                         "host \"%s\": no room for %zu more tasks beside %u on %u compute nodes: "
                         "%s; `pvm nodes` shows them",
                         node->config.name, wait->tid_count - placed, pool_tasks(pool),
                         pool_size(pool), node->config.mpp.policy->rule);
}

static uint32_t demand_of(const struct wait *wait)
{
    return caller_in(wait->request.dm_spawn.caller)->demand;
}

/* Starts the tasks of |wait| or, unless there was a |refusal|, requests nodes for them. */
static void serve_spawn(struct node *node, struct wait *wait, const struct refusal *refusal)
{
    struct mpp *mpp = &node->mpp;
    const uint32_t count = (uint32_t)wait->tid_count;
    struct pool_place *places = arena_calloc(&node->scratch, count, sizeof(*places));
    struct pool_place *sorted = arena_calloc(&node->scratch, count, sizeof(*sorted));
    uint32_t placed = 0;
    if (places && sorted && demand_of(wait)) {
        placed = pool_place_demanded(&mpp->pool, demand_of(wait), count, places);
    } else if (places && sorted && mpp->state == MPP_READY) {
        const bool has_room = pool_has_room(&mpp->pool, count, places);
        const bool may_ask = !refusal && (!has_room || node->now_ns >= mpp->retry_at_ns);
        if ((!refusal && start_wants_nodes(node, wait, &mpp->want)) ||
            pool_place(&mpp->pool, count, may_ask, places, &placed, &mpp->want) == POOL_ASKS) {
            mpp->may_queue = mpp->want.cpus || (!has_room && pool_tasks(&mpp->pool) == 0);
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
    else if (demand_of(wait))
        serve_spawn(node, wait, NULL);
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
    if (timer == &node->mpp.review)
        demands_review(node);
    else if (!first_waiting(node))
        give_back_idle(node, POOL_RETURNS_IDLE);
}

const struct child *mpp_child(const struct node *node, uint32_t pid)
{
    if (node->mpp.state != MPP_READY || !pid)
        return NULL;
    MAP_EACH(const struct child, child, &node->children) {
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
    mpp->nodes = mem_calloc(mpp->pool.count, sizeof(*mpp->nodes));
    if (!mpp->nodes) {
        pool_fini(&mpp->pool);
        fail_pool(node, "no memory");
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        mpp->nodes[i].listed = take_word(&names);
    mpp->state = MPP_READY;
    timer_init(&mpp->review, TIMER_MPP);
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
    demands_take(node, event);
    if (!node->mpp.ticket || event->ticket != node->mpp.ticket || !event->text)
        return;
    node_log(node, LOG_LEVEL_INFO, "%s", event->text);
    const char *text = arena_format(&node->scratch, WIRE_REASON_WAITING "%s", event->text);
    LIST_EACH_ENTRY(const struct wait, wait, &node->waits.all, link) {
        if (text && wait->wants_nodes && node->mpp.may_queue)
            reason_tell_wait_as(node, wait->number, REASON_WAITING, text);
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
    const uint32_t used = numbers
                              ? pool_granted(&mpp->pool, &mpp->want, event->ticket, count, numbers)
                              : 0;
    for (uint32_t i = 0; i < used; i++) {
        name_node(node, numbers[i], &names);
        if (event->capacities)
            pool_set_capacity(&mpp->pool, numbers[i], event->capacities[i]);
    }
    mpp->retry_at_ns = count < mpp->want.count && !mpp->want.cpus ? node->now_ns + RETRY_NS : 0;
}

void mpp_allocated(struct node *node, const struct event *event)
{
    struct mpp *mpp = &node->mpp;
    const char *text = event->text ? event->text : "";
    demands_take(node, event);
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
    ARRAY_EACH(part, wait->parts, wait->part_count) {
        const struct host *host = host_by_epoch(&node->hosts, part->host);
        if (part->is_done || !host)
            continue;
        if (host->info.epoch == node->config.epoch)
            mpp_cancel(node, host->info.epoch, wait->number);
        else if (strstr(host->info.arch, ARCH_SUFFIX_MPP))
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
    if (mpp->state == MPP_READY)
        timer_stop(node, &mpp->review);
    map_free_values(&mpp->demands);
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
    report_number(report, "nodes", pool_size(&mpp->pool));
    report_number(report, "nodes_held", mpp->pool.nodes ? pool_held(&mpp->pool) : 0);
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
        if (mpp->pool.nodes[i].state < POOL_NODE_HELD)
            continue;
        report_text(report, "host", node->config.name);
        report_number(report, "node", i);
        report_text(report, "name", mpp->nodes[i].name);
        report_text(report, "state", state_name(&mpp->pool.nodes[i]));
        report_number(report, "slots", mpp->pool.nodes[i].slots);
        report_tasks(node, i, "tasks", report);
        report_end(report);
    }
}
