/* SPDX-License-Identifier: BSD-3-Clause */
/* The members, their messages, the checker, and the drawing of stories. */
#include "sim/plans.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/rng.h"
#include "collective/run.h"
#include "sim/plan_parts.h"
#include "wire/tid.h"

#include <string.h>

enum { SIGNATURE = 1, MEASURED_ITEMS = 256 };
enum { KIND_PRIME = 2039 }; /* keeps the sizes of items apart, and below RUN_KIND_LEAN */
enum { CALLS_MAX = 4, ITEM_BYTES_MAX = 1024, SEATS_FREE_PPM = 200000 };
enum { OPERATOR_ERROR = -2, NO_DATA = -5, NO_MEMORY = -10 };

/* The plans take it for a much longer one, so long parts need little memory. */
struct item {
    uint64_t sum;
    uint64_t order; /* changes with the order and the grouping of the operands */
};

enum fault { FAULT_NONE, FAULT_DEATH, FAULT_OTHER_CALL, FAULT_OPERATOR, FAULT_STALE, FAULTS };

struct mail {
    struct mail *next;
    int sender;
    uint64_t depth, hops;
    struct run_head head;
    size_t count, read;
    const void *source; /* the sender's items, if its plan says that they stay until received */
    struct item items[];
};

struct traffic {
    uint64_t messages[2], bytes[2]; /* out and in */
};

/* Items that a member has sent and not reclaimed. */
struct loan {
    struct loan *next;
    const void *place;
    size_t bytes;
    char copy[];
};

struct member {
    struct world *world;
    int instance;
    int number; /* of its call */
    bool is_in_call, is_done, is_dead, falls_back;
    enum run_cores cores;
    const struct call *call;
    int *counts[2]; /* of an uneven call: taken and given */
    struct history history;
    struct plan_task task;
    struct plan plan;
    struct run run;
    struct mail *inbox, **inbox_end, *open;
    struct loan *loans;
    uint64_t depth, hops;
};

struct world {
    struct rng chance;       /* of the interleaving */
    bool is_hesitant;        /* a message that has come may seem not to have */
    int era;                 /* 2 when the survivors call again */
    bool are_apart;          /* they have not finished the same calls */
    bool starts_in_fallback; /* so that the first call has the plain plan */
    bool know_cores;         /* the members need no greeting */
    int without_core;        /* 1 + one on a crowded site, or 0 */
    int seats;
    int *tids;
    struct member *members;
    struct traffic *traffic; /* by host number */
    int call_count;
    struct call calls[CALLS_MAX];
    struct line line;
    enum fault fault;
    int victim, faulty_call;
    struct call other_call;
    uint64_t sends_left;      /* of a victim that dies */
    uint64_t bits[CALLS_MAX]; /* of the first result of each reduction */
    bool has_operator_failed;
    bool lacks_memory; /* with FAULT_OPERATOR: the victim's first receive fails before that */
    uint64_t moves;
    struct sim_plans_outcome *outcome;
};

static void *must(void *memory)
{
    CHECK(memory);
    return memory;
}

static void demand(struct world *world, bool holds, const char *violation)
{
    if (!holds && !world->outcome->violation)
        world->outcome->violation = violation;
}

static bool is_struck(const struct member *member, enum fault fault)
{
    const struct world *world = member->world;
    return world->fault == fault && member->instance == world->victim &&
           member->number == world->faulty_call;
}

/* ---- the port ---- */

/* Returns true for a message between hosts. */
static bool count_traffic(struct world *world, int from, int to, size_t bytes)
{
    const uint32_t hosts[] = {tid_host_number((uint32_t)world->tids[from]),
                              tid_host_number((uint32_t)world->tids[to])};
    for (size_t way = 0; way < 2 && hosts[0] != hosts[1]; way++) {
        struct traffic *traffic = &world->traffic[hosts[way]];
        traffic->messages[way]++;
        traffic->bytes[way] += bytes;
        world->outcome->messages = MAX_OF(world->outcome->messages, traffic->messages[way]);
        world->outcome->bytes = MAX_OF(world->outcome->bytes, traffic->bytes[way]);
    }
    return hosts[0] != hosts[1];
}

