/* SPDX-License-Identifier: BSD-3-Clause */
/* The algorithms, each as the steps of one member. */
#include "collective/plan.h"

#include "base/check.h"
#include "base/mem.h"

#include <string.h>

enum {
    HALVING_BYTES_MIN = 16 * 1024,
    MESSAGE_BYTES = 64 * 1024 * 1024, /* far below the limit of a message, in any encoding */
    BRUCK_BYTES_MAX = 256,
    GATHERED_BYTES_MAX = 1024, /* of all parts of an ordered allreduce: less than a packet */
    /* A message in shared memory costs less than a round, in which a member may lose its processor.
     * So there four members exchange at once, and up to SPREAD_MEMBERS_MAX need no leader. */
    NEAR_RADIX = 4,
    SPREAD_MEMBERS_MAX = 64,
    ROUNDS_MAX = 32
};

/* This member's place in a tree. Each subtree is a range of positions that begins with its root. */
struct family {
    int parent; /* -1 = none */
    int count;
    int children[NEAR_RADIX + 2]; /* ascending, and then the end of this member's subtree */
};

/* A *station* is a site, or else one member of the only site. Its first member is its leader. */
struct planner {
    struct plan *plan;
    struct plan_task task;
    int members; /* of its line */
    bool has_failed;
    bool is_spread;               /* each member is a station */
    bool is_flat;                 /* positions follow the instances, whatever the sites */
    size_t *starts[PLAN_BUFFERS]; /* of uneven parts, and then their end; else NULL */
    int stations;
    int station; /* of this member */
    int core;    /* so many stations exchange; each other one is a child of its neighbour */
    struct family family;
    struct span {
        size_t first, end;
    } sent[PLAN_BUFFERS]; /* covers the items sent since the last step that reclaims */
};

/* ---- steps ---- */

static bool grow_plan(struct plan *plan)
{
    struct plan_step *steps = mem_calloc(2 * plan->capacity, sizeof(*steps));
    if (!steps)
        return false;
    memcpy(steps, plan->steps, plan->count * sizeof(*steps));
    plan_free(plan);
    plan->steps = steps;
    plan->capacity *= 2;
    return true;
}

/* Notes what |step| sends. Returns true if it may write to items that have been sent. */
static bool must_reclaim(struct planner *planner, const struct plan_step *step)
{
    const struct plan_place place = step->kind == PLAN_SEND ? step->from : step->to;
    const size_t end = place.first + step->count;
    struct span *sent = &planner->sent[place.buffer];
    if (step->kind == PLAN_SEND) {
        sent->first = sent->end ? MIN_OF(sent->first, place.first) : place.first;
        sent->end = MAX_OF(sent->end, end);
        return false;
    }
    if (place.first >= sent->end || end <= sent->first)
        return false;
    memset(planner->sent, 0, sizeof(planner->sent));
    return true;
}

/* Appends |step|, as several if its message would be too long. */
static void add_step(struct planner *planner, struct plan_step step)
{
    struct plan *plan = planner->plan;
    const size_t most = step.kind == PLAN_COPY ? SIZE_MAX
                                               : MESSAGE_BYTES / planner->task.item_bytes;
    if (step.to.buffer == PLAN_WORK)
        plan->work_items = MAX_OF(plan->work_items, step.to.first + step.count);
    step.reclaims = must_reclaim(planner, &step);
    plan->receives |= step.kind == PLAN_RECEIVE;
    do {
        planner->has_failed |= plan->count == plan->capacity && !grow_plan(plan);
        if (planner->has_failed)
            return;
        struct plan_step *piece = &plan->steps[plan->count++];
        *piece = step;
        piece->count = MIN_OF(step.count, most);
        piece->rest = planner->task.operation == PLAN_ALLTOALLV ? (int)step.count : 0;
        step.count -= piece->count;
        step.to.first += piece->count;
        step.from.first += piece->count;
    } while (step.count > 0);
}

static struct plan_place place_at(enum plan_buffer buffer, size_t first)
{
    return (struct plan_place){buffer, first};
}

/* The place of part number |part|. */
static struct plan_place part_at(const struct planner *planner, enum plan_buffer buffer, int part)
{
    const size_t *starts = planner->starts[buffer];
    return place_at(buffer, starts ? starts[part] : (size_t)part * planner->task.count);
}

