/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the rounds of this host's groups, and stops them. */
#include "core/groups/view_barrier.h"

#include "base/each.h"
#include "base/mem.h"
#include "core/tables/local_arrivals.h"
#include "core/state/state.h"
#include "wire/rounds.h"

struct view_barrier {
    uint64_t view; /* ahead of the group's, if a token came before the command */
    struct rounds rounds;
    bool is_begun;              /* the rest is set */
    size_t size;                /* of the view */
    size_t members;             /* of the view on this host */
    uint64_t patience_until_ns; /* 0 = no call waits */
    bool is_handed_over;        /* and not taken back yet */
    uint64_t passed_by_tasks;
    bool is_stopped;
    bool is_reported; /* to the current master */
};

static struct view_barriers *barriers_of(struct node *node)
{
    return &node->group_calls.view_barriers;
}

void view_barriers_init(struct view_barriers *barriers)
{
    *barriers = (struct view_barriers){0};
    timer_init(&barriers->timer, TIMER_PATIENCE);
}

void view_barriers_fini(struct node *node)
{
    map_free_values(&barriers_of(node)->by_group);
    timer_stop(node, &barriers_of(node)->timer);
}

/* The record for |view| or a later one. NULL without memory. */
static struct view_barrier *barrier_of(struct node *node, uint64_t group, uint64_t view)
{
    struct view_barrier *barrier = map_make(&barriers_of(node)->by_group, group, sizeof(*barrier));
    if (!barrier)
        node_fatal(node, "no memory for the calls of a group");
    else if (barrier->view < view)
        *barrier = (struct view_barrier){.view = view};
    return barrier;
}

static void begin_view(const struct node *node, struct view_barrier *barrier,
                       const struct view *view)
{
    barrier->is_begun = true;
    barrier->rounds.count = (uint32_t)view->host_count;
    barrier->rounds.place = (uint32_t)view_place(view, node->config.number);
    ARRAY_EACH(tid, view->tids, view->count) {
        if (!*tid)
            continue;
        barrier->size++;
        if (node_is_own_tid(node, *tid))
            barrier->members++;
    }
}

/* ---- patience ---- */

/* Sets the timer unless it is set. Barriers pass far more often than it fires, so it is not moved
 * for each barrier; its handler finds the next end of patience. */
static void watch_patience(struct node *node, const struct view_barrier *barrier)
{
    struct timer *timer = &barriers_of(node)->timer;

    if (!timer_is_set(timer))
        timer_require(node, timer, barrier->patience_until_ns);
}

void view_barriers_timer(struct node *node, struct timer *timer)
{
    struct view_barriers *barriers = barriers_of(node);
    const struct view_barrier *next = NULL;
    for (size_t i = 0; i < barriers->by_group.count; i++) {
        struct view_barrier *barrier = barriers->by_group.entries[i].value;
        if (!barrier->patience_until_ns || barrier->is_stopped)
            continue;
        if (barrier->patience_until_ns <= node->now_ns) {
            barrier->is_stopped = true;
            group_calls_touch(node, barriers->by_group.entries[i].key);
        } else if (!next || barrier->patience_until_ns < next->patience_until_ns) {
            next = barrier;
        }
    }
    if (next)
        watch_patience(node, next);
}

/* ---- rounds ---- */

static bool calls_suit_rounds(const struct view_barrier *barrier,
                              const struct local_arrivals *arrivals)
{
    if (list_is_empty(&arrivals->calls))
        return true;
    const struct call *first = CALL_OF(arrivals->calls.next);
    return !arrivals->is_mixed && !arrivals->is_impatient && first->count == barrier->size &&
           first->kind == GROUP_CALL_BARRIER;
}

static void enter_rounds(struct view_barrier *barrier, struct local_arrivals *arrivals,
                         bool is_ready)
{
    LIST_EACH_ENTRY(struct call, call, &arrivals->calls, link)
        call->is_in_rounds = call->name.number != 0;
    rounds_arrive(&barrier->rounds, is_ready);
}

/* True if the members wait in shared memory, and could run the next rounds themselves. */
static bool are_ready(const struct node *node, const struct local_arrivals *arrivals)
{
    const struct shm_barrier_record *shm_barrier = shm_barrier_find(node, arrivals->group);
    return shm_barrier && shm_barrier->ready == shm_barrier->seats &&
           CALL_OF(arrivals->calls.next)->generation;
}

/* Leaves the rounds of later barriers to the members. If their shared-memory barrier has closed
 * meanwhile, this host keeps the rounds, and the members of the other hosts soon lose patience. */
static void hand_over(struct node *node, struct view_barrier *barrier, uint64_t group)
{
    struct shm_barrier_record *shm_barrier = shm_barrier_find(node, group);
    if (!shm_barrier)
        return;
    shm_barrier->view = barrier->view;
    barrier->is_handed_over = true;
}

static enum rounds_move send_tokens(struct node *node, struct view_barrier *barrier,
                                    const struct group *group)
{
    struct rounds_token token;
    enum rounds_move move;
    uint32_t to;
    while ((move = rounds_step(&barrier->rounds, &token, &to)) == ROUNDS_SEND) {
        const struct host *host = host_by_number(&node->hosts, group->view.hosts[to]);
        const struct message message = {
            .type = DM_ROUND,
            .dm_round = {group->id, barrier->view, token.barrier, token.round, token.is_ready}};
        if (host)
            node_send(node, host->info.epoch, &message);
    }
    return move;
}

