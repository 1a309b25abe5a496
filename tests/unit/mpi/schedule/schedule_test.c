/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the schedules of all ranks in a drawn order, and compares their results with the definition
 * of each call. A plain send is read only when its receive takes it, which is the latest moment
 * that the runtime allows. It also counts what crosses the links between hosts. */
#include "schedule/factors.h"
#include "schedule/movement.h"
#include "schedule/reduction.h"

#include "base/check.h"
#include "base/each.h"
#include "base/rng.h"

#include "tap.h"

enum { RANKS_MAX = 70, HOST_SHIFT = 18 };
enum call {
    BARRIER,
    BROADCAST,
    GATHER,
    SCATTER,
    ALLGATHER,
    ALLGATHERV,
    ALLTOALL,
    REDUCE,
    ALLREDUCE,
    REDUCE_SCATTER,
    SCAN,
    EXSCAN,
    CALLS
};

static const char *const call_names[CALLS] = {"barrier",   "broadcast",      "gather",   "scatter",
                                              "allgather", "allgatherv",     "alltoall", "reduce",
                                              "allreduce", "reduce-scatter", "scan",     "exscan"};

struct sent {
    int from;
    int hops; /* on its arrival */
    bool is_taken;
    struct region region;
    char *copy;
};

struct rank {
    struct schedule schedule;
    size_t next;
    int hops; /* of the longest chain of messages that it has waited for */
    uint32_t *own, *result;
    struct sent *inbox;
    size_t inbox_count;
};

static struct rng rng;
static struct rank ranks[RANKS_MAX];
static struct {
    enum call call;
    int size, root, count, total;
    int counts[RANKS_MAX], offsets[RANKS_MAX];
    int hosts[RANKS_MAX]; /* by rank */
    bool is_in_place, has_cores;
    struct op op;
} job;
static struct {
    int hops, messages;
    size_t bytes_in[RANKS_MAX], bytes_out[RANKS_MAX]; /* by host */
} links;

static int below(int bound)
{
    return (int)rng_below(&rng, (uint64_t)bound);
}

/* An item is the function x -> a x + b on 16 bits. Composition does not commute. */
static uint32_t combine(uint32_t left, uint32_t right)
{
    if (job.op.commutes)
        return left + right;
    const uint32_t a = left >> 16;
    return a * (right >> 16) << 16 | (uint16_t)(a * (uint16_t)right + left);
}

static void invoke(const struct op *op, void *in, void *inout, int count, struct datatype *type)
{
    for (int i = 0; i < count; i++)
        ((uint32_t *)inout)[i] = combine(((uint32_t *)in)[i], ((uint32_t *)inout)[i]);
}

static uint32_t item_of(int rank, int index)
{
    return ((uint32_t)rank * 2654435761U + (uint32_t)index * 40503U) | 1 << 16;
}

static uint32_t reduced(int end, int index)
{
    uint32_t sum = item_of(0, index);
    for (int rank = 1; rank < end; rank++)
        sum = combine(sum, item_of(rank, index));
    return sum;
}

static struct region items(uint32_t *at, int count)
{
    return (struct region){(char *)at, (size_t)count, datatype_int()};
}

