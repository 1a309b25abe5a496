/* SPDX-License-Identifier: BSD-3-Clause */
/* An allreduce follows its plan, and a reduce follows that of a broadcast backwards. */
#include "schedule/reduction.h"

#include "schedule/movement.h"

/* Up to this length, the rounds of an allreduce cost less than a message from each rank. */
enum { SHORT_SCATTER_BYTES = 8 * 1024 };

static struct region scratch_like(struct schedule *schedule, struct region region)
{
    return schedule_scratch(schedule, region.count, region.type);
}

/* Lines up the ranks as if each had a site of its own, so that a plan combines them in order. */
static bool line_up_by_rank(struct schedule *schedule, struct line *line)
{
    const int size = schedule->size;
    int *ranks = (int *)(void *)schedule_scratch(schedule, (size_t)size + 1, datatype_int()).items;
    for (int rank = 0; ranks && rank <= size; rank++)
        ranks[rank] = rank;
    *line = (struct line){
        .members = size, .instances = ranks, .ranked = ranks, .sites = size, .starts = ranks};
    return ranks;
}

static void allreduce_locally(struct schedule *schedule, struct region from, struct region to)
{
    struct plan_task task = {.operation = PLAN_ALLREDUCE, .count = to.count};
    struct line by_rank;
    if (!schedule->op->commutes) {
        if (!line_up_by_rank(schedule, &by_rank))
            return;
        task.line = &by_rank;
        task.position = schedule->rank;
        task.is_whole = true;
    }
    schedule_copy(schedule, to, from);
    schedule_follow(schedule, &task, to.type, to.items, to.items);
}

void schedule_reduce(struct schedule *schedule, struct region from, struct region to, int root)
{
    const bool is_root = schedule->rank == root;
    if (region_bytes(from) == 0)
        return;
    if (!schedule->op->commutes) {
        allreduce_locally(schedule, from, is_root ? to : scratch_like(schedule, from));
        return;
    }
    struct plan plan;
    struct plan_task task = {
        .operation = PLAN_BROADCAST, .count = 1, .item_bytes = 1, .root = root};
    if (!schedule_plan(schedule, &task, &plan))
        return;
    /* The first child's items arrive where the sum is to be, which saves a copy of |from|. */
    struct region sum = from, operand = {0};
    bool may_change_sum = is_root && from.items == to.items;
    for (size_t i = plan.count; i-- > 0;) {
        const int peer = plan.steps[i].peer;
        if (plan.steps[i].kind == PLAN_RECEIVE) {
            schedule_send(schedule, peer, sum);
        } else if (!may_change_sum) {
            sum = is_root ? to : scratch_like(schedule, from);
            may_change_sum = true;
            schedule_receive(schedule, peer, sum);
            schedule_apply(schedule, sum, from);
        } else {
            operand = operand.type ? operand : scratch_like(schedule, from);
            schedule_receive(schedule, peer, operand);
            schedule_apply(schedule, sum, operand);
        }
    }
    if (is_root)
        schedule_copy(schedule, to, sum);
    plan_free(&plan);
}

void schedule_reduce_across(struct schedule *schedule, struct region from, int peer)
{
    const struct region sum = schedule->rank == 0 ? scratch_like(schedule, from) : from;
    schedule_reduce(schedule, from, sum, 0);
    if (schedule->rank == 0)
        schedule_send(schedule, peer, sum);
}

void schedule_allreduce(struct schedule *schedule, struct region from, struct region to)
{
    if (region_bytes(from) == 0)
        return;
    if (!schedule->remote_size) {
        allreduce_locally(schedule, from, to);
        return;
    }
    schedule_reduce_across(schedule, from, schedule->size);
    if (schedule->rank == 0)
        schedule_receive(schedule, schedule->size, to);
    schedule_broadcast(schedule, to, 0);
}

void schedule_reduce_scatter(struct schedule *schedule, struct region from, struct region to,
                             const int *counts)
{
    const int size = schedule->size, own = schedule->rank;
    size_t before = 0;
    for (int rank = 0; rank < own; rank++)
        before += counts ? (size_t)counts[rank] : to.count;
    if (schedule->remote_size || region_bytes(from) <= SHORT_SCATTER_BYTES) {
        const struct region all = scratch_like(schedule, from);
        schedule_allreduce(schedule, from, all);
        schedule_copy(schedule, to, region_part(all, before, to.count));
        return;
    }
    const bool is_in_place = from.items == to.items;
    size_t first = 0;
    for (int rank = 0; rank < size; rank++) {
        const struct region part = region_part(from, first,
                                               counts ? (size_t)counts[rank] : to.count);
        if (rank != own && is_in_place && first < to.count)
            schedule_send_copy(schedule, rank, part);
        else if (rank != own)
            schedule_send(schedule, rank, part);
        first += part.count;
    }
    const struct region mine = region_part(from, before, to.count);
    const struct region sum = is_in_place ? scratch_like(schedule, to) : to;
    const struct region operand = scratch_like(schedule, to);
    if (own == size - 1)
        schedule_copy(schedule, sum, mine);
    else
        schedule_receive(schedule, size - 1, sum);
    for (int rank = size - 2; rank >= 0; rank--) {
        if (rank != own)
            schedule_receive(schedule, rank, operand);
        schedule_apply(schedule, sum, rank == own ? mine : operand);
    }
    schedule_copy(schedule, to, sum);
}

/* After the round of |distance|, |sum| covers twice as many ranks, of which this is the last. */
void schedule_scan(struct schedule *schedule, struct region from, struct region to,
                   bool is_exclusive)
{
    const int rank = schedule->rank;
    const struct region sum = is_exclusive ? scratch_like(schedule, from) : to;
    const struct region operand = scratch_like(schedule, from);
    schedule_copy(schedule, sum, from);
    for (int distance = 1; distance < schedule->size; distance *= 2) {
        if (rank + distance < schedule->size)
            schedule_send_copy(schedule, rank + distance, sum);
        if (rank < distance)
            continue;
        schedule_receive(schedule, rank - distance, operand);
        schedule_apply(schedule, sum, operand);
        if (is_exclusive && distance == 1)
            schedule_copy(schedule, to, operand);
        else if (is_exclusive)
            schedule_apply(schedule, to, operand);
    }
}
