/* SPDX-License-Identifier: BSD-3-Clause */
/* Rows are in the order of the line. The columns of one station of the core form a *band*. Bands
 * are in the order of their stations' reversed bits, so that each round cuts them in the middle. */
#include "collective/transpose.h"

#include "base/check.h"
#include "base/each.h"

/* The parts that this member has, row by row. */
struct matrix {
    struct plan_place place;
    int first_row, rows;
    int columns;
    int first_band, bands; /* until the end of the rounds */
};

struct columns {
    int first, count;
};

static size_t items_in(const struct planner *planner, int rows, int columns)
{
    return (size_t)rows * (size_t)columns * planner->task.count;
}

static struct plan_place row_at(const struct planner *planner, const struct matrix *matrix, int row)
{
    return place_behind(matrix->place, items_in(planner, row - matrix->first_row, matrix->columns));
}

/* Gives |matrix| new and empty memory. */
static void reshape(struct planner *planner, struct matrix *matrix, int first_row, int rows,
                    int columns)
{
    matrix->place = planner_reserve(planner, items_in(planner, rows, columns));
    matrix->first_row = first_row;
    matrix->rows = rows;
    matrix->columns = columns;
}

static void move_rows(struct planner *planner, const struct matrix *matrix, const struct edge *edge,
                      int first, int end)
{
    planner_message(planner, edge->kind, edge->peer, row_at(planner, matrix, first),
                    items_in(planner, end - first, matrix->columns));
}

/* Fills the rows that |from| has, with its columns from |first| on. */
static void copy_columns(struct planner *planner, const struct matrix *to,
                         const struct matrix *from, int first)
{
    for (int row = from->first_row; row < from->first_row + from->rows; row++)
        planner_copy(planner, row_at(planner, to, row),
                     place_behind(row_at(planner, from, row), items_in(planner, 1, first)),
                     items_in(planner, 1, to->columns));
}

static void send_columns(struct planner *planner, const struct matrix *matrix, int peer,
                         struct columns columns)
{
    struct matrix bundle;
    reshape(planner, &bundle, matrix->first_row, matrix->rows, columns.count);
    copy_columns(planner, &bundle, matrix, columns.first);
    planner_send(planner, peer, bundle.place, items_in(planner, bundle.rows, bundle.columns));
}

/* The positions of the takers in |band|. */
static struct columns takers_of(const struct planner *planner, int band)
{
    int index = 0;
    for (int bit = 1; bit < planner->core; bit *= 2)
        index = 2 * index + band / bit % 2;
    const int first = planner_core_position(planner, index);
    return (struct columns){first, planner_core_position(planner, index + 1) - first};
}

static struct columns half_of(const struct planner *planner, const struct matrix *matrix,
                              bool is_upper)
{
    int lower = 0;
    for (int i = 0; i < matrix->bands / 2; i++)
        lower += takers_of(planner, matrix->first_band + i).count;
    return is_upper ? (struct columns){lower, matrix->columns - lower} : (struct columns){0, lower};
}

static void fill_own_row(struct planner *planner, struct plan_place place)
{
    const size_t count = planner->task.count;
    for (int band = 0; band < planner->core; band++) {
        const struct columns takers = takers_of(planner, band);
        for (int i = 0; i < takers.count; i++, place.first += count) {
            const int instance = planner_instance(planner, takers.first + i);
            planner_copy(planner, place, planner_part(planner, PLAN_DATA, instance), count);
        }
    }
}

static void trade_across(struct planner *planner, struct matrix *matrix, const struct edge *edge)
{
    const bool is_upper = planner->task.position > edge->peer;
    if (edge->kind == PLAN_SEND) {
        send_columns(planner, matrix, edge->peer, half_of(planner, matrix, !is_upper));
        return;
    }
    const struct matrix old = *matrix;
    const struct columns kept = half_of(planner, matrix, is_upper);
    reshape(planner, matrix, MIN_OF(old.first_row, edge->first), old.rows + edge->end - edge->first,
            kept.count);
    matrix->bands /= 2;
    matrix->first_band += is_upper ? matrix->bands : 0;
    copy_columns(planner, matrix, &old, kept.first);
    move_rows(planner, matrix, edge, edge->first, edge->end);
}

static void deal_down(struct planner *planner, struct matrix *matrix, const struct edge *edge)
{
    const struct columns columns = {edge->first - planner->task.position, edge->end - edge->first};
    if (edge->kind == PLAN_SEND) {
        send_columns(planner, matrix, edge->peer, columns);
        return;
    }
    reshape(planner, matrix, 0, planner->members, columns.count);
    move_rows(planner, matrix, edge, 0, planner->members);
}

bool transpose_is_wasteful(const struct planner *planner)
{
    const struct line *line = planner->task.line;
    int largest = 1;
    for (int i = 0; i < line->sites; i++)
        largest = MAX_OF(largest, line->starts[i + 1] - line->starts[i]);
    return !is_power_of_two(line->sites) && 2 * largest > line->members &&
           planner_is_longer(planner, HOP_BYTES / (size_t)largest / (size_t)largest);
}

void transpose_parts(struct planner *planner)
{
    const struct family *family = &planner->family;
    const int own = planner->task.position;
    struct edges edges;
    planner_list_edges(planner, &edges);
    struct matrix matrix = {.bands = planner->core};
    reshape(planner, &matrix, own, family->children[family->count] - own, planner->members);
    fill_own_row(planner, matrix.place);
    ARRAY_EACH(edge, edges.items, edges.count) {
        if (edge->way == EDGE_UP)
            move_rows(planner, &matrix, edge, edge->first, edge->end);
        else if (edge->way == EDGE_ACROSS)
            trade_across(planner, &matrix, edge);
        else
            deal_down(planner, &matrix, edge);
    }
    for (int i = 0; i < planner->members; i++)
        planner_copy(planner, planner_part(planner, PLAN_RESULT, planner_instance(planner, i)),
                     row_at(planner, &matrix, i), planner->task.count);
}