/* The items in the parts [first, end). */
static size_t items_of(const struct planner *planner, enum plan_buffer buffer, int first, int end)
{
    return part_at(planner, buffer, end).first - part_at(planner, buffer, first).first;
}

static int instance_at(const struct planner *planner, int position)
{
    const struct line *line = planner->task.line;
    return line->instances[planner->is_flat ? line->ranked[position] : position];
}

/* Lays out parts of |counts| in |buffer|, by instance or in the order of the line. */
static void lay_out_parts(struct planner *planner, enum plan_buffer buffer, const int *counts)
{
    const int members = planner->members;
    size_t *starts = planner->starts[buffer] = mem_calloc((size_t)members + 1, sizeof(*starts));
    planner->has_failed |= !starts;
    for (int i = 0; starts && i < members; i++)
        starts[i + 1] = starts[i] +
                        (size_t)counts[buffer == PLAN_WORK ? instance_at(planner, i) : i];
}

/* Sends from or receives to |place|. */
static void add_message(struct planner *planner, enum plan_kind kind, int position,
                        struct plan_place place, size_t count)
{
    struct plan_step step = {.kind = kind, .peer = instance_at(planner, position), .count = count};
    if (kind == PLAN_SEND)
        step.from = place;
    else
        step.to = place;
    add_step(planner, step);
}

static void add_send(struct planner *planner, int position, struct plan_place from, size_t count)
{
    add_message(planner, PLAN_SEND, position, from, count);
}

static void add_receive(struct planner *planner, int position, struct plan_place to, size_t count)
{
    add_message(planner, PLAN_RECEIVE, position, to, count);
}

static void add_copy(struct planner *planner, struct plan_place to, struct plan_place from,
                     size_t count)
{
    if (count > 0)
        add_step(planner,
                 (struct plan_step){.kind = PLAN_COPY, .to = to, .from = from, .count = count});
}

/* Combines the whole part at |from| into that at |to|. */
static void add_combine(struct planner *planner, struct plan_place to, struct plan_place from)
{
    if (planner->task.count > 0)
        add_step(planner, (struct plan_step){.kind = PLAN_COPY,
                                             .combines = true,
                                             .to = to,
                                             .from = from,
                                             .count = planner->task.count});
}

static bool can_combine_on_arrival(const struct planner *planner)
{
    const struct plan_task *task = &planner->task;
    return !task->is_whole || task->count <= PLAN_CHUNK_BYTES / task->item_bytes;
}

/* Receives items from |position| and combines them into |to|. */
static void add_combining_receive(struct planner *planner, int position, struct plan_place to,
                                  size_t count)
{
    if (can_combine_on_arrival(planner)) {
        add_step(planner, (struct plan_step){.kind = PLAN_RECEIVE,
                                             .peer = instance_at(planner, position),
                                             .combines = true,
                                             .to = to,
                                             .count = count});
        return;
    }
    add_receive(planner, position, part_at(planner, PLAN_WORK, 1), count);
    add_combine(planner, to, part_at(planner, PLAN_WORK, 1));
}

static bool is_longer(const struct planner *planner, size_t bytes)
{
    return planner->task.count > bytes / planner->task.item_bytes;
}

/* ---- trees ---- */

static int leader_of(const struct planner *planner, int station)
{
    return planner->is_spread ? station : planner->task.line->starts[station];
}

static int find_station(const struct planner *planner)
{
    int low = 0, high = planner->stations;
    while (high - low > 1) {
        const int middle = (low + high) / 2;
        if (leader_of(planner, middle) <= planner->task.position)
            low = middle;
        else
            high = middle;
    }
    return low;
}

/* The size of a full subtree below the root of [first, end). */
static int share_of_child(int first, int end)
{
    const int share = (end - first + NEAR_RADIX - 2) / NEAR_RADIX;
    return MAX_OF(share, 1);
}

/* Finds this member's family in the tree of its station, which has the width NEAR_RADIX. Returns
 * true for the leader. */
static bool join_station(struct planner *planner)
{
    struct family *family = &planner->family;
    const int own = planner->task.position;
    planner->station = find_station(planner);
    int first = leader_of(planner, planner->station);
    int end = leader_of(planner, planner->station + 1);
    int share = share_of_child(first, end);
    *family = (struct family){.parent = -1};
    while (first != own) {
        family->parent = first;
        first += 1 + (own - first - 1) / share * share;
        end = MIN_OF(end, first + share);
        share = share_of_child(first, end);
    }
    for (int child = first + 1; child < end; child += share)
        family->children[family->count++] = child;
    family->children[family->count] = end;
    return family->parent < 0;
}

