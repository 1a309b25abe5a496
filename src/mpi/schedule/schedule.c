/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds steps, and translates the plans of the group library into steps. */
#include "schedule/schedule.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"
#include "datatype/strips.h"

struct scratch {
    struct scratch *next;
    max_align_t bytes[];
};

void schedule_clear(struct schedule *schedule)
{
    while (schedule->scratch) {
        struct scratch *next = schedule->scratch->next;
        mem_free(schedule->scratch);
        schedule->scratch = next;
    }
    schedule->count = 0;
    schedule->op = NULL;
    schedule->has_failed = schedule->has_bundles = false;
}

/* The memory also covers the padding of each item, which the program's operation may write. */
struct region schedule_scratch(struct schedule *schedule, size_t count, struct datatype *type)
{
    const ptrdiff_t last = (ptrdiff_t)(MAX_OF(count, 1) - 1) * type->extent;
    const ptrdiff_t ub = MAX_OF(type->true_lb + type->true_extent, type->lb + type->extent);
    const ptrdiff_t lb = MIN_OF(type->true_lb, type->lb);
    const ptrdiff_t low = (lb + MIN_OF(last, 0)) & -(ptrdiff_t)sizeof(max_align_t);
    struct scratch *scratch = mem_alloc(sizeof(*scratch) + (size_t)(ub + MAX_OF(last, 0) - low));
    if (!scratch) {
        schedule->has_failed = true;
        return (struct region){NULL, count, type};
    }
    scratch->next = schedule->scratch;
    schedule->scratch = scratch;
    return (struct region){(char *)scratch->bytes - low, count, type};
}

void *schedule_array(struct schedule *schedule, size_t count, size_t size)
{
    return schedule_scratch(schedule, count * size, datatype_byte()).items;
}

static void add_step(struct schedule *schedule, enum step_kind kind, int peer, struct region to,
                     struct region from)
{
    if (schedule->count == schedule->capacity &&
        MEM_GROW(&schedule->steps, &schedule->capacity, schedule->count + 1) < 0)
        schedule->has_failed = true;
    else
        schedule->steps[schedule->count++] = (struct step){kind, peer, to, from};
}

static void add_message(struct schedule *schedule, enum step_kind kind, int peer,
                        struct region region)
{
    add_step(schedule, kind, peer, region, region);
}

void schedule_send(struct schedule *schedule, int peer, struct region from)
{
    if (region_bytes(from) > 0)
        add_message(schedule, STEP_SEND, peer, from);
}

void schedule_send_copy(struct schedule *schedule, int peer, struct region from)
{
    if (region_bytes(from) > 0)
        add_message(schedule, STEP_SEND_COPY, peer, from);
}

void schedule_receive(struct schedule *schedule, int peer, struct region to)
{
    if (region_bytes(to) > 0)
        add_message(schedule, STEP_RECEIVE, peer, to);
}

static bool is_same_memory(struct region a, struct region b)
{
    if (region_bytes(a) != region_bytes(b))
        return false;
    if (a.type->is_dense && b.type->is_dense)
        return address_at(a.items, a.type->true_lb) == address_at(b.items, b.type->true_lb);
    return a.items == b.items && a.type == b.type;
}

void schedule_copy(struct schedule *schedule, struct region to, struct region from)
{
    if (region_bytes(from) > 0 && !is_same_memory(to, from))
        add_step(schedule, STEP_COPY, 0, to, from);
}

void schedule_apply(struct schedule *schedule, struct region to, struct region from)
{
    if (region_bytes(to) > 0)
        add_step(schedule, STEP_REDUCE, 0, to, from);
}

/* ---- plans ---- */

bool schedule_plan(struct schedule *schedule, struct plan_task *task, struct plan *plan)
{
    if (!task->line) {
        task->line = schedule->line;
        task->position = schedule->position;
    }
    task->skips_meeting = task->may_be_lean = task->may_shortcut = true;
    task->has_cores = schedule->has_cores;
    if (plan_make(plan, task))
        return true;
    plan_free(plan);
    schedule->has_failed = true;
    return false;
}

/* A plan combines as to = to op from, and does not use |from| again. */
static void combine(struct schedule *schedule, struct region to, struct region from)
{
    if (schedule->op->commutes) {
        schedule_apply(schedule, to, from);
    } else {
        schedule_apply(schedule, from, to);
        schedule_copy(schedule, to, from);
    }
}

/* The most items that a step receives in order to combine them. */
static size_t longest_operand(const struct plan *plan)
{
    size_t longest = 0;
    ARRAY_EACH(step, plan->steps, plan->count) {
        if (step->kind == PLAN_RECEIVE && step->combines)
            longest = MAX_OF(longest, step->count);
    }
    return longest;
}

void schedule_follow(struct schedule *schedule, struct plan_task *task, struct datatype *type,
                     char *data, char *result)
{
    struct plan plan;
    task->item_bytes = type->size;
    if (!schedule_plan(schedule, task, &plan))
        return;
    struct region buffers[PLAN_BUFFERS] = {{data, 0, type}, {result, 0, type}, {NULL, 0, type}};
    const size_t work_items = plan.work_items + longest_operand(&plan);
    if (work_items > 0)
        buffers[PLAN_WORK] = schedule_scratch(schedule, work_items, type);
    ARRAY_EACH(step, plan.steps, plan.count) {
        const struct region to = region_part(buffers[step->to.buffer], step->to.first, step->count);
        struct region from = region_part(buffers[step->from.buffer], step->from.first, step->count);
        if (step->kind == PLAN_SEND) {
            add_message(schedule, step->is_reused ? STEP_SEND_COPY : STEP_SEND, step->peer, from);
        } else if (step->combines) {
            if (step->kind == PLAN_RECEIVE) {
                from = region_part(buffers[PLAN_WORK], plan.work_items, step->count);
                schedule_receive(schedule, step->peer, from);
            }
            combine(schedule, to, from);
        } else if (step->kind == PLAN_RECEIVE) {
            add_message(schedule, STEP_RECEIVE, step->peer, to);
        } else {
            schedule_copy(schedule, to, from);
        }
    }
    plan_free(&plan);
}
