/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls on groups, none of which communicates. */
#include "base/mem.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "runtime/world.h"

int api_group_size(struct group *group, int *size)
{
    *size = group->size;
    return MPI_SUCCESS;
}

int api_group_rank(struct group *group, int *rank)
{
    *rank = group->rank;
    return MPI_SUCCESS;
}

int api_group_translate_ranks(struct group *from, int count, const int ranks[], struct group *to,
                              int results[])
{
    TRY(check_array(ranks, count, "ranks"));
    TRY(check_array(results, count, "ranks"));
    for (int i = 0; i < count; i++) {
        if (ranks[i] == MPI_PROC_NULL) {
            results[i] = MPI_PROC_NULL;
        } else {
            TRY(check_rank(ranks[i], from->size));
            results[i] = group_rank_of(to, from->members[ranks[i]]);
        }
    }
    return MPI_SUCCESS;
}

int api_group_compare(struct group *a, struct group *b, int *result)
{
    *result = group_compare(a, b);
    return MPI_SUCCESS;
}

int api_group_free(struct group **group)
{
    if (!*group)
        return FAIL(MPI_ERR_GROUP, "the group is null");
    group_release(*group);
    *group = NULL;
    return MPI_SUCCESS;
}

/* ---- from two groups ---- */

/* Returns |prefix|, followed by the members of |from| that are in |other|, or that are not. */
static struct group *combine(const struct group *prefix, const struct group *from,
                             struct group *other, bool wants_common)
{
    int *members = world_calloc((size_t)prefix->size + (size_t)from->size, sizeof(*members));
    int size = 0;
    for (; size < prefix->size; size++)
        members[size] = prefix->members[size];
    for (int rank = 0; rank < from->size; rank++) {
        if ((group_rank_of(other, from->members[rank]) != MPI_UNDEFINED) == wants_common)
            members[size++] = from->members[rank];
    }
    return group_new(members, size);
}

int api_group_union(struct group *a, struct group *b, struct group **result)
{
    *result = combine(a, b, a, false);
    return MPI_SUCCESS;
}

int api_group_intersection(struct group *a, struct group *b, struct group **result)
{
    *result = combine(&group_empty, a, b, true);
    return MPI_SUCCESS;
}

int api_group_difference(struct group *a, struct group *b, struct group **result)
{
    *result = combine(&group_empty, a, b, false);
    return MPI_SUCCESS;
}

/* ---- from a list of ranks ---- */

struct selection {
    const struct group *group;
    bool *is_chosen; /* by rank */
    int *members;
    int size;
    int error;
};

static struct selection selection_of(const struct group *group)
{
    return (struct selection){.group = group,
                              .is_chosen = world_calloc((size_t)group->size, sizeof(bool)),
                              .members = world_calloc((size_t)group->size, sizeof(int))};
}

static void choose(struct selection *selection, int rank)
{
    selection->error = check_rank(rank, selection->group->size);
    if (selection->error != MPI_SUCCESS)
        return;
    if (selection->is_chosen[rank]) {
        selection->error = FAIL(MPI_ERR_RANK, "rank %d is named twice", rank);
        return;
    }
    selection->is_chosen[rank] = true;
    selection->members[selection->size++] = selection->group->members[rank];
}

/* Makes a group of the chosen ranks, or of all others. */
static int conclude(struct selection *selection, bool excludes, struct group **result)
{
    const struct group *group = selection->group;
    if (excludes) {
        selection->size = 0;
        for (int rank = 0; rank < group->size; rank++) {
            if (!selection->is_chosen[rank])
                selection->members[selection->size++] = group->members[rank];
        }
    }
    mem_free(selection->is_chosen);
    if (selection->error == MPI_SUCCESS)
        *result = group_new(selection->members, selection->size);
    else
        mem_free(selection->members);
    return selection->error;
}

static int select_ranks(const struct group *group, int count, const int ranks[], bool excludes,
                        struct group **result)
{
    TRY(check_array(ranks, count, "ranks"));
    struct selection selection = selection_of(group);
    for (int i = 0; i < count && !selection.error; i++)
        choose(&selection, ranks[i]);
    return conclude(&selection, excludes, result);
}

static int select_ranges(const struct group *group, int count, int ranges[][3], bool excludes,
                         struct group **result)
{
    TRY(check_array(ranges, count, "ranges"));
    struct selection selection = selection_of(group);
    for (int i = 0; i < count && !selection.error; i++) {
        const long first = ranges[i][0], last = ranges[i][1], stride = ranges[i][2];
        if (stride == 0 || (last - first) * stride < 0)
            selection.error = FAIL(MPI_ERR_ARG, "the stride %ld does not lead from %ld to %ld",
                                   stride, first, last);
        for (long rank = first; !selection.error && (last - rank) * stride >= 0; rank += stride)
            choose(&selection, (int)rank);
    }
    return conclude(&selection, excludes, result);
}

int api_group_incl(struct group *group, int count, const int ranks[], struct group **result)
{
    return select_ranks(group, count, ranks, false, result);
}

int api_group_excl(struct group *group, int count, const int ranks[], struct group **result)
{
    return select_ranks(group, count, ranks, true, result);
}

int api_group_range_incl(struct group *group, int count, int ranges[][3], struct group **result)
{
    return select_ranges(group, count, ranges, false, result);
}

int api_group_range_excl(struct group *group, int count, int ranges[][3], struct group **result)
{
    return select_ranges(group, count, ranges, true, result);
}