/* ---- the core: stations that exchange in rounds ---- */

/* In a round, |radix| stations of the core exchange with each other. They are |span| apart. */
struct round {
    int first;
    int span;
    int radix;
    int own; /* this station's number among them */
};

/* The first position of station |index| of the core, or for |core| the end of the line. */
static int core_position(const struct planner *planner, int index)
{
    return leader_of(planner, index + MIN_OF(index, planner->stations - planner->core));
}

static int partner_at(const struct planner *planner, const struct round *round, int number)
{
    return core_position(planner, round->first + number * round->span);
}

/* The number of the |turn|th partner. Each station begins with a different partner. */
static int number_in_turn(const struct round *round, int turn)
{
    return (round->own + turn) % round->radix;
}

static bool is_one_small_site(const struct line *line)
{
    return line->sites == 1 && line->members <= SPREAD_MEMBERS_MAX;
}

/* Finds this member's family, and its |rounds| if it has no parent. Returns their number. */
static int join_core(struct planner *planner, struct round *rounds)
{
    struct family *family = &planner->family;
    const struct line *line = planner->task.line;
    planner->is_spread = planner->is_flat || is_one_small_site(line);
    planner->stations = planner->is_spread ? line->members : line->sites;
    const int radix = planner->is_spread && !planner->is_flat ? NEAR_RADIX : 2;
    planner->core = planner->stations <= radix ? planner->stations : radix;
    while (2 * planner->core <= planner->stations)
        planner->core *= 2;
    if (!join_station(planner))
        return 0;
    const int station = planner->station, pairs = planner->stations - planner->core;
    if (station < 2 * pairs && station % 2) {
        family->parent = leader_of(planner, station - 1);
        return 0;
    }
    if (station < 2 * pairs)
        family->children[++family->count] = leader_of(planner, station + 2);
    const int index = station - MIN_OF(station / 2, pairs);
    int count = 0;
    for (int span = 1; span < planner->core; span *= radix) {
        const int width = MIN_OF(radix, planner->core / span), own = index / span % width;
        rounds[count++] = (struct round){index - own * span, span, width, own};
    }
    return count;
}

/* Passes the |count| items of |buffer| from the core down to all other members. */
static void hand_down(struct planner *planner, enum plan_buffer buffer, size_t count)
{
    const struct family *family = &planner->family;
    if (family->parent >= 0)
        add_receive(planner, family->parent, place_at(buffer, 0), count);
    for (int i = family->count; i-- > 0;)
        add_send(planner, family->children[i], place_at(buffer, 0), count);
}

/* ---- allreduce ---- */

/* Combines the part of station |number| into |to|. This station's own is in PLAN_WORK. */
static void add_station(struct planner *planner, const struct round *round, int number,
                        struct plan_place to)
{
    if (number == round->own)
        add_combine(planner, to, place_at(PLAN_WORK, 0));
    else
        add_combining_receive(planner, partner_at(planner, round, number), to, planner->task.count);
}

/* All stations of the round combine the same parts in the same order, and so get the same bits.
 * In an ordered allreduce four stations combine as they would in two rounds of two. */
static void double_round(struct planner *planner, const struct round *round)
{
    const size_t count = planner->task.count;
    const struct plan_place result = place_at(PLAN_RESULT, 0);
    const bool has_pairs = planner->task.is_ordered && round->radix == 4;
    for (int turn = 1; turn < round->radix; turn++)
        add_send(planner, partner_at(planner, round, number_in_turn(round, turn)), result, count);
    if (round->own > 0) {
        add_copy(planner, place_at(PLAN_WORK, 0), result, count);
        add_receive(planner, partner_at(planner, round, 0), result, count);
    }
    for (int number = 1; number < (has_pairs ? 2 : round->radix); number++)
        add_station(planner, round, number, result);
    if (!has_pairs)
        return;
    const struct plan_place pair = part_at(planner, PLAN_WORK, round->own == 2 ? 0 : 2);
    if (round->own != 2)
        add_receive(planner, partner_at(planner, round, 2), pair, count);
    add_station(planner, round, 3, pair);
    add_combine(planner, result, pair);
}