/* Returns true if the calls have passed. */
static bool advance_rounds(struct node *node, struct view_barrier *barrier,
                           const struct group *group, struct local_arrivals *arrivals)
{
    const bool has_calls = !list_is_empty(&arrivals->calls);
    if (has_calls && !barrier->rounds.has_arrived && arrivals->numbered == barrier->members)
        enter_rounds(barrier, arrivals, are_ready(node, arrivals));
    const enum rounds_move move = send_tokens(node, barrier, group);
    if (move == ROUNDS_PASS) {
        LIST_EACH_ENTRY(struct call, call, &arrivals->calls, link)
            call->has_passed_rounds = call->is_in_rounds;
        barrier->patience_until_ns = 0;
        if (barrier->rounds.were_all_ready)
            hand_over(node, barrier, group->id);
        return true;
    }
    if (has_calls && !barrier->patience_until_ns) {
        barrier->patience_until_ns = node->now_ns + VIEW_PATIENCE_NS;
        watch_patience(node, barrier);
    }
    return false;
}

void round_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_round *round = &message->dm_round;
    const struct group *group = group_by_id(&node->groups, round->group);
    if (!group || round->view < group->view.number ||
        (round->view == group->view.number && group->view.state != VIEW_OPEN))
        return;
    struct view_barrier *barrier = barrier_of(node, group->id, round->view);
    if (!barrier || barrier->view != round->view)
        return;
    rounds_hear(&barrier->rounds,
                &(struct rounds_token){round->barrier, round->round, round->is_ready});
    if (barrier->rounds.has_arrived)
        group_calls_touch(node, group->id);
}

/* ---- stopping ---- */

/* True if |call| is for the barrier after those that this host has passed. */
static bool is_next(const struct view_barrier *barrier, const struct call *call)
{
    if (barrier->rounds.has_arrived)
        return call->is_in_rounds;
    return call->name.number && call->kind == GROUP_CALL_BARRIER && call->count == barrier->size;
}

static void report_stop(struct node *node, struct view_barrier *barrier, const struct group *group,
                        const struct local_arrivals *arrivals)
{
    struct message message = {.type = DM_STOPPED};
    struct wire_dm_stopped *stopped = &message.dm_stopped;
    struct wire_group_call *names = arena_calloc(&node->scratch, group->size, sizeof(*names));
    if (!names) {
        node_fatal(node, "no memory for the calls of a group");
        return;
    }
    *stopped = (struct wire_dm_stopped){.group = group->id,
                                        .view = barrier->view,
                                        .passed = barrier->rounds.passed + barrier->passed_by_tasks,
                                        .calls = {0, names}};
    LIST_EACH_ENTRY(const struct call, call, &arrivals->calls, link) {
        if (!is_next(barrier, call))
            continue;
        stopped->kind = (uint8_t)call->kind;
        stopped->grace_ms = call->grace_ms;
        names[stopped->calls.count++] = call->name;
    }
    barrier->is_reported = true;
    if (node_is_master(node))
        stopped_message(node, node->config.epoch, &message);
    else
        node_send(node, node_master(node), &message);
}

bool view_barrier_run(struct node *node, const struct group *group, struct local_arrivals *arrivals)
{
    const struct view *view = &group->view;
    /* A host outside the view has calls only after a join. It then reports too, because all hosts
     * of the view may be gone, and only a report makes the master end the view. */
    if (list_is_empty(&arrivals->calls) && !map_get(&barriers_of(node)->by_group, group->id) &&
        view_place(view, node->config.number) < 0)
        return false;
    struct view_barrier *barrier = barrier_of(node, group->id, view->number);
    if (!barrier || barrier->view != view->number)
        return false;
    if (!barrier->is_begun)
        begin_view(node, barrier, view);
    if (view->state == VIEW_CLOSING || !calls_suit_rounds(barrier, arrivals))
        barrier->is_stopped = true;
    if (!barrier->is_stopped && advance_rounds(node, barrier, group, arrivals))
        return true;
    if (barrier->is_stopped && barrier->is_handed_over)
        shm_barrier_withdraw(node, group->id);
    else if (barrier->is_stopped && !barrier->is_reported && node_master(node))
        report_stop(node, barrier, group, arrivals);
    return false;
}

void view_barrier_take_back(struct node *node, const struct shm_barrier_outcome *outcome,
                            struct local_arrivals *arrivals)
{
    struct view_barrier *barrier = map_get(&barriers_of(node)->by_group, outcome->group);
    if (!barrier || barrier->view != outcome->view)
        return;
    barrier->is_handed_over = false;
    barrier->is_stopped = true;
    barrier->passed_by_tasks = outcome->passed;
    if (outcome->awaited && !list_is_empty(&arrivals->calls))
        enter_rounds(barrier, arrivals, false);
}

void view_barriers_review(struct node *node)
{
    struct map *by_group = &barriers_of(node)->by_group;
    for (size_t i = by_group->count; i-- > 0;) {
        const uint64_t id = by_group->entries[i].key;
        const struct view_barrier *barrier = by_group->entries[i].value;
        const struct group *group = group_by_id(&node->groups, id);
        if (group && barrier->view > group->view.number && !barrier->is_begun)
            continue;
        if (!group || group->view.state == VIEW_ENDED)
            mem_free(map_remove(by_group, id));
        else if (!barrier->is_reported && (barrier->is_stopped || group->view.state != VIEW_OPEN))
            group_calls_touch(node, id);
    }
}

void view_barriers_again(struct node *node)
{
    const struct map *by_group = &barriers_of(node)->by_group;
    MAP_EACH(struct view_barrier, barrier, by_group)
        barrier->is_reported = false;
    view_barriers_review(node);
}
