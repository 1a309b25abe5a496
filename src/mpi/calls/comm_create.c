/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls that create communicators. Each is one allgather of the members' new contexts. */
#include "base/mem.h"
#include "base/str.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "calls/blocks.h"
#include "runtime/attributes.h"
#include "runtime/collective.h"
#include "runtime/info.h"
#include "runtime/topology.h"
#include "runtime/world.h"

#include <stdlib.h>

/* Returns a schedule that brings |count| ints of each member to |all|: first those of the local
 * group, and then those of the remote group. */
static struct schedule *gather_ints(struct comm *comm, const int *own, int count, int *all)
{
    struct schedule *schedule = collective_begin(comm, NULL);
    const struct region mine = {(char *)own, (size_t)count, datatype_int()};
    const struct blocks local = even_blocks(all, count, datatype_int());
    const struct blocks remote = even_blocks(all + (ptrdiff_t)count * comm->group->size, count,
                                             datatype_int());
    schedule_allgather(schedule, mine, &local);
    if (comm_is_inter(comm))
        schedule_trade(schedule, mine, &remote);
    return schedule;
}

/* Hands |comm| to the program, or frees it after an error. */
static int deliver(struct comm *comm, int error, struct comm **result)
{
    *result = error == MPI_SUCCESS ? comm : NULL;
    if (error != MPI_SUCCESS)
        comm_release(comm);
    return error;
}

/* ---- duplicates ---- */

static struct comm *new_like(const struct comm *comm)
{
    struct comm *copy = comm_new(comm);
    comm_set_groups(copy, group_hold(comm->group),
                    comm_is_inter(comm) ? group_hold(comm->peers) : NULL);
    return copy;
}

static int trade_contexts(struct comm *parent, struct comm *comm, struct request **request)
{
    struct schedule *schedule = gather_ints(parent, &comm->context, 1, comm->contexts);
    collective_keep(schedule, comm);
    return collective_run(schedule, request);
}

/* The attributes are copied last, so that a rank whose function fails has still taken part. */
int api_comm_idup(struct comm *comm, struct comm **result, struct request **request)
{
    struct comm *copy = new_like(comm);
    copy->topology = topology_hold(comm->topology);
    int error = trade_contexts(comm, copy, request);
    if (error == MPI_SUCCESS)
        error = attributes_copy(&comm->object, comm->attributes, &copy->attributes);
    if (error != MPI_SUCCESS)
        attributes_delete(&copy->object, &copy->attributes);
    if (error != MPI_SUCCESS && request)
        api_request_free(request);
    return deliver(copy, error, result);
}

int api_comm_idup_with_info(struct comm *comm, struct info *info, struct comm **result,
                            struct request **request)
{
    return api_comm_idup(comm, result, request);
}

int api_comm_dup(struct comm *comm, struct comm **result)
{
    return api_comm_idup(comm, result, NULL);
}

int api_comm_dup_with_info(struct comm *comm, struct info *info, struct comm **result)
{
    return api_comm_idup(comm, result, NULL);
}

/* ---- subsets ---- */

struct choice {
    int colour, key, context;
    int rank;    /* in the parent */
    int process; /* the receiver fills it in */
};

enum { CHOICE_INTS = sizeof(struct choice) / sizeof(int) };

static int compare_choices(const void *first, const void *second)
{
    const struct choice *a = first, *b = second;
    if (a->key != b->key)
        return a->key < b->key ? -1 : 1;
    return a->rank - b->rank;
}

/* Tells all members of |parent| the choice of each. The caller frees *|all|. */
static int gather_choices(struct comm *parent, const struct comm *comm, int colour, int key,
                          struct choice **all)
{
    const struct choice own = {colour, key, comm->context, parent->group->rank, 0};
    const int size = parent->group->size, total = size + comm_remote_size(parent);
    *all = world_calloc((size_t)total, sizeof(own));
    const int error = collective_run(
        gather_ints(parent, (const int *)&own, CHOICE_INTS, (int *)*all), NULL);
    for (int peer = 0; peer < total; peer++)
        (*all)[peer].process = comm_process_of(parent, peer);
    return error;
}

/* Moves the choices of |colour| to the front, sorted by key, and returns their group. */
static struct group *group_of_colour(struct choice *choices, int count, int colour)
{
    int size = 0;
    for (int i = 0; i < count; i++) {
        if (choices[i].colour == colour)
            choices[size++] = choices[i];
    }
    qsort(choices, (size_t)size, sizeof(*choices), compare_choices);
    int *members = world_calloc((size_t)size, sizeof(*members));
    for (int rank = 0; rank < size; rank++)
        members[rank] = choices[rank].process;
    return group_new(members, size);
}