/* The share of station |number| of the round in |range|. */
static struct plan_range share_of(struct plan_range range, const struct round *round, int number)
{
    const size_t each = range.count / (size_t)round->radix, skipped = each * (size_t)number;
    return (struct plan_range){range.first + skipped,
                               number + 1 < round->radix ? each : range.count - skipped};
}

/* Each round leaves a station with its share of the range, combined. The way back collects them. */
static void halve_and_double(struct planner *planner, const struct round *rounds, int count)
{
    struct plan_range ranges[ROUNDS_MAX + 1] = {{0, planner->task.count}};
    for (int i = 0; i < count; i++) {
        const struct round *round = &rounds[i];
        const struct plan_range mine = ranges[i + 1] = share_of(ranges[i], round, round->own);
        for (int turn = 1; turn < round->radix; turn++) {
            const struct plan_range share = share_of(ranges[i], round, number_in_turn(round, turn));
            add_send(planner, partner_at(planner, round, number_in_turn(round, turn)),
                     place_at(PLAN_RESULT, share.first), share.count);
        }
        for (int turn = round->radix - 1; turn > 0; turn--)
            add_combining_receive(planner, partner_at(planner, round, number_in_turn(round, turn)),
                                  place_at(PLAN_RESULT, mine.first), mine.count);
    }
    for (int i = count; i-- > 0;) {
        const struct round *round = &rounds[i];
        for (int turn = 1; turn < round->radix; turn++)
            add_send(planner, partner_at(planner, round, number_in_turn(round, turn)),
                     place_at(PLAN_RESULT, ranges[i + 1].first), ranges[i + 1].count);
        for (int turn = round->radix - 1; turn > 0; turn--) {
            const struct plan_range share = share_of(ranges[i], round, number_in_turn(round, turn));
            add_receive(planner, partner_at(planner, round, number_in_turn(round, turn)),
                        place_at(PLAN_RESULT, share.first), share.count);
        }
    }
}

static bool is_halved(const struct planner *planner)
{
    return !planner->task.is_whole && is_longer(planner, HALVING_BYTES_MIN);
}

static void combine_on_the_way(struct planner *planner)
{
    const struct family *family = &planner->family;
    const size_t count = planner->task.count;
    struct round rounds[ROUNDS_MAX];
    const int round_count = join_core(planner, rounds);
    for (int i = 0; i < family->count; i++)
        add_combining_receive(planner, family->children[i], place_at(PLAN_RESULT, 0), count);
    if (family->parent >= 0)
        add_send(planner, family->parent, place_at(PLAN_RESULT, 0), count);
    if (is_halved(planner)) {
        halve_and_double(planner, rounds, round_count);
    } else {
        for (int i = 0; i < round_count; i++)
            double_round(planner, &rounds[i]);
    }
    hand_down(planner, PLAN_RESULT, count);
}

/* An allreduce of no items. */
static void plan_nothing(struct planner *planner)
{
    const struct plan_task task = planner->task;
    planner->task.count = 0;
    planner->task.is_ordered = false;
    combine_on_the_way(planner);
    planner->task = task;
}

/* ---- allgather ---- */

/* Receives the parts of each child's subtree. */
static void receive_subtrees(struct planner *planner, enum plan_buffer buffer)
{
    const int *children = planner->family.children;
    for (int i = 0; i < planner->family.count; i++)
        add_receive(planner, children[i], part_at(planner, buffer, children[i]),
                    items_of(planner, buffer, children[i], children[i + 1]));
}

/* Copies all parts from the order of the line into that of the instances. */
static void sort_into_result(struct planner *planner)
{
    for (int i = 0; i < planner->members; i++)
        add_copy(planner, part_at(planner, PLAN_RESULT, instance_at(planner, i)),
                 part_at(planner, PLAN_WORK, i), items_of(planner, PLAN_WORK, i, i + 1));
}

/* Moves the parts that station |number| of the round has at its beginning. */
static void move_holdings(struct planner *planner, enum plan_kind kind, int position,
                          enum plan_buffer buffer, const struct round *round, int number)
{
    const int index = (round->first / round->span + number) * round->span;
    const int first = core_position(planner, index);
    add_message(planner, kind, position, part_at(planner, buffer, first),
                items_of(planner, buffer, first, core_position(planner, index + round->span)));
}

static bool is_by_instance(const struct line *line)
{
    for (int i = 0; line->sites > 1 && i < line->members; i++) {
        if (line->instances[i] != i)
            return false;
    }
    return true;
}

