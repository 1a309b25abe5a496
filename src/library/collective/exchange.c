/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends parts straight to their receivers, or by Bruck's algorithm. */
#include "collective/exchange.h"

#include "base/check.h"
#include "base/each.h"
#include "collective/transpose.h"

enum { BRUCK_BYTES_MAX = 256 };

/* The position that is |distance| behind this member's, in a circle. */
static int position_behind(const struct planner *planner, int distance)
{
    const int members = planner->members;
    return (planner->task.position + members + distance) % members;
}

/* This member's own part in a gatherv or scatterv is the only one of its buffer. */
static bool has_one_part(const struct planner *planner, enum plan_buffer buffer)
{
    return planner->task.operation == (buffer == PLAN_DATA ? PLAN_GATHERV : PLAN_SCATTERV);
}

static int instance_behind(const struct planner *planner, int distance)
{
    return planner_instance(planner, position_behind(planner, distance));
}

/* True if |buffer| has a part for or of that member, which may be empty. */
static bool has_part(const struct planner *planner, enum plan_buffer buffer, int distance)
{
    return !plan_has_root(planner->task.operation) ||
           instance_behind(planner, has_one_part(planner, buffer) ? distance : 0) ==
               planner->task.root;
}

static struct plan_place part_of(const struct planner *planner, enum plan_buffer buffer,
                                 int distance)
{
    const int part = has_one_part(planner, buffer) ? 0 : instance_behind(planner, distance);
    return planner_part(planner, buffer, part);
}

static size_t count_of(const struct planner *planner, enum plan_buffer buffer, int distance)
{
    const int part = has_one_part(planner, buffer) ? 0 : instance_behind(planner, distance);
    return has_part(planner, buffer, distance) ? planner_items(planner, buffer, part, part + 1) : 0;
}

static void copy_own_part(struct planner *planner)
{
    planner_copy(planner, part_of(planner, PLAN_RESULT, 0), part_of(planner, PLAN_DATA, 0),
                 count_of(planner, PLAN_DATA, 0));
}

/* ---- beside the meeting ---- */

/* Two counts of one pair of members never have the same digest. */
static uint32_t digest_part(int giver, int taker, size_t count)
{
    uint64_t pair = ((uint64_t)giver << 32 | (uint64_t)taker) * UINT64_C(0x9e3779b97f4a7c15);
    pair = (pair ^ pair >> 29) * UINT64_C(0xbf58476d1ce4e5b9);
    return ((uint32_t)(pair >> 32) | 1) * ((uint32_t)count + 1);
}

static uint32_t find_balance(const struct planner *planner)
{
    const int own = planner->task.position;
    uint32_t balance = 0;
    for (int i = 1; i < planner->members; i++) {
        const int other = position_behind(planner, i);
        if (has_part(planner, PLAN_DATA, i))
            balance += digest_part(own, other, count_of(planner, PLAN_DATA, i));
        if (has_part(planner, PLAN_RESULT, i))
            balance -= digest_part(other, own, count_of(planner, PLAN_RESULT, i));
    }
    return balance;
}

enum length { SHORT, LONG };

/* Moves the part for or of that member, if it has this |length|. */
static void move_part(struct planner *planner, enum plan_kind kind, int distance,
                      enum length length)
{
    const enum plan_buffer buffer = kind == PLAN_SEND ? PLAN_DATA : PLAN_RESULT;
    const size_t count = count_of(planner, buffer, distance);
    if (count > 0 && length == (count > HOP_BYTES / planner->task.item_bytes ? LONG : SHORT))
        planner_message(planner, kind, position_behind(planner, distance),
                        part_of(planner, buffer, distance), count);
}

/* The core has the sum of all balances before anything goes down. */
static enum plan_audit audit_of(const struct edges *edges, const struct edge *edge)
{
    if (edge->way == EDGE_DOWN)
        return PLAN_NO_AUDIT;
    const bool is_last = edge + 1 == edges->items + edges->count || edge[1].way == EDGE_DOWN;
    return is_last && edge->kind == PLAN_RECEIVE ? PLAN_CHECKS_BALANCE : PLAN_PASSES_BALANCE;
}