int api_comm_split(struct comm *parent, int colour, int key, struct comm **result)
{
    if (colour < 0 && colour != MPI_UNDEFINED)
        return FAIL(MPI_ERR_ARG, "the colour %d is negative", colour);
    struct comm *comm = comm_new(parent);
    struct choice *local;
    const int error = gather_choices(parent, comm, colour, key, &local);
    struct choice *remote = local + parent->group->size;
    comm_set_groups(comm, group_of_colour(local, parent->group->size, colour),
                    comm_is_inter(parent) ? group_of_colour(remote, parent->peers->size, colour)
                                          : NULL);
    for (int rank = 0; rank < comm->group->size; rank++)
        comm->contexts[rank] = local[rank].context;
    for (int rank = 0; rank < comm_remote_size(comm); rank++)
        comm->contexts[comm->group->size + rank] = remote[rank].context;
    mem_free(local);
    if (colour != MPI_UNDEFINED && comm->peers->size > 0)
        return deliver(comm, error, result);
    comm_release(comm);
    *result = NULL;
    return error;
}

/* A number that all members of |comm| on this computer agree on. */
static int colour_of_computer(const struct comm *comm)
{
    int lowest = port_tid(world.rank);
    for (int peer = 0; peer < comm->group->size + comm_remote_size(comm); peer++) {
        const int process = comm_process_of(comm, peer);
        if (port_computer(process) == port_computer(world.rank))
            lowest = MIN_OF(lowest, port_tid(process));
    }
    return lowest;
}

int api_comm_split_type(struct comm *parent, int type, int key, struct info *info,
                        struct comm **result)
{
#ifdef MPI_COMM_TYPE_HW_GUIDED
    /* The only hardware that PVM knows is the host. */
    const char *resource = info_find(info, "mpi_hw_resource_type");
    if (type == MPI_COMM_TYPE_HW_GUIDED && resource && str_equal(resource, "mpi_shared_memory"))
        type = MPI_COMM_TYPE_SHARED;
    else if (type == MPI_COMM_TYPE_HW_GUIDED || type == MPI_COMM_TYPE_HW_UNGUIDED)
        type = MPI_UNDEFINED;
#endif
    if (type != MPI_COMM_TYPE_SHARED && type != MPI_UNDEFINED)
        return FAIL(MPI_ERR_ARG, "the only type of split is MPI_COMM_TYPE_SHARED, and not %d",
                    type);
    return api_comm_split(parent, type == MPI_UNDEFINED ? type : colour_of_computer(parent), key,
                          result);
}

static int check_subgroup(const struct group *group, const struct comm *parent)
{
    for (int rank = 0; rank < group->size; rank++) {
        if (group_rank_of(parent->group, group->members[rank]) == MPI_UNDEFINED)
            return FAIL(MPI_ERR_GROUP, "rank %d of the group is not in the communicator", rank);
    }
    return MPI_SUCCESS;
}

/* The members of an intracommunicator may name different groups, which their first members tell
 * apart. */
int api_comm_create(struct comm *parent, struct group *group, struct comm **result)
{
    TRY(check_subgroup(group, parent));
    if (group->rank == MPI_UNDEFINED)
        return api_comm_split(parent, MPI_UNDEFINED, 0, result);
    return api_comm_split(parent, comm_is_inter(parent) ? 0 : port_tid(group->members[0]),
                          group->rank, result);
}

/* Only the members of |group| call it. They meet in a further context of the parent. */
int api_comm_create_group(struct comm *parent, struct group *group, int tag, struct comm **result)
{
    TRY(check_intracomm(parent));
    TRY(check_subgroup(group, parent));
    TRY(check_tag(tag));
    *result = NULL;
    if (group->rank == MPI_UNDEFINED)
        return MPI_SUCCESS;
    const int shift = CONTEXT_OF_SUBGROUP - CONTEXT_COLLECTIVE;
    struct comm meeting = {.context = parent->context + shift,
                           .collectives = (unsigned)tag,
                           .errhandler = parent->errhandler};
    comm_set_groups(&meeting, group, NULL);
    for (int rank = 0; rank < group->size; rank++)
        meeting.contexts[rank] =
            parent->contexts[group_rank_of(parent->group, group->members[rank])] + shift;
    struct comm *comm = new_like(&meeting);
    const int error = trade_contexts(&meeting, comm, NULL);
    line_free(&meeting.line);
    mem_free(meeting.contexts);
    return deliver(comm, error, result);
}

/* ---- intercommunicators ---- */

/* If both groups pass the same |is_high|, the one whose first process is older comes first. */
int api_intercomm_merge(struct comm *parent, int is_high, struct comm **result)
{
    TRY(check_intercomm(parent));
    struct comm *comm = comm_new(parent);
    struct choice *choices;
    const int error = gather_choices(parent, comm, 0, is_high ? 1 : 0, &choices);
    const int size = parent->group->size, total = size + parent->peers->size;
    const struct choice local = choices[0], remote = choices[size];
    const bool is_second = local.key != remote.key ? local.key > remote.key
                                                   : process_follows(local.process, remote.process);
    for (int i = 0; i < total; i++)
        choices[i].key = (i < size) == is_second ? 1 : 0;
    comm_set_groups(comm, group_of_colour(choices, total, 0), NULL);
    for (int rank = 0; rank < total; rank++)
        comm->contexts[rank] = choices[rank].context;
    mem_free(choices);
    return deliver(comm, error, result);
}
