/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the schedules of all ranks in a drawn order, and compares their results with the definition
 * of each call. A plain send is read only when its receive takes it, which is the latest moment
 * that the runtime allows. */
#include "schedule/factors.h"
#include "schedule/movement.h"
#include "schedule/reduction.h"

#include "base/rng.h"

#include "tap.h"

enum { RANKS_MAX = 70, HOST_SHIFT = 18 };
enum call {
    BARRIER,
    BROADCAST,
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

static const char *const call_names[CALLS] = {
    "barrier", "broadcast", "allgather",      "allgatherv", "alltoall",
    "reduce",  "allreduce", "reduce-scatter", "scan",       "exscan"};

struct sent {
    int from;
    bool is_taken;
    struct region region;
    char *copy;
};

struct rank {
    struct schedule schedule;
    size_t next;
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
    bool is_in_place;
    struct op op;
} job;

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
    const struct blocks uneven = {
        .items = out.items, .counts = job.counts, .offsets = job.offsets, .type = out.type};
    if (job.call == BARRIER)
        schedule_barrier(schedule);
    else if (job.call == BROADCAST)
        schedule_broadcast(schedule, out, job.root);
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
                                items(rank->result, job.counts[own]), job.counts);
    else
        schedule_scan(schedule, in, out, job.call == EXSCAN);
}

static void post(int own, const struct step *step)
{
    struct rank *peer = &ranks[step->peer];
    struct sent sent = {.from = own, .region = step->from};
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

/* Returns the number of items that a buffer needs. */
static int draw_job(enum call call)
{
    job.call = call;
    job.size = 1 + below(below(4) ? 12 : RANKS_MAX);
    job.root = below(job.size);
    const bool has_blocks = call == ALLGATHER || call == ALLGATHERV || call == ALLTOALL ||
                            call == REDUCE_SCATTER;
    job.count = below(2) ? below(9) : below(has_blocks ? 20000 / job.size : 6000);
    if (call == ALLREDUCE && below(6) == 0)
        job.count += 33000;
    job.is_in_place = below(2);
    job.op = (struct op){.commutes = below(2), .invoke = invoke};
    job.total = 0;
    for (int rank = 0; rank < job.size; rank++) {
        job.offsets[rank] = job.total;
        job.total += job.counts[rank] = below(job.count + 1);
    }
    return (has_blocks ? job.size : 1) * job.count;
}

static bool try_call(enum call call)
{
    const int room = draw_job(call), hosts = 1 + below(below(2) ? 5 : job.size);
    const bool are_blocked = below(2), has_cores = below(2);
    int tids[RANKS_MAX];
    struct line line;
    for (int own = 0; own < job.size; own++)
        tids[own] = (1 + (are_blocked ? own * hosts / job.size : below(hosts))) << HOST_SHIFT |
                    (own + 1);
    bool is_right = line_up(&line, tids, job.size);
    for (int own = 0; own < job.size; own++) {
        struct rank *rank = &ranks[own];
        *rank = (struct rank){.schedule = {.line = &line,
                                           .position = line_position(&line, own),
                                           .rank = own,
                                           .size = job.size,
                                           .has_cores = has_cores,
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
            if (!try_call(call))
                break;
        }
        EQUAL(seed, tap_size(150, 3000), call_names[call]);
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
    TEST(shapes_of_grids);
    return tap_done();
}