static void plan_call(struct rank *rank, int own)
{
    struct schedule *schedule = &rank->schedule;
    uint32_t *from = job.is_in_place ? rank->result : rank->own;
    const struct region in = items(from, job.count), out = items(rank->result, job.count);
    const struct blocks even = {.items = out.items, .count = job.count, .type = out.type};
    const struct blocks given = {.items = in.items, .count = job.count, .type = in.type};
    const struct blocks uneven = {.items = out.items,
                                  .counts = counts_of_ints(job.counts),
                                  .offsets = counts_of_ints(job.offsets),
                                  .type = out.type};
    const struct rooted part = {job.root, own == job.root, true,
                                items(job.call == GATHER ? rank->own : rank->result, job.count)};
    if (job.call == BARRIER)
        schedule_barrier(schedule);
    else if (job.call == BROADCAST)
        schedule_broadcast(schedule, out, job.root);
    else if (job.call == GATHER)
        schedule_gather(schedule, &part, &even);
    else if (job.call == SCATTER)
        schedule_scatter(
            schedule,
            &(struct blocks){.items = (char *)rank->own, .count = job.count, .type = in.type},
            &part);
    else if (job.call == ALLGATHER)
        schedule_allgather(schedule, items(rank->own, job.count), &even);
    else if (job.call == ALLGATHERV)
        schedule_allgather(schedule, items(rank->own, job.counts[own]), &uneven);
    else if (job.call == ALLTOALL)
        schedule_alltoall(schedule, job.is_in_place ? NULL : &given, &even);
    else if (job.call == REDUCE)
        schedule_reduce(schedule, in, out, job.root);
    else if (job.call == ALLREDUCE)
        schedule_allreduce(schedule, in, out);
    else if (job.call == REDUCE_SCATTER)
        schedule_reduce_scatter(schedule, items(from, job.total),
                                items(rank->result, job.counts[own]), counts_of_ints(job.counts));
    else
        schedule_scan(schedule, in, out, job.call == EXSCAN);
}

static void post(int own, const struct step *step)
{
    struct rank *peer = &ranks[step->peer];
    struct sent sent = {.from = own, .hops = ranks[own].hops, .region = step->from};
    if (job.hosts[own] != job.hosts[step->peer]) {
        sent.hops++;
        links.messages++;
        links.hops = MAX_OF(links.hops, sent.hops);
        links.bytes_out[job.hosts[own]] += region_bytes(step->from);
        links.bytes_in[job.hosts[step->peer]] += region_bytes(step->from);
    }
    if (step->kind == STEP_SEND_COPY) {
        sent.copy = malloc(region_bytes(step->from) + 1);
        datatype_pack(step->from.type, step->from.items, 0, sent.copy, region_bytes(step->from));
        sent.region = region_of_bytes(sent.copy, region_bytes(step->from));
    }
    struct sent *inbox = realloc(peer->inbox, (peer->inbox_count + 1) * sizeof(sent));
    if (!inbox)
        abort();
    peer->inbox = inbox;
    inbox[peer->inbox_count++] = sent;
}

static bool take(struct rank *rank, const struct step *step)
{
    for (size_t i = 0; i < rank->inbox_count; i++) {
        struct sent *sent = &rank->inbox[i];
        if (sent->is_taken || sent->from != step->peer)
            continue;
        if (region_bytes(sent->region) != region_bytes(step->to))
            return false;
        datatype_copy(step->to.type, step->to.items, sent->region.type, sent->region.items,
                      region_bytes(step->to));
        sent->is_taken = true;
        rank->hops = MAX_OF(rank->hops, sent->hops);
        return true;
    }
    return false;
}

static bool take_step(int own)
{
    struct rank *rank = &ranks[own];
    if (rank->next == rank->schedule.count)
        return false;
    const struct step *step = &rank->schedule.steps[rank->next];
    if (step->kind == STEP_RECEIVE && !take(rank, step))
        return false;
    if (step->kind == STEP_COPY)
        datatype_copy(step->to.type, step->to.items, step->from.type, step->from.items,
                      region_bytes(step->from));
    else if (step->kind == STEP_REDUCE)
        op_apply(&job.op, step->from.items, step->to.items, step->to.count, step->to.type);
    else if (step->kind != STEP_RECEIVE)
        post(own, step);
    rank->next++;
    return true;
}

/* Runs all ranks but |absent| as far as they can go. */
static void run_ranks(int absent)
{
    for (bool has_moved = true; has_moved;) {
        has_moved = false;
        for (int i = 0, first = below(job.size); i < job.size; i++) {
            const int own = (first + i) % job.size;
            for (int steps = 1 + below(20); own != absent && steps > 0 && take_step(own); steps--)
                has_moved = true;
        }
    }
}

