/* SPDX-License-Identifier: BSD-3-Clause */
/* Data that several ranks get, and very short blocks, follow a plan. Ranks may describe the same
 * data by different types, so such a plan moves plain bytes. A root exchanges very short blocks
 * with each other site in one *bundle*. All other blocks go straight to their receivers. */
#include "schedule/movement.h"

#include <limits.h>

/* Longer blocks gain nothing from being bundled, nor do a root's if the sites have fewer ranks. */
enum { BUNDLED_BYTES_MAX = 256, BUNDLED_RANKS_MIN = 4 };

struct region blocks_at(const struct blocks *blocks, int index)
{
    struct datatype *type = blocks->types ? blocks->types[index] : blocks->type;
    const ptrdiff_t count = blocks->counts.values ? counts_at(blocks->counts, index)
                                                  : blocks->count;
    if (count == 0)
        return region_of_bytes(blocks->items, 0);
    const ptrdiff_t offset = blocks->offsets.values ? counts_at(blocks->offsets, index)
                                                    : index * count;
    const ptrdiff_t unit = blocks->types ? 1 : type->extent;
    return (struct region){blocks->items + offset * unit, (size_t)count, type};
}

int schedule_side_size(const struct schedule *schedule)
{
    return schedule->remote_size ? schedule->remote_size : schedule->size;
}

int schedule_side_first(const struct schedule *schedule)
{
    return schedule->remote_size ? schedule->size : 0;
}

/* The rank of the other side that is |distance| after this one, in a circle. */
static int rank_after(const struct schedule *schedule, int distance)
{
    const int size = schedule_side_size(schedule);
    return (schedule->rank + size + distance) % size;
}

static bool is_own_rank(const struct schedule *schedule, int rank)
{
    return !schedule->remote_size && rank == schedule->rank;
}

/* The bytes of a dense |region|, or else scratch memory for them. */
static struct region stream_of(struct schedule *schedule, struct region region)
{
    if (region.type->is_dense)
        return region_of_bytes(region.items + region.type->true_lb, region_bytes(region));
    return schedule_scratch(schedule, region_bytes(region), datatype_byte());
}

void schedule_barrier(struct schedule *schedule)
{
    schedule_follow(schedule, &(struct plan_task){.operation = PLAN_NOTHING}, datatype_byte(), NULL,
                    NULL);
    if (!schedule->remote_size)
        return;
    static const char token = 0;
    const struct region other = schedule_scratch(schedule, 1, datatype_byte());
    if (schedule->rank == 0) {
        schedule_send(schedule, schedule->size, region_of_bytes(&token, 1));
        schedule_receive(schedule, schedule->size, other);
    }
    schedule_broadcast(schedule, other, 0);
}

void schedule_broadcast(struct schedule *schedule, struct region region, int root)
{
    if (region_bytes(region) == 0 || schedule->size == 1)
        return;
    const struct region stream = stream_of(schedule, region);
    struct plan_task task = {.operation = PLAN_BROADCAST, .count = stream.count, .root = root};
    if (schedule->rank == root)
        schedule_copy(schedule, stream, region);
    schedule_follow(schedule, &task, stream.type, stream.items, stream.items);
    if (schedule->rank != root)
        schedule_copy(schedule, region, stream);
}

static void receive_from_all(struct schedule *schedule, const struct blocks *to)
{
    for (int distance = 0; distance < schedule_side_size(schedule); distance++) {
        const int rank = rank_after(schedule, -distance);
        if (!is_own_rank(schedule, rank))
            schedule_receive(schedule, schedule_side_first(schedule) + rank, blocks_at(to, rank));
    }
}

/* With |is_reused| the blocks may change before their receivers have them. */
static void send_to_all(struct schedule *schedule, const struct blocks *from, bool is_reused)
{
    for (int distance = 0; distance < schedule_side_size(schedule); distance++) {
        const int rank = rank_after(schedule, distance);
        const int peer = schedule_side_first(schedule) + rank;
        if (is_own_rank(schedule, rank))
            continue;
        if (is_reused)
            schedule_send_copy(schedule, peer, blocks_at(from, rank));
        else
            schedule_send(schedule, peer, blocks_at(from, rank));
    }
}

void schedule_trade(struct schedule *schedule, struct region own, const struct blocks *to)
{
    for (int distance = 0; distance < schedule_side_size(schedule); distance++) {
        const int rank = rank_after(schedule, distance);
        if (!is_own_rank(schedule, rank))
            schedule_send(schedule, schedule_side_first(schedule) + rank, own);
    }
    receive_from_all(schedule, to);
}

/* ---- gather and scatter ---- */

enum way { TO_ROOT, FROM_ROOT };

