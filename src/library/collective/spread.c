/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes parts along the meeting. */
#include "collective/spread.h"

#include "base/each.h"

/* Copies all parts from the order of the line into that of the instances. */
static void sort_into_result(struct planner *planner)
{
    for (int i = 0; i < planner->members; i++)
        planner_copy(planner, planner_part(planner, PLAN_RESULT, planner_instance(planner, i)),
                     planner_part(planner, PLAN_WORK, i),
                     planner_items(planner, PLAN_WORK, i, i + 1));
}

static bool is_by_instance(const struct line *line)
{
    for (int i = 0; line->sites > 1 && i < line->members; i++) {
        if (line->instances[i] != i)
            return false;
    }
    return true;
}

static void collect_along(struct planner *planner, const struct edges *edges,
                          enum plan_buffer buffer, enum plan_buffer source)
{
    const int own = planner->task.position;
    planner_copy(planner, planner_part(planner, buffer, own), place_at(source, 0),
                 planner_items(planner, buffer, own, own + 1));
    ARRAY_EACH(edge, edges->items, edges->count) {
        if (edge->way != EDGE_DOWN)
            planner_message(planner, edge->kind, edge->peer,
                            planner_part(planner, buffer, edge->first),
                            planner_items(planner, buffer, edge->first, edge->end));
    }
}

void spread_collect(struct planner *planner, enum plan_buffer buffer, enum plan_buffer source)
{
    struct edges edges;
    planner_list_edges(planner, &edges);
    collect_along(planner, &edges, buffer, source);
}

void spread_allgather(struct planner *planner)
{
    const enum plan_buffer buffer = is_by_instance(planner->task.line) ? PLAN_RESULT : PLAN_WORK;
    spread_collect(planner, buffer, PLAN_DATA);
    planner_hand_down(planner, buffer, planner_items(planner, buffer, 0, planner->members));
    if (buffer == PLAN_WORK)
        sort_into_result(planner);
}