/* Brings all parts into |buffer| of the core, in the order of the line. */
static void collect_parts(struct planner *planner, enum plan_buffer buffer, enum plan_buffer source)
{
    const struct family *family = &planner->family;
    const int own = planner->task.position;
    struct round rounds[ROUNDS_MAX];
    const int round_count = join_core(planner, rounds);
    add_copy(planner, part_at(planner, buffer, own), place_at(source, 0),
             items_of(planner, buffer, own, own + 1));
    receive_subtrees(planner, buffer);
    if (family->parent >= 0)
        add_send(planner, family->parent, part_at(planner, buffer, own),
                 items_of(planner, buffer, own, family->children[family->count]));
    for (const struct round *round = rounds; round < rounds + round_count; round++) {
        for (int turn = 1; turn < round->radix; turn++)
            move_holdings(planner, PLAN_SEND,
                          partner_at(planner, round, number_in_turn(round, turn)), buffer, round,
                          round->own);
        for (int turn = round->radix - 1; turn > 0; turn--)
            move_holdings(planner, PLAN_RECEIVE,
                          partner_at(planner, round, number_in_turn(round, turn)), buffer, round,
                          number_in_turn(round, turn));
    }
}

static void plan_allgather(struct planner *planner)
{
    const enum plan_buffer buffer = is_by_instance(planner->task.line) ? PLAN_RESULT : PLAN_WORK;
    collect_parts(planner, buffer, PLAN_DATA);
    hand_down(planner, buffer, items_of(planner, buffer, 0, planner->members));
    if (buffer == PLAN_WORK)
        sort_into_result(planner);
}

/* ---- the order of an allreduce ---- */

bool plan_can_order_freely(const struct line *line, size_t part_bytes)
{
    return part_bytes <= GATHERED_BYTES_MAX / (size_t)line->members;
}

static struct plan_place part_of_rank(const struct planner *planner, int rank)
{
    return part_at(planner, PLAN_WORK, planner->task.line->ranked[rank]);
}

/* Combines all parts in this member, in the order that they would have if each were a station. */
static void combine_collected(struct planner *planner)
{
    const int members = planner->members;
    int core = 1;
    while (2 * core <= members)
        core *= 2;
    const int pairs = members - core;
    for (int i = 0; i < pairs; i++)
        add_combine(planner, part_of_rank(planner, 2 * i), part_of_rank(planner, 2 * i + 1));
    for (int span = 1; span < core; span *= 2) {
        for (int i = 0; i < core; i += 2 * span)
            add_combine(planner, part_of_rank(planner, i + MIN_OF(i, pairs)),
                        part_of_rank(planner, i + span + MIN_OF(i + span, pairs)));
    }
    add_copy(planner, place_at(PLAN_RESULT, 0), part_of_rank(planner, 0), planner->task.count);
}

static void combine_by_rank(struct planner *planner)
{
    const int position = planner->task.position;
    planner->is_flat = true;
    planner->task.position = 0;
    while (planner->task.line->ranked[planner->task.position] != position)
        planner->task.position++;
    combine_on_the_way(planner);
    planner->is_flat = false;
    planner->task.position = position;
}

static void plan_allreduce(struct planner *planner)
{
    const struct plan_task *task = &planner->task;
    if (!task->is_ordered || task->line->sites == task->line->members ||
        (is_one_small_site(task->line) && !is_halved(planner))) {
        combine_on_the_way(planner);
    } else if (!is_longer(planner, GATHERED_BYTES_MAX / (size_t)task->line->members)) {
        collect_parts(planner, PLAN_WORK, PLAN_RESULT);
        if (planner->family.parent < 0)
            combine_collected(planner);
        hand_down(planner, PLAN_RESULT, task->count);
    } else {
        plan_nothing(planner);
        combine_by_rank(planner);
    }
    if (task->closes)
        plan_nothing(planner);
}

/* ---- alltoall ---- */

/* The position that is |distance| behind this member's, in a circle. */
static int position_behind(const struct planner *planner, int distance)
{
    const int members = planner->members;
    return (planner->task.position + members + distance) % members;
}

static struct plan_place part_of(const struct planner *planner, enum plan_buffer buffer,
                                 int distance)
{
    return part_at(planner, buffer, instance_at(planner, position_behind(planner, distance)));
}

