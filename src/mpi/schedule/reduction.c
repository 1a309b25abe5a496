/* SPDX-License-Identifier: BSD-3-Clause */
/* An allreduce follows its plan, and a reduce follows that of a broadcast backwards. The others
 * combine within each site first, so that a link carries one sum for all ranks of a site. */
#include "schedule/reduction.h"

#include "base/check.h"
#include "schedule/movement.h"

/* Up to this length, the rounds of an allreduce cost less than a message from each rank. */
enum { SHORT_SCATTER_BYTES = 8 * 1024 };
/* A scan passes along a chain if that has at most one hop more than doubling, or if each site gets
 * a segment to work on. */
enum { SHORT_CHAIN_SITES = 4, SEGMENT_BYTES_MIN = 16 * 1024, SEGMENTS_PER_SITE = 4 };

static struct region scratch_like(struct schedule *schedule, struct region region)
{
    return schedule_scratch(schedule, region.count, region.type);
}

/* Lines up the ranks as if each had a site of its own, so that a plan combines them in order. */
static bool line_up_by_rank(struct schedule *schedule, struct line *line)
{
    const int size = schedule->size;
    int *ranks = schedule_array(schedule, (size_t)size + 1, sizeof(*ranks));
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
    struct plan_task task = {.operation = PLAN_BROADCAST,
                             .count = from.count,
                             .item_bytes = from.type->size,
                             .root = root};
    if (!schedule_plan(schedule, &task, &plan))
        return;
    struct region sum = from, operand = {0};
    bool may_change_sum = is_root && from.items == to.items;
    for (size_t i = plan.count; i-- > 0;) {
        const struct plan_step *step = &plan.steps[i];
        if (step->kind == PLAN_RECEIVE) {
            schedule_send(schedule, step->peer, region_part(sum, step->to.first, step->count));
            continue;
        }
        if (!may_change_sum) {
            sum = is_root ? to : scratch_like(schedule, from);
            may_change_sum = true;
            if (step->count == sum.count) { /* this saves the copy */
                schedule_receive(schedule, step->peer, sum);
                schedule_apply(schedule, sum, from);
                continue;
            }
            schedule_copy(schedule, sum, from);
        }
        operand = operand.type ? operand : scratch_like(schedule, from);
        const struct region part = region_part(operand, 0, step->count);
        schedule_receive(schedule, step->peer, part);
        schedule_apply(schedule, region_part(sum, step->from.first, step->count), part);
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

/* True if a reduce and a broadcast take one hop each. Together they have fewer messages than the
 * rounds of an allreduce, and no more hops. */
static bool has_centre(const struct schedule *schedule, struct region from)
{
    const int sites = schedule->line->sites;
    return sites > 2 && sites <= PLAN_WIDE_SITES && region_bytes(from) <= PLAN_WIDE_BYTES &&
           schedule->op->commutes;
}

void schedule_allreduce(struct schedule *schedule, struct region from, struct region to)
{
    if (region_bytes(from) == 0)
        return;
    if (schedule->remote_size) {
        schedule_reduce_across(schedule, from, schedule->size);
        if (schedule->rank == 0)
            schedule_receive(schedule, schedule->size, to);
    } else if (has_centre(schedule, from)) {
        schedule_reduce(schedule, from, to, 0);
    } else {
        allreduce_locally(schedule, from, to);
        return;
    }
    schedule_broadcast(schedule, to, 0);
}

/* ---- reduce and scatter ---- */

/* Each block has a *proxy* in each site, which combines it for that site and sends it to its taker.
 * A taker is its own proxy. Ranks are named by their positions in |line|. */
struct scattering {
    struct schedule *schedule;
    const struct line *line;
    int position, site;
    struct region from, operand;
    size_t *starts;     /* of the blocks in |from| by rank, and then their end */
    size_t overwritten; /* so many items of |from| get the result */
    int *givers;        /* room for all ranks */
};

static int proxy_of(const struct line *line, int taker, int site)
{
    const int number = taker - line->starts[line_site(line, taker)];
    return line->starts[site] + number % (line->starts[site + 1] - line->starts[site]);
}

static struct region block_of(const struct scattering *call, int taker)
{
    const size_t *start = &call->starts[call->line->instances[taker]];
    return region_part(call->from, start[0], start[1] - start[0]);
}

static void send_block(const struct scattering *call, int position, int taker)
{
    const int *ranks = call->line->instances;
    if (call->starts[ranks[taker]] < call->overwritten)
        schedule_send_copy(call->schedule, ranks[position], block_of(call, taker));
    else
        schedule_send(call->schedule, ranks[position], block_of(call, taker));
}

/* Combines the items of the first |count| givers in their order. This rank's are |own|. */
static void add_up(const struct scattering *call, int count, struct region sum, struct region own)
{
    const struct region operand = region_part(call->operand, 0, sum.count);
    for (int i = count; i-- > 0;) {
        const bool is_own = call->givers[i] == call->position, is_first = i == count - 1;
        if (!is_own)
            schedule_receive(call->schedule, call->line->instances[call->givers[i]],
                             is_first ? sum : operand);
        if (!is_first)
            schedule_apply(call->schedule, sum, is_own ? own : operand);
        else if (is_own)
            schedule_copy(call->schedule, sum, own);
    }
}

/* Does this rank's work as a proxy. Returns its site's sum of its own block, which is |sum| if that
 * is the only site. */
static struct region serve_takers(const struct scattering *call, struct region sum)
{
    const struct line *line = call->line;
    const int first = line->starts[call->site], members = line->starts[call->site + 1] - first;
    struct region own = block_of(call, call->position);
    for (int i = 0; i < members; i++)
        call->givers[i] = first + i;
    for (int taker = 0; taker < line->members; taker++) {
        const bool is_own = taker == call->position;
        if (proxy_of(line, taker, call->site) != call->position)
            continue;
        if (members == 1) {
            if (!is_own)
                send_block(call, taker, taker);
            continue;
        }
        const struct region block = block_of(call, taker);
        const struct region part = line->sites == 1 ? sum : scratch_like(call->schedule, block);
        add_up(call, members, part, block);
        if (is_own)
            own = part;
        else
            schedule_send(call->schedule, line->instances[taker], part);
    }
    return own;
}

static void scatter_sums(const struct scattering *call, struct region to)
{
    const struct line *line = call->line;
    const struct region sum = call->overwritten ? scratch_like(call->schedule, to) : to;
    for (int taker = 0; taker < line->members; taker++) {
        const int proxy = proxy_of(line, taker, call->site);
        if (proxy != call->position)
            send_block(call, proxy, taker);
    }
    const struct region own = serve_takers(call, sum);
    for (int site = 0; site < line->sites; site++)
        call->givers[site] = proxy_of(line, call->position, site);
    add_up(call, line->sites, sum, own);
    schedule_copy(call->schedule, to, sum);
}

void schedule_reduce_scatter(struct schedule *schedule, struct region from, struct region to,
                             struct counts counts)
{
    const size_t size = (size_t)schedule->size;
    size_t *starts = schedule_array(schedule, size + 1, sizeof(*starts)), longest = 0;
    if (!starts)
        return;
    starts[0] = 0;
    for (size_t rank = 0; rank < size; rank++) {
        const size_t count = counts.values ? (size_t)counts_at(counts, (ptrdiff_t)rank) : to.count;
        starts[rank + 1] = starts[rank] + count;
        longest = MAX_OF(longest, count);
    }
    if (schedule->remote_size || region_bytes(from) <= SHORT_SCATTER_BYTES) {
        const struct region all = scratch_like(schedule, from);
        schedule_allreduce(schedule, from, all);
        schedule_copy(schedule, to, region_part(all, starts[schedule->rank], to.count));
        return;
    }
    struct line by_rank;
    struct scattering call = {.schedule = schedule,
                              .line = schedule->line,
                              .position = schedule->position,
                              .from = from,
                              .operand = schedule_scratch(schedule, longest, from.type),
                              .starts = starts,
                              .overwritten = from.items == to.items ? to.count : 0,
                              .givers = schedule_array(schedule, size, sizeof(int))};
    if (!schedule->op->commutes && line_up_by_rank(schedule, &by_rank)) {
        call.line = &by_rank;
        call.position = schedule->rank;
    }
    call.site = line_site(call.line, call.position);
    if (!schedule->has_failed)
        scatter_sums(&call, to);
}

/* ---- scan ---- */

/* The ranks of a scan: those from |first| on, or else the last one of each site. */
struct row {
    int first;
    const struct line *line;
    int count, own;
};

static int rank_in(const struct row *row, int index)
{
    return row->line ? row->line->starts[index + 1] - 1 : row->first + index;
}

/* Extends |sum| by all earlier ranks, and gives their sum alone to |before|, unless that is NULL.
 * After the round of |distance|, |sum| covers twice as many ranks. */
static void scan_by_doubling(struct schedule *schedule, const struct row *row, struct region sum,
                             const struct region *before)
{
    const struct region operand = scratch_like(schedule, sum);
    for (int distance = 1; distance < row->count; distance *= 2) {
        if (row->own + distance < row->count)
            schedule_send_copy(schedule, rank_in(row, row->own + distance), sum);
        if (row->own < distance)
            continue;
        schedule_receive(schedule, rank_in(row, row->own - distance), operand);
        schedule_apply(schedule, sum, operand);
        if (before && distance == 1)
            schedule_copy(schedule, *before, operand);
        else if (before)
            schedule_apply(schedule, *before, operand);
    }
}

/* The same, where a rank passes each segment on while the next one arrives. */
static void scan_along_chain(struct schedule *schedule, const struct row *row, struct region sum,
                             struct region before)
{
    const size_t segment = MAX_OF(sum.count / SEGMENTS_PER_SITE / (size_t)row->count + 1,
                                  SEGMENT_BYTES_MIN / sum.type->size);
    for (size_t first = 0; first < sum.count; first += segment) {
        const size_t count = MIN_OF(segment, sum.count - first);
        const struct region part = region_part(sum, first, count);
        const struct region operand = region_part(before, first, count);
        if (row->own > 0) {
            schedule_receive(schedule, rank_in(row, row->own - 1), operand);
            schedule_apply(schedule, part, operand);
        }
        if (row->own + 1 < row->count)
            schedule_send(schedule, rank_in(row, row->own + 1), part);
    }
}

/* The last rank of a site has its |sum|. It extends that, and returns the sum of the earlier sites,
 * which it also gives to the others of its site. */
static struct region scan_sites(struct schedule *schedule, int site, struct region sum)
{
    const struct line *line = schedule->line;
    const struct row row = {.line = line, .count = line->sites, .own = site};
    const struct region before = scratch_like(schedule, sum);
    const int last = rank_in(&row, site);
    if (schedule->rank != last) {
        if (site > 0)
            schedule_receive(schedule, last, before);
        return before;
    }
    if (row.count <= SHORT_CHAIN_SITES ||
        region_bytes(sum) / (size_t)row.count >= SEGMENT_BYTES_MIN)
        scan_along_chain(schedule, &row, sum, before);
    else
        scan_by_doubling(schedule, &row, sum, &before);
    for (int rank = line->starts[site]; site > 0 && rank < last; rank++)
        schedule_send(schedule, rank, before);
    return before;
}

void schedule_scan(struct schedule *schedule, struct region from, struct region to,
                   bool is_exclusive)
{
    const struct line *line = schedule->line;
    if (region_bytes(from) == 0)
        return;
    const bool goes_by_site = line->sites > 1 && line->sites < line->members &&
                              line_follows_instances(line);
    const int site = goes_by_site ? line_site(line, schedule->rank) : 0;
    const int first = line->starts[site],
              end = goes_by_site ? line->starts[site + 1] : line->members;
    const struct row row = {.first = first, .count = end - first, .own = schedule->rank - first};
    const struct region sum = is_exclusive ? scratch_like(schedule, from) : to;
    schedule_copy(schedule, sum, from);
    scan_by_doubling(schedule, &row, sum, is_exclusive ? &to : NULL);
    if (!goes_by_site)
        return;
    const struct region before = scan_sites(schedule, site, sum);
    if (site == 0)
        return;
    if (is_exclusive && row.own == 0)
        schedule_copy(schedule, to, before);
    else if (is_exclusive || schedule->rank < end - 1)
        schedule_apply(schedule, to, before);
}