static void move_block(struct schedule *schedule, bool is_sent, int peer, struct region block)
{
    if (is_sent)
        schedule_send(schedule, peer, block);
    else
        schedule_receive(schedule, peer, block);
}

/* Returns the bytes of a block if the call has bundles, and else 0. */
static size_t bundled_bytes(const struct schedule *schedule, const struct rooted *part,
                            const struct blocks *all)
{
    const int sites = schedule->line->sites;
    if (schedule->remote_size || all->is_uneven || sites == 1 ||
        schedule->size < BUNDLED_RANKS_MIN * sites)
        return 0;
    const size_t bytes = region_bytes(part->is_root ? blocks_at(all, 0) : part->own);
    return bytes <= BUNDLED_BYTES_MAX ? bytes : 0;
}

/* The blocks of the ranks at the positions from |first| to |end|, of which the first leads. */
struct bundle {
    int first, end;
    size_t block_bytes;
    struct region bytes;
};

static struct bundle bundle_of(struct schedule *schedule, int site, size_t block_bytes)
{
    const int first = schedule->line->starts[site], end = schedule->line->starts[site + 1];
    const size_t bytes = (size_t)(end - first) * block_bytes;
    return (struct bundle){first, end, block_bytes,
                           schedule_scratch(schedule, bytes, datatype_byte())};
}

static struct region bundle_at(const struct bundle *bundle, int position)
{
    return region_part(bundle->bytes, (size_t)(position - bundle->first) * bundle->block_bytes,
                       bundle->block_bytes);
}

/* The root's part for another site. */
static void move_bundle(struct schedule *schedule, enum way way, const struct bundle *bundle,
                        const struct blocks *all)
{
    const int *ranks = schedule->line->instances;
    if (way == TO_ROOT)
        schedule_receive(schedule, ranks[bundle->first], bundle->bytes);
    for (int i = bundle->first; i < bundle->end; i++) {
        if (way == TO_ROOT)
            schedule_copy(schedule, blocks_at(all, ranks[i]), bundle_at(bundle, i));
        else
            schedule_copy(schedule, bundle_at(bundle, i), blocks_at(all, ranks[i]));
    }
    if (way == FROM_ROOT)
        schedule_send(schedule, ranks[bundle->first], bundle->bytes);
}

/* The part of a site's leader. */
static void relay_bundle(struct schedule *schedule, enum way way, const struct bundle *bundle,
                         const struct rooted *part)
{
    if (way == TO_ROOT) {
        schedule_copy(schedule, bundle_at(bundle, bundle->first), part->own);
    } else {
        schedule_receive(schedule, part->root, bundle->bytes);
        schedule_copy(schedule, part->own, bundle_at(bundle, bundle->first));
    }
    for (int i = bundle->first + 1; i < bundle->end; i++)
        move_block(schedule, way == FROM_ROOT, schedule->line->instances[i], bundle_at(bundle, i));
    if (way == TO_ROOT)
        schedule_send(schedule, part->root, bundle->bytes);
}

/* Moves all blocks but the root's own. Those of its site go straight. */
static void move_bundles(struct schedule *schedule, enum way way, const struct rooted *part,
                         const struct blocks *all, size_t block_bytes)
{
    const struct line *line = schedule->line;
    const int site = line_site(line, schedule->position), first = line->starts[site];
    schedule->has_bundles = true;
    if (part->is_root) {
        for (int i = 1; i < line->sites; i++) {
            const struct bundle bundle = bundle_of(schedule, (site + i) % line->sites, block_bytes);
            move_bundle(schedule, way, &bundle, all);
        }
        for (int i = first; i < line->starts[site + 1]; i++) {
            const int rank = line->instances[i];
            if (rank != schedule->rank)
                move_block(schedule, way == FROM_ROOT, rank, blocks_at(all, rank));
        }
    } else if (site == line_site(line, line_position(line, part->root))) {
        move_block(schedule, way == TO_ROOT, part->root, part->own);
    } else if (schedule->position != first) {
        move_block(schedule, way == TO_ROOT, line->instances[first], part->own);
    } else {
        const struct bundle bundle = bundle_of(schedule, site, block_bytes);
        relay_bundle(schedule, way, &bundle, part);
    }
}

void schedule_gather(struct schedule *schedule, const struct rooted *part, const struct blocks *to)
{
    const size_t block_bytes = bundled_bytes(schedule, part, to);
    if (part->is_root && part->has_own)
        schedule_copy(schedule, blocks_at(to, schedule->rank), part->own);
    if (block_bytes > 0)
        move_bundles(schedule, TO_ROOT, part, to, block_bytes);
    else if (part->is_root)
        receive_from_all(schedule, to);
    else if (part->has_own)
        schedule_send(schedule, schedule_side_first(schedule) + part->root, part->own);
}