/* A dying member's last messages are lost, for each receiver from some point on. */
static bool is_lost(struct member *member, int to)
{
    struct world *world = member->world;
    if (world->fault != FAULT_DEATH || member->instance != world->victim)
        return false;
    member->is_dead |= world->sends_left == 0;
    world->sends_left -= !member->is_dead;
    return world->sends_left < mix((uint64_t)to, (uint64_t)world->seats) % 3 || member->is_dead;
}

static void lend(struct member *member, const void *items, size_t bytes)
{
    struct loan *loan = must(mem_alloc(sizeof(*loan) + bytes));
    *loan = (struct loan){.next = member->loans, .place = items, .bytes = bytes};
    memcpy(loan->copy, items, bytes);
    member->loans = loan;
}

static void port_reclaim(void *context)
{
    struct member *member = context;
    for (struct loan *loan; (loan = member->loans); mem_free(loan)) {
        demand(member->world, memcmp(loan->place, loan->copy, loan->bytes) == 0,
               "items change while they are lent");
        member->loans = loan->next;
    }
}

/* MPI relies on is_reused, and makes no copy of other items. */
static bool stays_until_received(const struct member *member, const struct run_head *head)
{
    return member->world->fault == FAULT_NONE && head->kind & RUN_KIND_STRIPES &&
           !member->plan.steps[member->run.next].is_reused;
}

static void check_source(struct world *world, const struct mail *mail)
{
    const struct member *sender = &world->members[mail->sender];
    if (mail->source && sender->is_in_call && sender->run.head.call == mail->head.call)
        demand(world, memcmp(mail->source, mail->items, mail->count * sizeof(struct item)) == 0,
               "items change before they are received");
}

static int port_send(void *context, int to, const struct run_head *head, const void *items,
                     size_t count)
{
    struct member *member = context, *receiver = &member->world->members[to];
    member->world->moves++;
    if (is_lost(member, to))
        return 0;
    struct mail *mail = must(mem_alloc(sizeof(*mail) + count * sizeof(struct item)));
    *mail = (struct mail){
        .sender = member->instance, .depth = member->depth + 1, .head = *head, .count = count};
    if (count > 0) {
        memcpy(mail->items, items, count * sizeof(struct item));
        lend(member, items, count * sizeof(struct item));
    }
    *receiver->inbox_end = mail;
    receiver->inbox_end = &mail->next;
    mail->source = stays_until_received(member, head) ? items : NULL;
    mail->hops = member->hops;
    if (count_traffic(member->world, member->instance, to, count * member->call->item_bytes))
        mail->hops++;
    return 0;
}

static int port_receive(void *context, int from, struct run_head *head, void *place, size_t count)
{
    struct member *member = context;
    struct world *world = member->world;
    struct mail **link = &member->inbox;
    if (place && count > 0) /* as a message that is left over, or breaks off */
        memset(place, 0xff, count * sizeof(struct item));
    if (world->lacks_memory && is_struck(member, FAULT_OPERATOR) && member->run.status == 0)
        return NO_MEMORY;
    if (world->is_hesitant && rng_below(&world->chance, 2))
        return 0;
    while (*link && (*link)->sender != from)
        link = &(*link)->next;
    if (!*link)
        return world->members[from].is_dead ? RUN_NO_TASK : 0;
    mem_free(member->open);
    member->open = *link;
    check_source(world, member->open);
    *link = member->open->next;
    if (!*link)
        member->inbox_end = link;
    member->depth = MAX_OF(member->depth, member->open->depth);
    world->outcome->rounds = MAX_OF(world->outcome->rounds, member->depth);
    member->hops = MAX_OF(member->hops, member->open->hops);
    world->outcome->hops = MAX_OF(world->outcome->hops, member->hops);
    world->moves++;
    *head = member->open->head;
    return 1;
}

static int port_read(void *context, void *items, size_t count)
{
    struct mail *mail = ((struct member *)context)->open;
    if (count > mail->count - mail->read)
        return NO_DATA;
    if (count > 0)
        memcpy(items, mail->items + mail->read, count * sizeof(struct item));
    mail->read += count;
    return 0;
}

