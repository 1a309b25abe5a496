/* SPDX-License-Identifier: BSD-3-Clause */
/* A leader sends its group's contexts only when all members know the other group's processes. So no
 * member gets a packet from a stranger. */
#include "calls/bridge.h"

#include "base/mem.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "calls/blocks.h"
#include "runtime/connections.h"
#include "runtime/library.h"
#include "runtime/request.h"
#include "runtime/world.h"

#include <stdio.h>

constexpr size_t DESCRIPTION_BYTES = 512;

int bridge_check(const struct bridge *bridge)
{
    TRY(check_intracomm(bridge->local));
    return check_root(bridge->leader, bridge->local);
}

int bridge_share(const struct bridge *bridge, int error)
{
    char description[DESCRIPTION_BYTES] = "";
    if (error)
        str_copy(description, sizeof(description), error_take_description());
    TRY(api_bcast(&error, 1, datatype_int(), bridge->leader, bridge->local));
    if (!error)
        return MPI_SUCCESS;
    TRY(api_bcast(description, sizeof(description), datatype_byte(), bridge->leader,
                  bridge->local));
    return FAIL(error, "%s", description);
}

int bridge_report(const struct comm *comm, int error)
{
    static bool has_reported;
    char description[DESCRIPTION_BYTES];
    if (has_reported || errhandler_ends_run(comm->errhandler))
        return error;
    has_reported = true;
    str_copy(description, sizeof(description), error_take_description());
    fprintf(stderr, "pvm: %s failed in rank %d: %s\n", library.call, world.rank, description);
    return FAIL(error, "%s", description);
}

int bridge_check_launched(const struct comm *comm)
{
    if (port_tid(world.rank) != 0)
        return MPI_SUCCESS;
    return bridge_report(comm, FAIL(MPI_ERR_UNSUPPORTED_OPERATION,
                                    "a program needs a launcher to spawn or meet other processes. "
                                    "Start it with `pvm mpirun -n 1`"));
}

/* The leader trades |own| for the other leader's bytes, and passes those on to its group. */
static void trade_across(const struct bridge *bridge, const void *own, size_t own_bytes,
                         void *other, size_t other_bytes)
{
    if (bridge_leads(bridge) &&
        !meeting_trade(&bridge->meeting, own, own_bytes, other, other_bytes))
        world_fail("another message between the two leaders has the tag of this call. Use a tag "
                   "that no pending message has.");
    api_bcast(other, (MPI_Count)other_bytes, datatype_byte(), bridge->leader, bridge->local);
}

static struct group *trade_groups(const struct bridge *bridge)
{
    const struct group *group = bridge->local->group;
    int size;
    trade_across(bridge, &group->size, sizeof(size), &size, sizeof(size));
    struct process_name *own = world_calloc((size_t)group->size, sizeof(*own));
    struct process_name *others = world_calloc((size_t)size, sizeof(*others));
    int *members = world_calloc((size_t)size, sizeof(*members));
    for (int rank = 0; rank < group->size; rank++)
        own[rank] = process_at(group->members[rank])->name;
    trade_across(bridge, own, (size_t)group->size * sizeof(*own), others,
                 (size_t)size * sizeof(*others));
    for (int rank = 0; rank < size; rank++)
        members[rank] = messages_meet(&others[rank]);
    mem_free(own);
    mem_free(others);
    return group_new(members, size);
}

static int check_disjoint(const struct comm *comm)
{
    for (int rank = 0; rank < comm->peers->size; rank++) {
        if (group_rank_of(comm->group, comm->peers->members[rank]) != MPI_UNDEFINED)
            return FAIL(MPI_ERR_COMM, "the two groups overlap");
    }
    return MPI_SUCCESS;
}

int bridge_join(const struct bridge *bridge, struct comm **result)
{
    struct group *group = bridge->local->group;
    struct comm *comm = comm_new(bridge->local);
    comm_set_groups(comm, group_hold(group), trade_groups(bridge));
    const int error = check_disjoint(comm);
    if (error) {
        comm_release(comm);
        return error;
    }
    connections_review();
    api_allgather(&comm->context, 1, datatype_int(), comm->contexts, 1, datatype_int(),
                  bridge->local);
    trade_across(bridge, comm->contexts, (size_t)group->size * sizeof(int),
                 comm->contexts + group->size, (size_t)comm->peers->size * sizeof(int));
    *result = comm;
    return MPI_SUCCESS;
}

int api_intercomm_create(struct comm *local, int leader, struct comm *peers, int other_leader,
                         int tag, struct comm **result)
{
    struct bridge bridge = {.local = local, .leader = leader};
    TRY(check_intracomm(local));
    TRY(check_rank(leader, local->group->size));
    if (bridge_leads(&bridge)) {
        if (!peers)
            return FAIL(MPI_ERR_COMM, "the peer communicator is null");
        TRY(check_rank(other_leader, peers->peers->size));
        TRY(check_tag(tag));
        bridge.meeting = (struct meeting){send_envelope(peers, other_leader, tag),
                                          receive_envelope(peers, other_leader, tag)};
    }
    return bridge_join(&bridge, result);
}