static bool has_right_item(int own, int i)
{
    const uint32_t got = ranks[own].result[i];
    const int count = job.count, giver = count ? i / count : job.size;
    switch (job.call) {
    case BROADCAST:
        return i >= count || got == item_of(job.root, i);
    case GATHER:
        return own != job.root || giver >= job.size || got == item_of(giver, i % count);
    case SCATTER:
        return i >= count || got == item_of(job.root, own * count + i);
    case ALLGATHER:
        return giver >= job.size || got == item_of(giver, i % count);
    case ALLTOALL:
        return giver >= job.size || got == item_of(giver, own * count + i % count);
    case ALLGATHERV:
        for (int rank = 0; rank < job.size; rank++) {
            if (i >= job.offsets[rank] && i < job.offsets[rank] + job.counts[rank])
                return got == item_of(rank, i - job.offsets[rank]);
        }
        return true;
    case REDUCE_SCATTER:
        return i >= job.counts[own] || got == reduced(job.size, job.offsets[own] + i);
    case REDUCE:
        return i >= count || own != job.root || got == reduced(job.size, i);
    case ALLREDUCE:
        return i >= count || got == reduced(job.size, i);
    case SCAN:
        return i >= count || got == reduced(own + 1, i);
    case EXSCAN:
        return i >= count || own == 0 || got == reduced(own, i);
    default:
        return true;
    }
}

static bool has_blocks(enum call call)
{
    return (call >= GATHER && call <= ALLTOALL) || call == REDUCE_SCATTER;
}

static void draw_job(enum call call)
{
    job.call = call;
    job.size = 1 + below(below(4) ? 12 : RANKS_MAX);
    job.root = below(job.size);
    job.count = below(2) ? below(9) : below(has_blocks(call) ? 20000 / job.size : 6000);
    if (call >= REDUCE && !has_blocks(call) && below(call == ALLREDUCE ? 6 : 24) == 0)
        job.count += 33000;
    job.is_in_place = below(2);
    job.has_cores = below(2);
    job.op = (struct op){.commutes = below(2), .invoke = invoke};
    const int hosts = 1 + below(below(2) ? 5 : job.size);
    const bool are_blocked = below(2);
    job.total = 0;
    for (int rank = 0; rank < job.size; rank++) {
        job.hosts[rank] = are_blocked ? rank * hosts / job.size : below(hosts);
        job.offsets[rank] = job.total;
        job.total += job.counts[rank] = below(job.count + 1);
    }
}

static bool run_job(void)
{
    const enum call call = job.call;
    const int room = (has_blocks(call) ? job.size : 1) * job.count;
    int tids[RANKS_MAX];
    struct line line;
    memset(&links, 0, sizeof(links));
    for (int own = 0; own < job.size; own++)
        tids[own] = (1 + job.hosts[own]) << HOST_SHIFT | (own + 1);
    bool is_right = line_up(&line, tids, job.size);
    for (int own = 0; own < job.size; own++) {
        struct rank *rank = &ranks[own];
        *rank = (struct rank){.schedule = {.line = &line,
                                           .position = line_position(&line, own),
                                           .rank = own,
                                           .size = job.size,
                                           .has_cores = job.has_cores,
                                           .op = &job.op},
                              .own = calloc((size_t)room + 1, sizeof(uint32_t)),
                              .result = calloc((size_t)room + 1, sizeof(uint32_t))};
        for (int i = 0; i < room; i++)
            rank->own[i] = rank->result[i] = item_of(own, i);
        plan_call(rank, own);
    }
    run_ranks(job.root);
    for (int own = 0; call == BARRIER && own < job.size; own++)
        is_right &= own == job.root || ranks[own].next < ranks[own].schedule.count;
    run_ranks(-1);
    for (int own = 0; own < job.size; own++) {
        struct rank *rank = &ranks[own];
        is_right &= rank->next == rank->schedule.count;
        for (int i = 0; i < room; i += 1 + room / 64)
            is_right &= has_right_item(own, i) && rank->own[i] == item_of(own, i);
        for (size_t i = 0; i < rank->inbox_count; i++) {
            is_right &= rank->inbox[i].is_taken;
            free(rank->inbox[i].copy);
        }
        schedule_clear(&rank->schedule);
        free(rank->schedule.steps);
        free(rank->inbox);
        free(rank->own);
        free(rank->result);
    }
    line_free(&line);
    return is_right;
}

