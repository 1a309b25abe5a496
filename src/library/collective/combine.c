/* SPDX-License-Identifier: BSD-3-Clause */
/* Recursive doubling and halving, and the choice among the ways of an ordered allreduce. */
#include "collective/combine.h"

#include "base/check.h"
#include "collective/stripes.h"
#include "collective/ordered.h"
#include "collective/spread.h"

enum { HALVING_BYTES_MIN = 16 * 1024 };

static void combine_parts(struct planner *planner, struct plan_place to, struct plan_place from)
{
    planner_combine(planner, to, from, planner->task.count);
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
        planner_add(planner, (struct plan_step){.kind = PLAN_RECEIVE,
                                                .peer = planner_instance(planner, position),
                                                .combines = true,
                                                .to = to,
                                                .count = count});
        return;
    }
    planner_receive(planner, position, planner_part(planner, PLAN_WORK, 1), count);
    combine_parts(planner, to, planner_part(planner, PLAN_WORK, 1));
}

/* Combines the part of station |number| into |to|. This station's own is in PLAN_WORK. */
static void add_station(struct planner *planner, const struct round *round, int number,
                        struct plan_place to)
{
    if (number == round->own)
        combine_parts(planner, to, place_at(PLAN_WORK, 0));
    else
        add_combining_receive(planner, planner_partner(planner, round, number), to,
                              planner->task.count);
}

/* All stations of the round combine the same parts in the same order, and so get the same bits.
 * In an ordered allreduce four stations combine as they would in two rounds of two. */
static void double_round(struct planner *planner, const struct round *round)
{
    const size_t count = planner->task.count;
    const struct plan_place result = place_at(PLAN_RESULT, 0);
    const bool has_pairs = planner->task.is_ordered && round->radix == 4;
    for (int turn = 1; turn < round->radix; turn++)
        planner_send_reused(planner, planner_partner(planner, round, number_in_turn(round, turn)),
                            result, count);
    if (round->own > 0) {
        planner_copy(planner, place_at(PLAN_WORK, 0), result, count);
        planner_receive(planner, planner_partner(planner, round, 0), result, count);
    }
    for (int number = 1; number < (has_pairs ? 2 : round->radix); number++)
        add_station(planner, round, number, result);
    if (!has_pairs)
        return;
    const struct plan_place pair = planner_part(planner, PLAN_WORK, round->own == 2 ? 0 : 2);
    if (round->own != 2)
        planner_receive(planner, planner_partner(planner, round, 2), pair, count);
    add_station(planner, round, 3, pair);
    combine_parts(planner, result, pair);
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
            planner_send(planner, planner_partner(planner, round, number_in_turn(round, turn)),
                         place_at(PLAN_RESULT, share.first), share.count);
        }
        for (int turn = round->radix - 1; turn > 0; turn--)
            add_combining_receive(planner,
                                  planner_partner(planner, round, number_in_turn(round, turn)),
                                  place_at(PLAN_RESULT, mine.first), mine.count);
    }
    for (int i = count; i-- > 0;) {
        const struct round *round = &rounds[i];
        for (int turn = 1; turn < round->radix; turn++)
            planner_send(planner, planner_partner(planner, round, number_in_turn(round, turn)),
                         place_at(PLAN_RESULT, ranges[i + 1].first), ranges[i + 1].count);
        for (int turn = round->radix - 1; turn > 0; turn--) {
            const struct plan_range share = share_of(ranges[i], round, number_in_turn(round, turn));
            planner_receive(planner, planner_partner(planner, round, number_in_turn(round, turn)),
                            place_at(PLAN_RESULT, share.first), share.count);
        }
    }
}

static bool is_halved(const struct planner *planner)
{
    return !planner->task.is_whole && planner_is_longer(planner, HALVING_BYTES_MIN);
}

static void combine_on_the_way(struct planner *planner)
{
    const struct family *family = &planner->family;
    const size_t count = planner->task.count;
    struct round rounds[ROUNDS_MAX];
    const int round_count = planner_join_core(planner, rounds);
    for (int i = 0; i < family->count; i++)
        add_combining_receive(planner, family->children[i], place_at(PLAN_RESULT, 0), count);
    if (family->parent >= 0)
        planner_send(planner, family->parent, place_at(PLAN_RESULT, 0), count);
    if (is_halved(planner)) {
        halve_and_double(planner, rounds, round_count);
    } else {
        for (int i = 0; i < round_count; i++)
            double_round(planner, &rounds[i]);
    }
    planner_hand_down(planner, PLAN_RESULT, count);
}

/* ---- the order of an allreduce ---- */

static struct plan_place part_of_rank(const struct planner *planner, int rank)
{
    return planner_part(planner, PLAN_WORK, planner->task.line->ranked[rank]);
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
        combine_parts(planner, part_of_rank(planner, 2 * i), part_of_rank(planner, 2 * i + 1));
    for (int span = 1; span < core; span *= 2) {
        for (int i = 0; i < core; i += 2 * span)
            combine_parts(planner, part_of_rank(planner, i + MIN_OF(i, pairs)),
                          part_of_rank(planner, i + span + MIN_OF(i + span, pairs)));
    }
    planner_copy(planner, place_at(PLAN_RESULT, 0), part_of_rank(planner, 0), planner->task.count);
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

static void combine_without_stripes(struct planner *planner)
{
    const struct plan_task *task = &planner->task;
    if (!task->is_ordered || task->line->sites == task->line->members ||
        (planner_is_one_small_site(planner) && !is_halved(planner))) {
        combine_on_the_way(planner);
    } else if (!planner_is_longer(planner, GATHERED_BYTES_MAX / (size_t)task->line->members)) {
        spread_collect(planner, PLAN_WORK, PLAN_RESULT);
        if (planner->family.parent < 0)
            combine_collected(planner);
        planner_hand_down(planner, PLAN_RESULT, task->count);
    } else if (task->line->sites == 1 || !ordered_allreduce(planner, is_halved(planner))) {
        planner_meet(planner);
        combine_by_rank(planner);
    }
}

void combine_allreduce(struct planner *planner)
{
    const struct plan_task *task = &planner->task;
    if (!stripes_allreduce(planner))
        combine_without_stripes(planner);
    if (task->closes)
        planner_meet(planner);
}