void schedule_scatter(struct schedule *schedule, const struct blocks *from,
                      const struct rooted *part)
{
    const size_t block_bytes = bundled_bytes(schedule, part, from);
    if (block_bytes > 0)
        move_bundles(schedule, FROM_ROOT, part, from, block_bytes);
    else if (part->is_root)
        send_to_all(schedule, from, false);
    else if (part->has_own)
        schedule_receive(schedule, schedule_side_first(schedule) + part->root, part->own);
    if (part->is_root && part->has_own)
        schedule_copy(schedule, part->own, blocks_at(from, schedule->rank));
}

/* ---- allgather ---- */

/* Blocks of different lengths need the number of bytes of each, as an int. */
static void allgather_uneven(struct schedule *schedule, struct region own, const struct blocks *to)
{
    int *counts = schedule_array(schedule, (size_t)schedule->size, sizeof(*counts));
    size_t total = 0, before = 0;
    bool is_stream = to->type->is_dense;
    for (int rank = 0; counts && rank < schedule->size; rank++) {
        const struct region block = blocks_at(to, rank);
        if (region_bytes(block) > INT_MAX) {
            schedule_copy(schedule, blocks_at(to, schedule->rank), own);
            schedule_trade(schedule, own, to);
            return;
        }
        is_stream &= block.count == 0 || block.items == to->items + total;
        counts[rank] = (int)region_bytes(block);
        before = rank == schedule->rank ? total : before;
        total += region_bytes(block);
    }
    if (total == 0)
        return;
    const struct region stream = is_stream ? region_of_bytes(to->items + to->type->true_lb, total)
                                           : schedule_scratch(schedule, total, datatype_byte());
    const struct region mine = region_part(stream, before, (size_t)counts[schedule->rank]);
    struct plan_task task = {.operation = PLAN_ALLGATHERV, .counts = counts};
    schedule_copy(schedule, mine, own);
    schedule_follow(schedule, &task, stream.type, mine.items, stream.items);
    size_t first = 0;
    for (int rank = 0; !is_stream && rank < schedule->size; first += (size_t)counts[rank++])
        schedule_copy(schedule, blocks_at(to, rank),
                      region_part(stream, first, (size_t)counts[rank]));
}

/* All of |blocks|, which are even and follow each other. */
static struct region whole_of(const struct schedule *schedule, const struct blocks *blocks)
{
    return (struct region){blocks->items, (size_t)blocks->count * (size_t)schedule->size,
                           blocks->type};
}

void schedule_allgather(struct schedule *schedule, struct region own, const struct blocks *to)
{
    const struct region block = blocks_at(to, schedule->rank);
    if (to->counts.values) {
        allgather_uneven(schedule, own, to);
        return;
    }
    struct plan_task task = {.operation = PLAN_ALLGATHER, .count = region_bytes(block)};
    if (task.count == 0)
        return;
    const struct region stream = stream_of(schedule, whole_of(schedule, to));
    const struct region mine = region_part(stream, (size_t)schedule->rank * task.count, task.count);
    schedule_copy(schedule, mine, own);
    schedule_follow(schedule, &task, stream.type, mine.items, stream.items);
    schedule_copy(schedule, whole_of(schedule, to), stream);
}

/* ---- alltoall ---- */

static void alltoall_bundled(struct schedule *schedule, const struct blocks *from,
                             const struct blocks *to)
{
    const struct region whole = whole_of(schedule, to);
    const struct region data = schedule_scratch(schedule, region_bytes(whole), datatype_byte());
    const struct region result = stream_of(schedule, whole);
    struct plan_task task = {.operation = PLAN_ALLTOALL, .count = region_bytes(blocks_at(to, 0))};
    schedule_copy(schedule, data, whole_of(schedule, from ? from : to));
    schedule_follow(schedule, &task, data.type, data.items, result.items);
    schedule_copy(schedule, whole, result);
}

static bool is_bundled(const struct schedule *schedule, const struct blocks *to)
{
    if (schedule->remote_size || to->counts.values ||
        (schedule->line->sites == 1 && schedule->size <= PLAN_FEW_MEMBERS))
        return false;
    const size_t bytes = region_bytes(blocks_at(to, 0));
    return bytes > 0 && bytes <= BUNDLED_BYTES_MAX;
}

void schedule_alltoall(struct schedule *schedule, const struct blocks *from,
                       const struct blocks *to)
{
    if (is_bundled(schedule, to)) {
        alltoall_bundled(schedule, from, to);
        return;
    }
    send_to_all(schedule, from ? from : to, !from);
    if (from && !schedule->remote_size)
        schedule_copy(schedule, blocks_at(to, schedule->rank), blocks_at(from, schedule->rank));
    receive_from_all(schedule, to);
}