static void drawn_calls(void)
{
    for (enum call call = 0; call < CALLS; call++) {
        int seed = 0;
        for (; seed < tap_size(150, 3000); seed++) {
            rng_seed(&rng, (uint64_t)seed);
            draw_job(call);
            if (!run_job())
                break;
        }
        EQUAL(seed, tap_size(150, 3000), call_names[call]);
    }
}

/* Runs |call| for 16 consecutive ranks on each of 4 hosts. */
static bool run_on_four_hosts(enum call call, int count)
{
    job.call = call;
    job.size = 64;
    job.root = 21;
    job.count = count;
    job.total = job.size * count;
    job.is_in_place = job.has_cores = false;
    job.op = (struct op){.commutes = true, .invoke = invoke};
    for (int rank = 0; rank < job.size; rank++) {
        job.hosts[rank] = rank / 16;
        job.offsets[rank] = rank * count;
        job.counts[rank] = count;
    }
    return run_job();
}

static void short_calls_need_few_hops_and_messages(void)
{
    static const struct {
        enum call call;
        int hops, messages;
    } limits[] = {{BARRIER, 2, 8},        {BROADCAST, 1, 3}, {GATHER, 1, 3}, {SCATTER, 1, 3},
                  {ALLGATHER, 2, 8},      {ALLTOALL, 2, 8},  {REDUCE, 1, 3}, {ALLREDUCE, 2, 6},
                  {REDUCE_SCATTER, 2, 6}, {SCAN, 3, 3},      {EXSCAN, 3, 3}};
    ARRAY_EACH(limit, limits, ARRAY_LEN(limits)) {
        OK(run_on_four_hosts(limit->call, 2) && links.hops <= limit->hops &&
               links.messages <= limit->messages,
           call_names[limit->call]);
    }
}

static void long_calls_spare_the_links(void)
{
    enum { ITEMS = 32 * 1024 }; /* in all blocks together */
    static const struct {
        enum call call;
        size_t quarters; /* of these items cross the busiest link */
    } limits[] = {{BROADCAST, 4}, {ALLGATHER, 3},      {REDUCE, 4},
                  {ALLREDUCE, 6}, {REDUCE_SCATTER, 3}, {SCAN, 4}};
    ARRAY_EACH(limit, limits, ARRAY_LEN(limits)) {
        bool is_right = run_on_four_hosts(limit->call,
                                          has_blocks(limit->call) ? ITEMS / 64 : ITEMS);
        for (int host = 0; host < 4; host++)
            is_right &= MAX_OF(links.bytes_in[host], links.bytes_out[host]) <=
                        limit->quarters * ITEMS * sizeof(uint32_t) / 4;
        OK(is_right, call_names[limit->call]);
    }
}

static void shapes_of_grids(void)
{
    int factors[FACTORS_MAX];
    factors_balance(72, 2, factors);
    OK(factors[0] == 12 && factors[1] == 6 && factors[2] == 1, "72 in two dimensions");
    factors_balance(1 << 30, 40, factors);
    OK(factors[0] == 2 && factors[29] == 2 && factors[30] == 1, "more dimensions than primes");
    factors_balance(2147483647, 2, factors);
    OK(factors[0] == 2147483647 && factors[1] == 1, "the largest prime");
}

int main(void)
{
    TEST(drawn_calls);
    TEST(short_calls_need_few_hops_and_messages);
    TEST(long_calls_spare_the_links);
    TEST(shapes_of_grids);
    return tap_done();
}
