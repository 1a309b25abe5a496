/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates, searches and frees groups. */
#include "runtime/group.h"

#include "base/mem.h"
#include "runtime/world.h"

#include "mpi.h"

struct group group_empty = {.object = OBJECT_STATIC(group_empty, OBJECT_GROUP),
                            .rank = MPI_UNDEFINED};

struct group *group_new(int *members, int size)
{
    if (size == 0) {
        mem_free(members);
        return group_hold(&group_empty);
    }
    struct group *group = world_alloc(sizeof(*group));
    *group = (struct group){.size = size, .rank = MPI_UNDEFINED, .members = members};
    object_init(&group->object, OBJECT_GROUP);
    for (int rank = 0; rank < size; rank++) {
        if (members[rank] == world.rank)
            group->rank = rank;
    }
    return group;
}

struct group *group_hold(struct group *group)
{
    object_hold(&group->object);
    return group;
}

void group_release(struct group *group)
{
    if (!group || !object_release(&group->object))
        return;
    mem_free(group->members);
    mem_free(group->ranks);
    mem_free(group);
}

static void list_ranks(struct group *group)
{
    for (int rank = 0; rank < group->size; rank++)
        group->limit = MAX_OF(group->limit, group->members[rank] + 1);
    group->ranks = world_alloc((size_t)group->limit * sizeof(*group->ranks));
    for (int process = 0; process < group->limit; process++)
        group->ranks[process] = MPI_UNDEFINED;
    for (int rank = 0; rank < group->size; rank++)
        group->ranks[group->members[rank]] = rank;
}

int group_rank_of(struct group *group, int process)
{
    if (process < group->size && group->members[process] == process)
        return process;
    if (!group->ranks)
        list_ranks(group);
    return process < group->limit ? group->ranks[process] : MPI_UNDEFINED;
}

int group_compare(struct group *a, const struct group *b)
{
    if (a->size != b->size)
        return MPI_UNEQUAL;
    int result = MPI_IDENT;
    for (int rank = 0; rank < b->size; rank++) {
        if (a->members[rank] == b->members[rank])
            continue;
        if (group_rank_of(a, b->members[rank]) == MPI_UNDEFINED)
            return MPI_UNEQUAL;
        result = MPI_SIMILAR;
    }
    return result;
}
