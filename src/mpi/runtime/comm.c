/* SPDX-License-Identifier: BSD-3-Clause */
/* Allocates and frees communicators and their contexts. */
#include "runtime/comm.h"

#include "base/map.h"
#include "base/mem.h"
#include "runtime/error.h"
#include "runtime/message.h"
#include "runtime/topology.h"
#include "runtime/world.h"

enum { WORLD_CONTEXT = 0, SELF_CONTEXT = CONTEXT_STRIDE, FIRST_CONTEXT = 3 * CONTEXT_STRIDE };

struct comm comm_world = {.object = OBJECT_STATIC(comm_world, OBJECT_COMM),
                          .context = WORLD_CONTEXT,
                          .name = "MPI_COMM_WORLD"};
struct comm comm_self = {.object = OBJECT_STATIC(comm_self, OBJECT_COMM),
                         .context = SELF_CONTEXT,
                         .name = "MPI_COMM_SELF"};
struct comm *comm_parent;

static struct map comm_by_context;

static void open_predefined(struct comm *comm, int first, int size)
{
    int *members = world_alloc((size_t)size * sizeof(*members));
    for (int rank = 0; rank < size; rank++)
        members[rank] = first + rank;
    comm_set_groups(comm, group_new(members, size), NULL);
    for (int rank = 0; rank < size; rank++)
        comm->contexts[rank] = comm->context;
    comm->errhandler = errhandler_fatal();
    errhandler_hold(comm->errhandler);
}

void comms_open(void)
{
    open_predefined(&comm_world, 0, world.size);
    open_predefined(&comm_self, world.rank, 1);
}

/* A freed context is used again as late as possible, since messages that the program has never
 * received may still have it. */
static int next_context(void)
{
    static int last = FIRST_CONTEXT - CONTEXT_STRIDE;
    do
        last = last + CONTEXT_STRIDE < MESSAGE_CONTEXTS ? last + CONTEXT_STRIDE : FIRST_CONTEXT;
    while (map_get(&comm_by_context, (uint64_t)last));
    return last;
}

struct comm *comm_new(const struct comm *parent)
{
    struct comm *comm = world_calloc(1, sizeof(*comm));
    object_init(&comm->object, OBJECT_COMM);
    comm->context = next_context();
    if (map_put(&comm_by_context, (uint64_t)comm->context, comm) < 0)
        world_fail_for_memory();
    comm->errhandler = parent->errhandler;
    errhandler_hold(comm->errhandler);
    return comm;
}

void comm_set_groups(struct comm *comm, struct group *group, struct group *remote)
{
    comm->group = group;
    comm->peers = remote ? remote : group;
    comm->contexts = world_calloc((size_t)group->size + (size_t)comm_remote_size(comm),
                                  sizeof(int));
}

void comm_line_up(struct comm *comm)
{
    const struct group *group = comm->group;
    int *tids = world_alloc((size_t)group->size * sizeof(*tids));
    for (int rank = 0; rank < group->size; rank++) {
        tids[rank] = MAX_OF(port_tid(group->members[rank]), 1); /* 0 would be no member */
        comm->spans_worlds |= group->members[rank] >= world.size;
    }
    if (!line_up(&comm->line, tids, group->size))
        world_fail_for_memory();
    comm->position = line_position(&comm->line, group->rank);
    mem_free(tids);
}

static void mark_members(const struct group *group, bool *marks)
{
    for (int rank = 0; group && rank < group->size; rank++)
        marks[group->members[rank]] = true;
}

void comms_mark_processes(bool *marks)
{
    MAP_EACH(const struct comm, comm, &comm_by_context) {
        mark_members(comm->group, marks);
        mark_members(comm->peers, marks);
    }
}

void comm_release(struct comm *comm)
{
    if (!object_release(&comm->object))
        return;
    map_remove(&comm_by_context, (uint64_t)comm->context);
    if (comm_is_inter(comm))
        group_release(comm->peers);
    group_release(comm->group);
    errhandler_release(comm->errhandler);
    topology_release(comm->topology);
    line_free(&comm->line);
    mem_free(comm->contexts);
    mem_free(comm);
}
