/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends parts straight to their receivers, or by Bruck's algorithm. */
#include "collective/exchange.h"

#include "base/check.h"

enum { BRUCK_BYTES_MAX = 256 };

/* The position that is |distance| behind this member's, in a circle. */
static int position_behind(const struct planner *planner, int distance)
{
    const int members = planner->members;
    return (planner->task.position + members + distance) % members;
}

static struct plan_place part_of(const struct planner *planner, enum plan_buffer buffer,
                                 int distance)
{
    return planner_part(planner, buffer,
                        planner_instance(planner, position_behind(planner, distance)));
}

static size_t count_of(const struct planner *planner, enum plan_buffer buffer, int distance)
{
    const int instance = planner_instance(planner, position_behind(planner, distance));
    return planner_items(planner, buffer, instance, instance + 1);
}

/* An empty part is sent too, since its receiver may expect more. */
static void send_each_to_each(struct planner *planner)
{
    const int members = planner->members;
    for (int i = 1; i < members; i++)
        planner_send(planner, position_behind(planner, i), part_of(planner, PLAN_DATA, i),
                     count_of(planner, PLAN_DATA, i));
    planner_copy(planner, part_of(planner, PLAN_RESULT, 0), part_of(planner, PLAN_DATA, 0),
                 count_of(planner, PLAN_DATA, 0));
    for (int i = 1; i < members; i++)
        planner_receive(planner, position_behind(planner, -i), part_of(planner, PLAN_RESULT, -i),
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
        const struct plan_place slot = planner_part(planner, PLAN_WORK, first);
        const struct plan_place bundle = planner_part(planner, PLAN_WORK, end);
        planner_copy(planner, is_back ? slot : bundle, is_back ? bundle : slot,
                     planner_items(planner, PLAN_WORK, 0, slots));
        end += slots;
    }
    return planner_items(planner, PLAN_WORK, members, end);
}

/* Slot i has the part that must travel i positions. It does so by one jump for each bit of i. */
static void exchange_by_bruck(struct planner *planner)
{
    const int members = planner->members;
    const size_t count = planner->task.count;
    const struct plan_place bundle = planner_part(planner, PLAN_WORK, members);
    for (int i = 0; i < members; i++)
        planner_copy(planner, planner_part(planner, PLAN_WORK, i), part_of(planner, PLAN_DATA, i),
                     count);
    for (int bit = 1; bit < members; bit *= 2) {
        const size_t items = copy_slots(planner, bit, false);
        planner_send(planner, position_behind(planner, bit), bundle, items);
        planner_receive(planner, position_behind(planner, -bit), bundle, items);
        copy_slots(planner, bit, true);
    }
    for (int i = 0; i < members; i++)
        planner_copy(planner, part_of(planner, PLAN_RESULT, -i),
                     planner_part(planner, PLAN_WORK, i), count);
}

void exchange_alltoall(struct planner *planner)
{
    const bool are_many = planner->members > PLAN_FEW_MEMBERS;
    if (are_many)
        planner_meet(planner);
    if (are_many && !planner_is_longer(planner, BRUCK_BYTES_MAX))
        exchange_by_bruck(planner);
    else
        send_each_to_each(planner);
}

void exchange_alltoallv(struct planner *planner)
{
    if (planner->members > PLAN_FEW_MEMBERS)
        planner_meet(planner);
    send_each_to_each(planner);
    planner_meet(planner);
}
