/* SPDX-License-Identifier: BSD-3-Clause */
/* Appends steps, and finds a member's partners in the meeting. */
#include "collective/planner.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"

#include <string.h>

enum { MESSAGE_BYTES = 64 * 1024 * 1024 }; /* far below the limit of a message, in any encoding */

void *planner_allocate(struct planner *planner, int count, size_t size)
{
    void *memory = mem_calloc((size_t)count, size);
    planner->has_failed |= !memory;
    return memory;
}

struct plan_place planner_reserve(struct planner *planner, size_t count)
{
    planner->plan->work_items += count;
    return place_at(PLAN_WORK, planner->plan->work_items - count);
}

bool planner_choose_lean(struct planner *planner)
{
    planner->plan->has_lean = true;
    return planner->task.may_be_lean;
}

/* ---- steps ---- */

static bool grow_plan(struct plan *plan)
{
    struct plan_step *steps = mem_calloc(2 * plan->capacity, sizeof(*steps));
    if (!steps)
        return false;
    memcpy(steps, plan->steps, plan->count * sizeof(*steps));
    if (plan->steps != plan->few)
        mem_free(plan->steps);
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

void planner_add(struct planner *planner, struct plan_step step)
{
    struct plan *plan = planner->plan;
    const size_t most = step.kind == PLAN_COPY
                            ? SIZE_MAX
                            : MAX_OF(MESSAGE_BYTES / planner->task.item_bytes, 1);
    if (planner->task.skips_meeting && step.count == 0 && planner->task.operation != PLAN_NOTHING)
        return;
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
        piece->rest = plan_is_pairwise(planner->task.operation) ? (int)step.count : 0;
        step.count -= piece->count;
        step.to.first += piece->count;
        step.from.first += piece->count;
    } while (step.count > 0);
}

struct plan_place planner_part(const struct planner *planner, enum plan_buffer buffer, int part)
{
    const size_t *starts = planner->starts[buffer];
    return place_at(buffer, starts ? starts[part] : (size_t)part * planner->task.count);
}

size_t planner_items(const struct planner *planner, enum plan_buffer buffer, int first, int end)
{
    return planner_part(planner, buffer, end).first - planner_part(planner, buffer, first).first;
}

int planner_instance(const struct planner *planner, int position)
{
    const struct line *line = planner->task.line;
    return line->instances[planner->is_flat ? line->ranked[position] : position];
}

void planner_lay_out(struct planner *planner, enum plan_buffer buffer, const int *counts)
{
    const int members = planner->members;
    size_t *starts = counts ? planner_allocate(planner, members + 1, sizeof(*starts)) : NULL;
    planner->starts[buffer] = starts;
    for (int i = 0; starts && i < members; i++)
        starts[i + 1] = starts[i] +
                        (size_t)counts[buffer == PLAN_WORK ? planner_instance(planner, i) : i];
}

void planner_message(struct planner *planner, enum plan_kind kind, int position,
                     struct plan_place place, size_t count)
{
    struct plan_step step = {
        .kind = kind, .peer = planner_instance(planner, position), .count = count};
    if (kind == PLAN_SEND)
        step.from = place;
    else
        step.to = place;
    planner_add(planner, step);
}

void planner_send(struct planner *planner, int position, struct plan_place from, size_t count)
{
    planner_message(planner, PLAN_SEND, position, from, count);
}

void planner_send_reused(struct planner *planner, int position, struct plan_place from,
                         size_t count)
{
    planner_add(planner, (struct plan_step){.kind = PLAN_SEND,
                                            .peer = planner_instance(planner, position),
                                            .is_reused = true,
                                            .from = from,
                                            .count = count});
}

void planner_receive(struct planner *planner, int position, struct plan_place to, size_t count)
{
    planner_message(planner, PLAN_RECEIVE, position, to, count);
}

void planner_copy(struct planner *planner, struct plan_place to, struct plan_place from,
                  size_t count)
{
    if (count > 0)
        planner_add(planner,
                    (struct plan_step){.kind = PLAN_COPY, .to = to, .from = from, .count = count});
}

void planner_combine(struct planner *planner, struct plan_place to, struct plan_place from,
                     size_t count)
{
    if (count > 0)
        planner_add(
            planner,
            (struct plan_step){
                .kind = PLAN_COPY, .combines = true, .to = to, .from = from, .count = count});
}

bool planner_is_longer(const struct planner *planner, size_t bytes)
{
    return planner->task.count > bytes / planner->task.item_bytes;
}

/* ---- trees ---- */

static int leader_of(const struct planner *planner, int station)
{
    return planner->is_spread ? station : planner->task.line->starts[station];
}

int planner_share_of_child(int first, int end)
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
    planner->station = planner->is_spread ? own : line_site(planner->task.line, own);
    int first = leader_of(planner, planner->station);
    int end = leader_of(planner, planner->station + 1);
    int share = planner_share_of_child(first, end);
    *family = (struct family){.parent = -1};
    while (first != own) {
        family->parent = first;
        first += 1 + (own - first - 1) / share * share;
        end = MIN_OF(end, first + share);
        share = planner_share_of_child(first, end);
    }
    for (int child = first + 1; child < end; child += share)
        family->children[family->count++] = child;
    family->children[family->count] = end;
    return family->parent < 0;
}

/* ---- the core: stations that exchange in rounds ---- */

