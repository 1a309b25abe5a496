/* SPDX-License-Identifier: BSD-3-Clause */
/* Hands a task to the algorithms of its operation. */
#include "collective/plan.h"

#include "base/check.h"
#include "base/mem.h"
#include "collective/combine.h"
#include "collective/exchange.h"
#include "collective/spread.h"

bool plan_can_order_freely(const struct line *line, size_t part_bytes)
{
    return part_bytes <= GATHERED_BYTES_MAX / (size_t)line->members;
}

static struct plan_range find_written_last(const struct plan *plan)
{
    const struct plan_range none = {0};
    const struct plan_step *last = plan->count ? &plan->steps[plan->count - 1] : NULL;
    if (!last || last->kind != PLAN_RECEIVE || last->combines || last->to.buffer != PLAN_RESULT)
        return none;
    for (const struct plan_step *step = plan->steps; step < last; step++) {
        if (step->kind != PLAN_SEND && step->to.buffer == PLAN_RESULT &&
            step->to.first < last->to.first + last->count &&
            last->to.first < step->to.first + step->count)
            return none;
    }
    return (struct plan_range){last->to.first, last->count};
}

static void meet_by_shortcut(struct planner *planner)
{
    struct edges edges;
    planner_list_shortcut_edges(planner, &edges);
    planner_meet_along(planner, &edges);
}

bool plan_make(struct plan *plan, const struct plan_task *task)
{
    struct planner planner = {
        .plan = plan, .task = *task, .members = task->line->members, .stations = task->line->sites};
    plan->steps = plan->few;
    plan->capacity = ARRAY_LEN(plan->few);
    plan->count = plan->work_items = plan->balance = 0;
    plan->written_last = (struct plan_range){0};
    plan->receives = plan->has_lean = plan->has_shortcut = plan->has_stripes = false;
    switch (task->operation) {
    case PLAN_ALLREDUCE:
        combine_allreduce(&planner);
        plan->written_last = find_written_last(plan);
        break;
    case PLAN_ALLGATHER:
        spread_allgather(&planner);
        break;
    case PLAN_ALLTOALL:
        exchange_alltoall(&planner);
        break;
    case PLAN_NOTHING:
        meet_by_shortcut(&planner);
        break;
    case PLAN_ALLGATHERV:
        planner_lay_out(&planner, PLAN_RESULT, task->counts);
        planner_lay_out(&planner, PLAN_WORK, task->counts);
        spread_allgather(&planner);
        break;
    case PLAN_ALLTOALLV:
    case PLAN_GATHERV:
    case PLAN_SCATTERV:
        planner_lay_out(&planner, PLAN_RESULT, task->counts);
        planner_lay_out(&planner, PLAN_DATA, task->data_counts);
        exchange_uneven(&planner);
        break;
    case PLAN_BROADCAST:
        spread_broadcast(&planner);
        break;
    }
    for (int i = 0; i < PLAN_BUFFERS; i++)
        mem_free(planner.starts[i]);
    return !planner.has_failed;
}

void plan_free(struct plan *plan)
{
    if (plan->steps != plan->few)
        mem_free(plan->steps);
}