static bool receives_from(const struct edges *edges, int position)
{
    ARRAY_EACH(edge, edges->items, edges->count) {
        if (edge->peer == position && edge->kind == PLAN_RECEIVE)
            return true;
    }
    return false;
}

/* The short part of a neighbour comes before its message of the meeting. */
static void exchange_beside_meeting(struct planner *planner)
{
    const bool is_audited = plan_is_pairwise(planner->task.operation);
    struct edges edges;
    planner_list_shortcut_edges(planner, &edges);
    planner->plan->balance = is_audited ? find_balance(planner) : 0;
    for (int i = 1; i < planner->members; i++)
        move_part(planner, PLAN_SEND, i, SHORT);
    ARRAY_EACH(edge, edges.items, edges.count) {
        if (edge->kind == PLAN_RECEIVE)
            move_part(planner, PLAN_RECEIVE, edge->peer - planner->task.position, SHORT);
        const struct plan_step step = {.kind = edge->kind,
                                       .peer = planner_instance(planner, edge->peer),
                                       .audit = is_audited ? audit_of(&edges, edge)
                                                           : PLAN_NO_AUDIT};
        planner_add(planner, step);
    }
    for (int i = 1; i < planner->members; i++)
        move_part(planner, PLAN_SEND, i, LONG);
    copy_own_part(planner);
    for (int i = 1; i < planner->members; i++) {
        if (!receives_from(&edges, position_behind(planner, -i)))
            move_part(planner, PLAN_RECEIVE, -i, SHORT);
        move_part(planner, PLAN_RECEIVE, -i, LONG);
    }
}

/* ---- after the meeting ---- */

/* An empty part is sent too, since its receiver may expect more. */
static void send_each_to_each(struct planner *planner)
{
    const int members = planner->members;
    for (int i = 1; i < members; i++)
        planner_send(planner, position_behind(planner, i), part_of(planner, PLAN_DATA, i),
                     count_of(planner, PLAN_DATA, i));
    copy_own_part(planner);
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
        planner_send_reused(planner, position_behind(planner, bit), bundle, items);
        planner_receive(planner, position_behind(planner, -bit), bundle, items);
        copy_slots(planner, bit, true);
    }
    for (int i = 0; i < members; i++)
        planner_copy(planner, part_of(planner, PLAN_RESULT, -i),
                     planner_part(planner, PLAN_WORK, i), count);
}

/* ---- the choice ---- */

/* A station that stands for two sites sends twice the bytes of Bruck's plan in each round. With one
 * member on each site, a lean plan is worth that only while those messages are short. */
static bool prefers_bruck(const struct planner *planner)
{
    const int members = planner->members;
    return planner->task.line->sites == members && planner->core < members &&
           !planner_is_longer(planner, BRUCK_BYTES_MAX) &&
           planner_is_longer(planner, HOP_BYTES / 2 / (size_t)members);
}

/* Returns false, and adds no step, if no lean plan is better or allowed. */
static bool plan_lean_alltoall(struct planner *planner, bool are_many)
{
    const int sites = planner->task.line->sites;
    if (sites == 1 || planner_is_longer(planner, HOP_BYTES) || prefers_bruck(planner))
        return false;
    const bool transposes = !planner_is_longer(planner, BRUCK_BYTES_MAX) &&
                            (are_many || 2 * sites <= planner->members) &&
                            !transpose_is_wasteful(planner);
    if (!(transposes || are_many) || !planner_choose_lean(planner))
        return false;
    if (transposes)
        transpose_parts(planner);
    else
        exchange_beside_meeting(planner);
    return true;
}

void exchange_alltoall(struct planner *planner)
{
    const bool are_many = planner->members > PLAN_FEW_MEMBERS;
    if (plan_lean_alltoall(planner, are_many))
        return;
    if (are_many)
        planner_meet(planner);
    if (are_many && !planner_is_longer(planner, BRUCK_BYTES_MAX))
        exchange_by_bruck(planner);
    else
        send_each_to_each(planner);
}

void exchange_uneven(struct planner *planner)
{
    if (planner->task.operation != PLAN_ALLTOALLV || planner_choose_lean(planner)) {
        exchange_beside_meeting(planner);
        return;
    }
    if (planner->members > PLAN_FEW_MEMBERS)
        planner_meet(planner);
    send_each_to_each(planner);
    planner_meet(planner);
}
