/* SPDX-License-Identifier: BSD-3-Clause */
/* Translates between offsets, positions in a view, and places in a file. */
#include "fileio/view.h"

#include "datatype/strips.h"
#include "runtime/error.h"

#include <stdckdint.h>

struct ascent {
    ptrdiff_t last; /* where the latest run begins */
    bool has_descended;
};

/* All repeats of a pattern are alike, so its first two and its last one tell enough. */
static void follow(void *context, const struct pattern *pattern)
{
    struct ascent *ascent = context;
    for (size_t repeat = 0; repeat < pattern->repeats; repeat++) {
        if (repeat == 2)
            repeat = pattern->repeats - 1;
        for (size_t i = 0; i < pattern->count; i++) {
            const struct strip *strip = &pattern->strips[i];
            const ptrdiff_t first = pattern->base + (ptrdiff_t)repeat * pattern->step + strip->at;
            const ptrdiff_t last = first + (ptrdiff_t)(strip->count - 1) * strip->stride;
            if (first < ascent->last || last < first)
                ascent->has_descended = true;
            ascent->last = last;
        }
    }
}

static int check_types(int64_t displacement, const struct datatype *etype,
                       const struct datatype *filetype)
{
    if (displacement < 0)
        return FAIL(MPI_ERR_ARG, "the displacement is %lld, and must not be negative",
                    (long long)displacement);
    if (!etype->is_committed || !filetype->is_committed)
        return FAIL(MPI_ERR_TYPE, "the etype or the filetype has not been committed");
    if (filetype->size == 0)
        return MPI_SUCCESS;
    if (etype->size == 0 || filetype->size % etype->size != 0)
        return FAIL(MPI_ERR_ARG, "the filetype has %zu bytes, which are not whole etypes of %zu",
                    filetype->size, etype->size);
    if (filetype->true_lb < -displacement)
        return FAIL(MPI_ERR_TYPE, "the filetype begins before the start of the file");
    struct ascent ascent = {.last = PTRDIFF_MIN};
    strips_walk(filetype, 0, filetype->size, follow, &ascent);
    if (ascent.has_descended)
        return FAIL(MPI_ERR_TYPE, "the displacements of the filetype decrease; sort its blocks");
    return MPI_SUCCESS;
}

int view_init(struct view *view, int64_t displacement, struct datatype *etype,
              struct datatype *filetype, const char *datarep)
{
    *view = (struct view){.displacement = displacement};
    size_t etype_bytes;
    TRY(check_types(displacement, etype, filetype));
    TRY(datarep_find(datarep, &view->datarep));
    TRY(datarep_measure(view->datarep, etype, &etype_bytes));
    TRY(datarep_scale(view->datarep, filetype, &view->layout));
    view->etype_bytes = etype_bytes > 0 ? (int64_t)etype_bytes : 1;
    view->etype = etype;
    view->filetype = filetype;
    object_hold(&etype->object);
    object_hold(&filetype->object);
    return MPI_SUCCESS;
}

void view_fini(struct view *view)
{
    datatype_release(view->etype);
    datatype_release(view->filetype);
    datatype_release(view->layout);
    *view = (struct view){0};
}

/* True if the filetype that holds |position| ends at a place that a file can have. */
static bool is_in_range(const struct view *view, int64_t position)
{
    const struct datatype *layout = view->layout;
    int64_t end;
    return !ckd_mul(&end, position / (int64_t)layout->size, layout->extent) &&
           !ckd_add(&end, end, layout->true_lb + layout->true_extent) &&
           !ckd_add(&end, end, view->displacement);
}

int view_check(const struct view *view, int64_t position, int64_t bytes)
{
    if (bytes == 0)
        return MPI_SUCCESS;
    if (view->layout->size == 0)
        return FAIL(MPI_ERR_IO, "the filetype of the view is empty");
    int64_t end;
    if (ckd_add(&end, position, bytes) || !is_in_range(view, end - 1))
        return FAIL(MPI_ERR_ARG, "the access ends beyond the largest MPI_Offset");
    return MPI_SUCCESS;
}

int view_position(const struct view *view, int64_t base, int64_t offset, int64_t *position)
{
    int64_t sum;
    if (ckd_mul(&sum, offset, view->etype_bytes) || ckd_add(&sum, sum, base) || sum < 0)
        return FAIL(MPI_ERR_ARG, "the offset %lld is outside the view", (long long)offset);
    *position = sum;
    return MPI_SUCCESS;
}

static void note_place(void *place, const struct pattern *pattern)
{
    *(int64_t *)place = pattern->base + pattern->strips->at;
}

int64_t view_place(const struct view *view, int64_t position)
{
    int64_t place = 0;
    if (view->layout->size > 0)
        strips_walk(view->layout, (size_t)position, 1, note_place, &place);
    return view->displacement + place;
}

/* The places of a view never decrease, so bisection finds the end. */
int64_t view_end(const struct view *view, int64_t size)
{
    int64_t low = 0, high = view->layout->size > 0 ? INT64_MAX / view->etype_bytes : 0;
    while (low < high) {
        const int64_t middle = low + (high - low) / 2, position = middle * view->etype_bytes;
        if (is_in_range(view, position) && view_place(view, position) < size)
            low = middle + 1;
        else
            high = middle;
    }
    return low * view->etype_bytes;
}
