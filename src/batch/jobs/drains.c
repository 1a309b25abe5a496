/* SPDX-License-Identifier: BSD-3-Clause */
/* Withholds jobs from the workers of hosts that are drained, and counts those that they have. */
#include "jobs/drains.h"

#include "base/each.h"
#include "base/mem.h"
#include "wire/tid.h"

/* |drainer| 0 is any. */
static bool has_order(const struct drains *drains, int32_t drainer, uint64_t tid)
{
    ARRAY_EACH(order, drains->orders, drains->count)
        if ((!drainer || order->drainer == drainer) &&
            tid_host_number((uint32_t)order->host) == tid_host_number((uint32_t)tid))
            return true;
    return false;
}

static bool is_drained(const void *context, uint64_t worker)
{
    return has_order(context, 0, worker);
}

struct deletion {
    struct pvmjobs *queue;
    int32_t host;
};

static bool retire(const void *context, uint64_t worker)
{
    const struct deletion *deletion = context;
    if (tid_host_number((uint32_t)deletion->host) == tid_host_number((uint32_t)worker))
        pvmjobs_worker_drain(deletion->queue, worker);
    return false;
}

static const char *begin(struct drains *drains, struct pvmjobs *queue,
                         const struct pvmjobs_run_config *config, struct drain_order order,
                         struct arena *arena)
{
    if (!has_order(drains, order.drainer, (uint32_t)order.host)) {
        if (MEM_GROW(&drains->orders, &drains->capacity, drains->count + 1))
            return "it has no memory for the request";
        drains->orders[drains->count++] = order;
    }
    const struct drains only = {.orders = &order, .count = 1};
    const size_t jobs = pvmjobs_withhold(queue, is_drained, &only); /* only to count them */
    pvmjobs_withhold(queue, is_drained, drains);
    const char *delay = config->drain ? config->drain(config->context, order.host, true) : NULL;
    if (jobs == 0)
        return delay;
    const char *text = arena_format(arena, "%zu job%s there", jobs, jobs == 1 ? " runs" : "s run");
    return text ? text : "jobs run there";
}

static void end(struct drains *drains, struct pvmjobs *queue,
                const struct pvmjobs_run_config *config, struct drain_order which)
{
    for (size_t i = drains->count; i-- > 0;) {
        const struct drain_order order = drains->orders[i];
        if ((which.drainer && order.drainer != which.drainer) ||
            (which.host && order.host != which.host))
            continue;
        drains->orders[i] = drains->orders[--drains->count];
        if (config->drain && !has_order(drains, 0, (uint32_t)order.host))
            config->drain(config->context, order.host, false);
    }
    pvmjobs_withhold(queue, drains->count ? is_drained : NULL, drains);
}

const char *drains_follow(struct drains *drains, struct pvmjobs *queue,
                          const struct pvmjobs_run_config *config,
                          const struct run_question *question, struct arena *arena)
{
    const struct drain_order order = {question->drainer,
                                      question->job == RUN_ALL_JOBS ? 0 : (int32_t)question->job};
    if (!config->can_drain)
        return "its program does not take this request";
    if (question->order == ORDER_DRAIN)
        return begin(drains, queue, config, order, arena);
    if (question->order == ORDER_DELETED)
        pvmjobs_withhold(queue, retire, &(struct deletion){queue, order.host});
    end(drains, queue, config, order);
    return NULL;
}

void drains_fini(struct drains *drains, struct pvmjobs *queue)
{
    if (drains->count > 0)
        pvmjobs_withhold(queue, NULL, NULL);
    mem_free(drains->orders);
}