static int port_combine(void *context, void *x, void *y, size_t count)
{
    struct member *member = context;
    struct item *a = x;
    const struct item *b = y;
    demand(member->world, !member->call->is_whole || count == member->call->count,
           "an operator of the program gets a piece");
    for (size_t i = 0; i < count; i++)
        a[i] = (struct item){a[i].sum + b[i].sum, mix(a[i].order, b[i].order)};
    member->world->has_operator_failed |= is_struck(member, FAULT_OPERATOR);
    return is_struck(member, FAULT_OPERATOR) ? OPERATOR_ERROR : 0;
}

static void *port_view(void *context, size_t count)
{
    (void)context;
    (void)count;
    return NULL;
}

static const struct run_port port = {port_send,    port_receive, port_read,
                                     port_combine, port_view,    port_reclaim};

/* ---- the checker ---- */

static const struct call *call_of(const struct member *member, int instance)
{
    const struct world *world = member->world;
    const bool is_other = world->fault == FAULT_OTHER_CALL && instance == world->victim &&
                          member->number == world->faulty_call;
    return is_other ? &world->other_call : &world->calls[member->number];
}

static void check_reduction(struct member *member, const struct item *result)
{
    struct world *world = member->world;
    uint64_t first = 0, bits = 1;
    for (int i = 0; i < world->seats; i++)
        first += world->tids[i] ? datum(member->number, i, 0) : 0;
    for (size_t i = 0; i < member->call->count; i++) {
        demand(world, result[i].sum == first * (2 * i + 1), "a sum is wrong");
        bits = mix(bits, result[i].order) | 1;
    }
    uint64_t *known = &world->bits[member->number];
    demand(world, !*known || *known == bits, "two results of one reduction have different bits");
    *known = bits;
}

static void check_result(struct member *member)
{
    struct world *world = member->world;
    const struct call *call = member->call;
    const struct item *result = (const void *)member->run.buffers[PLAN_RESULT];
    demand(world, call_of(member, world->victim) == call && call != &world->other_call,
           "a member has a result though the calls differ");
    demand(world,
           !member->task.closes || !world->has_operator_failed ||
               member->number != world->faulty_call,
           "the error of an operator does not reach all");
    if (is_reduction(call))
        check_reduction(member, result);
    for (int part = 0; !is_reduction(call) && part < world->seats; part++) {
        const size_t count = part_count(call, part, member->instance);
        const size_t skipped = count ? part_start(call, part, member->instance) : 0;
        for (size_t i = 0; i < count; i++, result++)
            demand(world, result->sum == datum(member->number, part, skipped + i),
                   "a part is wrong");
    }
}

static void check_error(struct member *member)
{
    struct world *world = member->world;
    const int status = member->run.status;
    const struct item *items = (const void *)member->run.buffers[PLAN_RESULT];
    const struct plan_range last = member->plan.written_last;
    for (size_t i = last.first; i < last.first + last.count; i++)
        demand(world, items[i].sum == datum(member->number, member->instance, i),
               "a call that fails has changed items of which there is no copy");
    if (world->era > 1)
        demand(world, status == RUN_APART && world->are_apart, "survivors cannot call again");
    else if (world->fault == FAULT_DEATH)
        demand(world, status == RUN_NO_TASK && member->run.culprit == world->tids[world->victim],
               "an error does not name the lost member");
    else
        demand(world, world->fault != FAULT_NONE && member->number == world->faulty_call,
               "a call fails without a cause");
    if (status == RUN_MISMATCH && world->other_call.operation == PLAN_ALLTOALLV &&
        world->other_call.miscounted)
        demand(world, member->run.culprit == world->tids[world->other_call.miscounted - 1],
               "an error does not name the member whose part has another count");
}

static void check_knowledge(const struct member *member)
{
    struct world *world = member->world;
    if (world->without_core)
        demand(world, member->cores != RUN_IN_ALL, "a member without a core goes unnoticed");
    else if (member->run.status == 0 && member->plan.has_stripes && world->fault == FAULT_NONE &&
             !(member->run.head.kind & RUN_KIND_FALLBACK))
        demand(world, member->cores == RUN_IN_ALL, "the stripes stay unused");
}

/* ---- members ---- */

static struct item *make_items(size_t count, const struct member *owner)
{
    struct item *items = must(mem_calloc(count, sizeof(*items)));
    const uint64_t first = owner ? datum(owner->number, owner->instance, 0) : 0;
    for (size_t i = 0; owner && i < count; i++)
        items[i].sum = items[i].order = first * (2 * i + 1);
    return items;
}