static size_t count_of(const struct planner *planner, enum plan_buffer buffer, int distance)
{
    const int instance = instance_at(planner, position_behind(planner, distance));
    return items_of(planner, buffer, instance, instance + 1);
}

/* An empty part is sent too, since its receiver may expect more. */
static void send_each_to_each(struct planner *planner)
{
    const int members = planner->members;
    for (int i = 1; i < members; i++)
        add_send(planner, position_behind(planner, i), part_of(planner, PLAN_DATA, i),
                 count_of(planner, PLAN_DATA, i));
    add_copy(planner, part_of(planner, PLAN_RESULT, 0), part_of(planner, PLAN_DATA, 0),
             count_of(planner, PLAN_DATA, 0));
    for (int i = 1; i < members; i++)
        add_receive(planner, position_behind(planner, -i), part_of(planner, PLAN_RESULT, -i),
                    count_of(planner, PLAN_RESULT, -i));
}

/* Copies the slots whose number has |bit| to the bundle behind all slots, or back. Returns the
 * items of the bundle. */
static size_t copy_slots(struct planner *planner, int bit, bool is_back)
{
    const int members = planner->members;
    int end = members;
    for (int first = bit; first < members; first += 2 * bit) {
        const int slots = MIN_OF(bit, members - first);
        const struct plan_place slot = part_at(planner, PLAN_WORK, first);
        const struct plan_place bundle = part_at(planner, PLAN_WORK, end);
        add_copy(planner, is_back ? slot : bundle, is_back ? bundle : slot,
                 items_of(planner, PLAN_WORK, 0, slots));
        end += slots;
    }
    return items_of(planner, PLAN_WORK, members, end);
}

/* Slot i has the part that must travel i positions. It does so by one jump for each bit of i. */
static void exchange_by_bruck(struct planner *planner)
{
    const int members = planner->members;
    const size_t count = planner->task.count;
    const struct plan_place bundle = part_at(planner, PLAN_WORK, members);
    for (int i = 0; i < members; i++)
        add_copy(planner, part_at(planner, PLAN_WORK, i), part_of(planner, PLAN_DATA, i), count);
    for (int bit = 1; bit < members; bit *= 2) {
        const size_t items = copy_slots(planner, bit, false);
        add_send(planner, position_behind(planner, bit), bundle, items);
        add_receive(planner, position_behind(planner, -bit), bundle, items);
        copy_slots(planner, bit, true);
    }
    for (int i = 0; i < members; i++)
        add_copy(planner, part_of(planner, PLAN_RESULT, -i), part_at(planner, PLAN_WORK, i), count);
}

static void plan_alltoall(struct planner *planner)
{
    const bool are_many = planner->members > PLAN_FEW_MEMBERS;
    if (are_many)
        plan_nothing(planner);
    if (are_many && !is_longer(planner, BRUCK_BYTES_MAX))
        exchange_by_bruck(planner);
    else
        send_each_to_each(planner);
}

static void plan_alltoallv(struct planner *planner)
{
    if (planner->members > PLAN_FEW_MEMBERS)
        plan_nothing(planner);
    send_each_to_each(planner);
    plan_nothing(planner);
}

/* ---- plans ---- */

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

bool plan_make(struct plan *plan, const struct plan_task *task)
{
    struct planner planner = {
        .plan = plan, .task = *task, .members = task->line->members, .stations = task->line->sites};
    plan->steps = plan->few;
    plan->capacity = ARRAY_LEN(plan->few);
    plan->count = plan->work_items = 0;
    plan->written_last = (struct plan_range){0};
    plan->receives = false;
    switch (task->operation) {
    case PLAN_ALLREDUCE:
        plan_allreduce(&planner);
        plan->written_last = find_written_last(plan);
        break;
    case PLAN_ALLGATHER:
        plan_allgather(&planner);
        break;
    case PLAN_ALLTOALL:
        plan_alltoall(&planner);
        break;
    case PLAN_NOTHING:
        plan_nothing(&planner);
        break;
    case PLAN_ALLGATHERV:
        lay_out_parts(&planner, PLAN_RESULT, task->counts);
        lay_out_parts(&planner, PLAN_WORK, task->counts);
        plan_allgather(&planner);
        break;
    case PLAN_ALLTOALLV:
        lay_out_parts(&planner, PLAN_RESULT, task->counts);
        lay_out_parts(&planner, PLAN_DATA, task->data_counts);
        plan_alltoallv(&planner);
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
