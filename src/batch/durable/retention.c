/* SPDX-License-Identifier: BSD-3-Clause */
/* A queue of items, and a position for each job that has some. */
#include "durable/retention.h"

#include "base/mem.h"

int retention_add(struct retention *retention, struct retained item)
{
    if (MEM_GROW_QUEUE(&retention->items, &retention->capacity, &retention->first,
                       &retention->end) < 0)
        return -1;
    if (!map_make(&retention->positions, item.job, sizeof(uint64_t)))
        return -1;
    item.bytes = mem_dup(item.bytes, item.length);
    if (!item.bytes)
        return -1;
    retention->items[retention->end++] = item;
    retention->output_bytes += item.output_bytes;
    return 0;
}

static bool has_item_of(const struct retention *retention, size_t from, uint64_t job)
{
    for (size_t i = from; i < retention->end; i++)
        if (retention->items[i].job == job)
            return true;
    return false;
}

/* Items before |from| are gone. Only a job that failed can have a later attempt here. */
static void forget(struct retention *retention, const struct retained *item, size_t from)
{
    uint64_t *position = map_get(&retention->positions, item->job);
    const bool is_last = item->kind == RETAINED_SUCCESS ||
                         (item->kind == RETAINED_FAILURE &&
                          !has_item_of(retention, from, item->job));
    if (is_last)
        mem_free(map_remove(&retention->positions, item->job));
    else if (position)
        *position = item->kind == RETAINED_OUTPUT ? *position + item->output_bytes : 0;
    retention->output_bytes -= item->output_bytes;
    mem_free(item->bytes);
}

void retention_release(struct retention *retention, uint64_t count)
{
    for (; retention->released_count < count && retention->first < retention->end;
         retention->released_count++) {
        retention->first++;
        forget(retention, &retention->items[retention->first - 1], retention->first);
    }
}

static bool fails_later(const struct retention *retention, size_t from)
{
    for (size_t i = from; i < retention->end; i++)
        if (retention->items[i].job == retention->items[from].job &&
            retention->items[i].kind != RETAINED_OUTPUT)
            return retention->items[i].kind == RETAINED_FAILURE;
    return false;
}

void retention_restart(struct retention *retention)
{
    size_t kept = retention->first;
    for (size_t i = retention->first; i < retention->end; i++) {
        if (fails_later(retention, i))
            forget(retention, &retention->items[i], i + 1);
        else
            retention->items[kept++] = retention->items[i];
    }
    retention->end = kept;
    retention->released_count = 0;
}

uint64_t retention_position(const struct retention *retention, uint64_t job)
{
    const uint64_t *position = map_get(&retention->positions, job);
    return position ? *position : 0;
}

void retention_fini(struct retention *retention)
{
    for (size_t i = retention->first; i < retention->end; i++)
        mem_free(retention->items[i].bytes);
    mem_free(retention->items);
    map_free_values(&retention->positions);
    *retention = (struct retention){0};
}