static void provide(struct member *member)
{
    const struct call *call = member->call;
    const size_t all = (call->count + 1) * (size_t)member->world->seats;
    const bool gets_all = !is_reduction(call) && call->operation != PLAN_BROADCAST;
    char **buffers = member->run.buffers;
    buffers[PLAN_DATA] = (char *)make_items(deals(call) ? all : call->count, member);
    buffers[PLAN_RESULT] = (char *)make_items(gets_all ? all : call->count,
                                              is_reduction(call) ? member : NULL);
    buffers[PLAN_WORK] = (char *)make_items(member->plan.work_items, NULL);
}

static void count_parts(struct member *member)
{
    const struct call *call = member->call;
    for (int i = 0; i < member->world->seats; i++) {
        member->counts[0][i] = (int)part_count(call, i, member->instance) +
                               (call->miscounted == 1 + i);
        member->counts[1][i] = (int)part_count(call, member->instance, i);
    }
    const bool is_root = member->instance == call->root;
    member->task.count = 0;
    if (call->operation == PLAN_GATHERV) {
        member->task.count = (size_t)member->counts[1][call->root];
        member->task.counts = is_root ? member->counts[0] : NULL;
    } else if (call->operation == PLAN_SCATTERV) {
        member->task.count = (size_t)member->counts[0][call->root];
        member->task.data_counts = is_root ? member->counts[1] : NULL;
    } else {
        member->task.counts = member->counts[0];
        member->task.data_counts = member->counts[1];
    }
}

static void count_work(const struct member *member)
{
    struct sim_plans_outcome *outcome = member->world->outcome;
    uint64_t bytes = 0;
    for (size_t i = 0; i < member->plan.count; i++)
        bytes += member->plan.steps[i].count * member->call->item_bytes;
    outcome->most_work = MAX_OF(outcome->most_work, bytes);
    outcome->all_work += bytes;
}

static void begin_call(struct member *member)
{
    struct world *world = member->world;
    const struct call *call = member->call = call_of(member, member->instance);
    const struct line *line = &world->line;
    const size_t kind = call->operation | (call->is_whole ? 1U << 4 : 0) |
                        (call->is_ordered ? 1U << 5 : 0) | call->item_bytes % KIND_PRIME << 6;
    if (world->without_core == 1 + member->instance)
        member->cores = RUN_LACKING;
    member->task = (struct plan_task){.operation = call->operation,
                                      .line = line,
                                      .position = line_position(line, member->instance),
                                      .count = call->count,
                                      .item_bytes = call->item_bytes,
                                      .is_whole = call->is_whole,
                                      .is_ordered = call->is_ordered,
                                      .closes = call->is_whole,
                                      .may_be_lean = !member->falls_back,
                                      .root = plan_has_root(call->operation) ? call->root : 0};
    member->task.may_shortcut = !member->falls_back;
    member->task.has_cores = member->cores == RUN_IN_ALL && !member->falls_back;
    if (plan_is_uneven(call->operation))
        count_parts(member);
    const int number = world->era > 1 ? 0 : member->number;
    CHECK(plan_make(&member->plan, &member->task));
    count_work(member);
    member->run = (struct run){
        .port = &port,
        .context = member,
        .task = &member->task,
        .plan = is_struck(member, FAULT_STALE) ? NULL : &member->plan,
        .tids = world->tids,
        .head = {world->era, number, 0, run_count(&member->task), (int)kind, 0},
        .word = history_word(&member->history, SIGNATURE),
        .item_bytes = sizeof(struct item),
        .status = is_struck(member, FAULT_STALE) ? RUN_STALE : 0};
    run_prepare(&member->run, member->falls_back, member->cores);
    provide(member);
    member->is_in_call = true;
}

static void end_call(struct member *member)
{
    port_reclaim(member);
    for (size_t i = 0; i < PLAN_BUFFERS; i++)
        mem_free(member->run.buffers[i]);
    plan_free(&member->plan);
    member->is_in_call = false;
}