int planner_core_position(const struct planner *planner, int index)
{
    return leader_of(planner, index + MIN_OF(index, planner->stations - planner->core));
}

int planner_partner(const struct planner *planner, const struct round *round, int number)
{
    return planner_core_position(planner, round->first + number * round->span);
}

bool planner_is_one_small_site(const struct planner *planner)
{
    return planner->task.line->sites == 1 && planner->members <= SPREAD_MEMBERS_MAX;
}

int planner_join_core(struct planner *planner, struct round *rounds)
{
    struct family *family = &planner->family;
    const struct line *line = planner->task.line;
    planner->is_spread = planner->is_flat || planner_is_one_small_site(planner);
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

void planner_hand_down(struct planner *planner, enum plan_buffer buffer, size_t count)
{
    const struct family *family = &planner->family;
    if (family->parent >= 0)
        planner_receive(planner, family->parent, place_at(buffer, 0), count);
    for (int i = family->count; i-- > 0;)
        planner_send(planner, family->children[i], place_at(buffer, 0), count);
}

/* ---- edges ---- */

static void list_round(const struct planner *planner, const struct round *round,
                       enum plan_kind kind, struct edges *edges)
{
    for (int turn = 1; turn < round->radix; turn++) {
        const int other = number_in_turn(round, kind == PLAN_SEND ? turn : round->radix - turn);
        const int sender = kind == PLAN_SEND ? round->own : other;
        const int index = (round->first / round->span + sender) * round->span;
        edges->items[edges->count++] = (struct edge){
            EDGE_ACROSS, kind, planner_partner(planner, round, other),
            planner_core_position(planner, index),
            planner_core_position(planner, index + round->span)};
    }
}

static void list_edges(const struct planner *planner, const struct round *rounds, int round_count,
                       struct edges *edges)
{
    const struct family *family = &planner->family;
    const int *children = family->children;
    const int own = planner->task.position, end = children[family->count];
    struct edge *items = edges->items;
    edges->count = 0;
    for (int i = 0; i < family->count; i++)
        items[edges->count++] = (struct edge){EDGE_UP, PLAN_RECEIVE, children[i], children[i],
                                              children[i + 1]};
    if (family->parent >= 0) {
        items[edges->count++] = (struct edge){EDGE_UP, PLAN_SEND, family->parent, own, end};
        items[edges->count++] = (struct edge){EDGE_DOWN, PLAN_RECEIVE, family->parent, own, end};
    }
    for (int i = 0; i < round_count; i++) {
        list_round(planner, &rounds[i], PLAN_SEND, edges);
        list_round(planner, &rounds[i], PLAN_RECEIVE, edges);
    }
    for (int i = family->count; i-- > 0;)
        items[edges->count++] = (struct edge){EDGE_DOWN, PLAN_SEND, children[i], children[i],
                                              children[i + 1]};
}

void planner_list_edges(struct planner *planner, struct edges *edges)
{
    struct round rounds[ROUNDS_MAX];
    const int round_count = planner_join_core(planner, rounds);
    list_edges(planner, rounds, round_count, edges);
}

void planner_list_site_edges(struct planner *planner, struct edges *edges)
{
    planner->is_spread = false;
    join_station(planner);
    list_edges(planner, NULL, 0, edges);
}

/* ---- the shortcut ---- */

/* Inserts a copy of |edge| behind it, and returns the copy. */
static struct edge *duplicate_edge(struct edges *edges, struct edge *edge)
{
    memmove(edge + 1, edge, (size_t)(edges->items + edges->count - edge) * sizeof(*edge));
    edges->count++;
    return edge + 1;
}

/* Changes the edges of a leader. Station 2 i + 1 is outside the core for each i below |pairs|. */
static void take_shortcut(const struct planner *planner, struct edges *edges)
{
    const int station = planner->station, pairs = planner->stations - planner->core;
    const int index = station < 2 * pairs ? station / 2 : station - pairs, partner = index ^ 1;
    struct edge *first_send = &edges->items[planner->family.count];
    if (planner->family.parent >= 0) {
        duplicate_edge(edges, first_send)->peer = planner_core_position(planner, partner);
        return;
    }
    if (partner < pairs) {
        struct edge *from_partner = first_send + 1;
        struct edge *from_outside = duplicate_edge(edges, from_partner);
        from_outside->peer = leader_of(planner, 2 * partner + 1);
        from_partner->end = from_outside->first = from_outside->peer;
    }
    if (index < pairs) { /* the last child is outside the core: send before it is heard */
        const struct edge from_child = first_send[-1];
        first_send->end = from_child.first;
        first_send[-1] = *first_send;
        *first_send = from_child;
    }
}

void planner_list_shortcut_edges(struct planner *planner, struct edges *edges)
{
    planner_list_edges(planner, edges);
    planner->plan->has_shortcut = !planner->is_spread && planner->core < planner->stations;
    if (planner->plan->has_shortcut && planner->task.may_shortcut &&
        planner->task.position == leader_of(planner, planner->station))
        take_shortcut(planner, edges);
}

/* ---- meetings without items ---- */

void planner_meet_along(struct planner *planner, const struct edges *edges)
{
    ARRAY_EACH(edge, edges->items, edges->count)
        planner_message(planner, edge->kind, edge->peer, place_at(PLAN_RESULT, 0), 0);
}

void planner_meet(struct planner *planner)
{
    struct edges edges;
    planner_list_edges(planner, &edges);
    planner_meet_along(planner, &edges);
}