/* After the end of its view a member makes no further call, and does not exit either. */
static void move(struct member *member)
{
    struct world *world = member->world;
    if (member->is_done || member->is_dead)
        return;
    if (!member->is_in_call)
        begin_call(member);
    if (!run_advance(&member->run) || member->is_dead)
        return;
    const int status = member->run.status;
    member->falls_back = status == RUN_FALL_BACK;
    run_learn(&member->run, &member->cores);
    check_knowledge(member);
    if (member->falls_back) {
        end_call(member);
        world->moves++;
        return;
    }
    (status == 0 ? check_result : check_error)(member);
    ++*(status == 0 ? &world->outcome->results : &world->outcome->errors);
    end_call(member);
    world->moves++;
    if (status == 0)
        history_succeeded(&member->history, world->era, member->number, member->run.word);
    else if (run_is_loss(status))
        history_failed(&member->history, SIGNATURE);
    const bool ends_view = run_ends_view(status);
    member->number += !ends_view;
    member->is_done = member->number == world->call_count || ends_view || world->era > 1;
}

/* ---- worlds ---- */

static void move_until_still(struct world *world)
{
    struct member *victim = &world->members[world->victim];
    for (bool is_still = false; !is_still;) {
        const uint64_t moves = world->moves;
        for (int i = 0; i < world->seats; i++)
            move(&world->members[world->is_hesitant
                                     ? (int)rng_below(&world->chance, (uint64_t)world->seats)
                                     : i]);
        if (world->fault == FAULT_DEATH && !victim->is_dead && world->sends_left < 3) {
            victim->is_dead = true;
            world->moves++;
        }
        is_still = world->moves == moves && !world->is_hesitant;
        world->is_hesitant = world->moves != moves && world->call_count > 1;
    }
}

static void dismiss(struct member *member)
{
    struct world *world = member->world;
    if (!member->is_done && !member->is_dead && !world->outcome->violation) {
        world->outcome->violation = "a member waits for ever";
        world->outcome->is_stuck = true;
    }
    demand(world, !member->inbox || member->is_dead || world->fault != FAULT_NONE,
           "a message is left over");
    if (member->is_in_call)
        end_call(member);
    mem_free(member->open);
    mem_free(member->counts[0]);
    while (member->inbox) {
        struct mail *mail = member->inbox;
        member->inbox = mail->next;
        mem_free(mail);
    }
}

static void line_up_members(struct world *world)
{
    line_free(&world->line);
    CHECK(line_up(&world->line, world->tids, world->seats));
}

/* Each survivor repeats the step that has failed for it, as the same allreduce in a new view. */
static void call_again(struct world *world)
{
    int first = CALLS_MAX, last = 0;
    world->tids[world->victim] = 0;
    for (int i = 0; i < world->seats; i++) {
        first = world->tids[i] ? MIN_OF(first, world->members[i].number) : first;
        last = world->tids[i] ? MAX_OF(last, world->members[i].number) : last;
    }
    if (first > last || last == CALLS_MAX)
        return;
    world->era = 2;
    if (world->without_core == 1 + world->victim)
        world->without_core = 0;
    world->are_apart = first < last;
    world->bits[first] = world->bits[last] = 0;
    world->calls[first].operation = PLAN_ALLREDUCE;
    world->calls[last] = world->calls[first];
    line_up_members(world);
    for (int i = 0; i < world->seats; i++) {
        demand(world, world->members[i].is_done || !world->tids[i], "a member waits for ever");
        world->members[i].is_done = !world->tids[i];
        world->members[i].cores = RUN_UNKNOWN;
    }
    if (!world->outcome->violation)
        move_until_still(world);
}

static void play(struct world *world)
{
    world->era = 1;
    world->members = must(mem_calloc((size_t)world->seats, sizeof(*world->members)));
    world->traffic = must(mem_calloc((size_t)world->seats + 1, sizeof(*world->traffic)));
    line_up_members(world);
    for (int i = 0; i < world->seats; i++) {
        struct member *member = &world->members[i];
        member->world = world;
        member->instance = i;
        member->falls_back = world->starts_in_fallback;
        member->cores = world->know_cores ? RUN_IN_ALL : RUN_UNKNOWN;
        if (world->know_cores && world->without_core)
            member->cores = RUN_LACKING;
        if (world->fault == FAULT_OPERATOR && i == world->victim)
            member->cores = RUN_UNKNOWN; /* as if it alone had failed in the greeting */
        member->counts[0] = must(mem_calloc(2 * (size_t)world->seats, sizeof(int)));
        member->counts[1] = member->counts[0] + world->seats;
        member->is_done = !world->tids[i];
        member->inbox_end = &member->inbox;
    }
    move_until_still(world);
    if (world->members[world->victim].is_dead)
        call_again(world);
    for (int i = 0; i < world->seats; i++)
        dismiss(&world->members[i]);
    line_free(&world->line);
    mem_free(world->traffic);
    mem_free(world->members);
}

static int any_member(const struct world *world, struct rng *rng)
{
    int instance;
    do
        instance = (int)rng_below(rng, (uint64_t)world->seats);
    while (!world->tids[instance]);
    return instance;
}

/* Members on one host, on as many hosts as they are, in even runs, or anywhere; on hosts or on
 * compute nodes. */
static void draw_members(struct world *world, struct rng *rng, bool allows_gaps)
{
    world->seats = 1 + (int)rng_below(rng, rng_below(rng, 4) ? 20 : SEATS_MAX);
    world->tids = must(mem_calloc((size_t)world->seats, sizeof(int)));
    const uint64_t layout = rng_below(rng, 5), are_nodes = rng_below(rng, 4) == 0;
    const uint64_t sites = layout == 0 ? 1 : 1 + rng_below(rng, (uint64_t)world->seats);
    const uint32_t run = layout == 1 ? 1 : 2 + (uint32_t)rng_below(rng, 15);
    for (uint32_t i = 0; i < (uint32_t)world->seats; i++) {
        const uint32_t site = layout == 1 || layout == 2 ? i / run
                                                         : (uint32_t)rng_below(rng, sites);
        const uint32_t tid = are_nodes ? tid_of_host(1) | TID_NODE | (i << 14 & TID_PLACE) | site
                                       : tid_of_host(1 + site) | (1 + i);
        world->tids[i] = allows_gaps && i > 0 && rng_chance(rng, SEATS_FREE_PPM) ? 0 : (int)tid;
    }
}

static void draw_size(struct call *call, struct rng *rng)
{
    const bool is_long = rng_below(rng, 2);
    const bool has_one_part = is_reduction(call) || call->operation == PLAN_BROADCAST;
    call->item_bytes = is_long ? ITEM_BYTES_MAX : sizeof(struct item);
    call->count = 1 + rng_below(rng, is_long && has_one_part ? 200 >> 3 * rng_below(rng, 2) : 4);
    if (is_long && !has_one_part && rng_below(rng, 2))
        call->item_bytes = PLAN_CHUNK_BYTES;
    call->is_whole = is_reduction(call) && rng_below(rng, 3) == 0;
    call->is_ordered = call->operation == PLAN_ALLREDUCE && rng_below(rng, 2);
}

static enum plan_operation draw_operation(struct rng *rng)
{
    static const enum plan_operation operations[] = {
        PLAN_ALLREDUCE, PLAN_ALLREDUCE, PLAN_ALLGATHER, PLAN_ALLTOALL, PLAN_ALLGATHERV,
        PLAN_ALLTOALLV, PLAN_ALLREDUCE, PLAN_BROADCAST, PLAN_GATHERV,  PLAN_SCATTERV};
    return operations[rng_below(rng, ARRAY_LEN(operations))];
}

/* Gives each member a host of its own. Only ordered calls must keep their bits. */
static void scatter_members(struct world *world)
{
    for (uint32_t i = 0; i < (uint32_t)world->seats; i++)
        world->tids[i] = world->tids[i] ? (int)(tid_of_host(1 + i) | 1) : 0;
    for (int i = 0; i < CALLS_MAX; i++)
        world->bits[i] = world->calls[i].is_ordered ? world->bits[i] : 0;
}

/* The victim expects too much if it takes a part of another member, or else names another root. */
static void differ_with_root(struct world *world, const struct call *usual)
{
    struct call *other = &world->other_call;
    const bool is_root = world->victim == usual->root;
    if (usual->operation == PLAN_SCATTERV && !is_root) {
        other->miscounted = 1 + usual->root;
    } else if (usual->operation == PLAN_SCATTERV || !is_root) {
        *other = *usual;
        other->root = (usual->root + 1) % world->seats;
    }
}

static void draw_fault(struct world *world, struct rng *rng, bool has_gaps)
{
    world->fault = (enum fault)rng_below(rng, FAULTS);
    world->victim = any_member(world, rng);
    world->faulty_call = (int)rng_below(rng, CALLS_MAX - 1);
    world->sends_left = rng_below(rng, rng_below(rng, 2) ? 12 : 60);
    const struct call *usual = &world->calls[world->faulty_call];
    struct call *other = &world->other_call;
    *other = *usual;
    if (!has_gaps && rng_below(rng, 3) == 0)
        other->operation = draw_operation(rng);
    draw_size(other, rng);
    other->count += other->count == usual->count;
    if (plan_is_uneven(usual->operation) && other->operation == usual->operation) {
        *other = *usual;
        other->miscounted = 1 + (world->victim + 1) % world->seats;
    }
    if (plan_has_root(usual->operation) && other->operation == usual->operation)
        differ_with_root(world, usual);
    if (world->fault == FAULT_OTHER_CALL && (has_gaps || world->seats == 1))
        world->fault = FAULT_NONE; /* there may be nobody to differ from */
    world->lacks_memory = rng_below(rng, 3) == 0;
}

/* Copies a world that has not been played. The members of the copy know whether all have a core. */
static struct world copy_with_experience(const struct world *world)
{
    struct world copy = *world;
    copy.tids = must(mem_calloc((size_t)world->seats, sizeof(int)));
    memcpy(copy.tids, world->tids, (size_t)world->seats * sizeof(int));
    copy.know_cores = true;
    return copy;
}

void sim_plans_run(uint64_t seed, struct sim_plans_outcome *outcome)
{
    struct world world = {.call_count = CALLS_MAX, .is_hesitant = true, .outcome = outcome};
    struct rng rng;
    *outcome = (struct sim_plans_outcome){0};
    rng_seed(&rng, seed);
    rng_split(&rng, 1, &world.chance);
    const bool has_gaps = rng_below(&rng, 6) == 0;
    draw_members(&world, &rng, has_gaps);
    for (struct call *call = world.calls; call < world.calls + CALLS_MAX; call++) {
        call->operation = has_gaps ? PLAN_ALLREDUCE : draw_operation(&rng);
        call->root = any_member(&world, &rng);
        draw_size(call, &rng);
    }
    draw_fault(&world, &rng, has_gaps);
    struct world experienced = copy_with_experience(&world);
    world.without_core = rng_below(&rng, 6) == 0 ? 1 + any_member(&world, &rng) : 0;
    play(&world);
    if (world.fault == FAULT_NONE) { /* other interleavings and plans must give the same bits */
        memcpy(experienced.bits, world.bits, sizeof(world.bits));
        world.starts_in_fallback = true;
        play(&world);
        world.starts_in_fallback = false;
        scatter_members(&world);
        play(&world);
    }
    play(&experienced); /* a fault must also strike members that have made many calls */
    mem_free(experienced.tids);
    mem_free(world.tids);
}

void sim_plans_measure(const struct sim_plans_call *call, struct sim_plans_outcome *outcome)
{
    struct world world = {.seats = call->members,
                          .call_count = 1,
                          .know_cores = true,
                          .without_core = !call->has_cores,
                          .outcome = outcome};
    *outcome = (struct sim_plans_outcome){0};
    world.tids = must(mem_calloc((size_t)world.seats, sizeof(int)));
    for (int i = 0; i < world.seats; i++)
        world.tids[i] = (int)tid_of_host((uint32_t)(1 + call->hosts[i])) | (1 + i);
    size_t item_bytes = call->bytes;
    if (call->operation == PLAN_ALLREDUCE || call->operation == PLAN_BROADCAST)
        item_bytes = MIN_OF(MAX_OF(call->bytes / MEASURED_ITEMS, sizeof(double)), PLAN_CHUNK_BYTES);
    world.calls[0] = (struct call){.operation = call->operation,
                                   .count = call->bytes / item_bytes,
                                   .item_bytes = item_bytes,
                                   .is_ordered = call->is_ordered,
                                   .is_even = true};
    play(&world);
    mem_free(world.tids);
}
