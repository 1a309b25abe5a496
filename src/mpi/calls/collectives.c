/* SPDX-License-Identifier: BSD-3-Clause */
/* The collective calls that only move data. A blocking call is the nonblocking one without a
 * request. */
#include "calls/api.h"
#include "calls/arguments.h"
#include "calls/blocks.h"
#include "calls/commits.h"
#include "runtime/collective.h"

int api_ibarrier(struct comm *comm, struct request **request)
{
    static const struct collective_key key = {.call = KEY_BARRIER};
    struct schedule *schedule = collective_begin_like(comm, &key);
    if (schedule->count == 0)
        schedule_barrier(schedule);
    return collective_run(schedule, request);
}

int api_barrier(struct comm *comm)
{
    if (UNLIKELY(requests_are_listed))
        commits_note_barrier(comm);
    return api_ibarrier(comm, NULL);
}

static void add_broadcast(struct schedule *schedule, struct region region, int root)
{
    if (!schedule->remote_size) {
        schedule_broadcast(schedule, region, root);
    } else if (root == MPI_ROOT) {
        schedule_send(schedule, schedule_side_first(schedule), region);
    } else if (root != MPI_PROC_NULL) {
        if (schedule->rank == 0)
            schedule_receive(schedule, schedule_side_first(schedule) + root, region);
        schedule_broadcast(schedule, region, 0);
    }
}

int api_ibcast(void *items, MPI_Count count, struct datatype *type, int root, struct comm *comm,
               struct request **request)
{
    TRY(check_root(root, comm));
    if (root != MPI_PROC_NULL)
        TRY(check_items(items, count, type));
    const struct region region = {items, (size_t)count, type};
    struct schedule *schedule = collective_begin_like(
        comm, &(struct collective_key){.call = KEY_BROADCAST, .root = root, .to = region});
    if (schedule->count == 0)
        add_broadcast(schedule, region, root);
    return collective_run(schedule, request);
}

int api_bcast(void *items, MPI_Count count, struct datatype *type, int root, struct comm *comm)
{
    return api_ibcast(items, count, type, root, comm, NULL);
}

/* ---- gather and scatter ---- */

/* |all| is the root's buffer, and |own| that of each rank. */
static int check_rooted(const struct blocks *all, const struct blocks *own, int root,
                        const struct comm *comm, struct rooted *part)
{
    TRY(check_root(root, comm));
    part->root = root;
    part->is_root = is_root(root, comm);
    part->has_own = root >= 0 && !(part->is_root && own->items == MPI_IN_PLACE);
    if (part->is_root)
        TRY(check_blocks(all, comm->peers->size));
    if (part->has_own) {
        TRY(check_blocks(own, 1));
        part->own = blocks_at(own, 0);
    }
    return MPI_SUCCESS;
}

static int gather(const struct blocks *from, const struct blocks *to, int root, struct comm *comm,
                  struct request **request)
{
    struct rooted part;
    TRY(check_rooted(to, from, root, comm, &part));
    struct schedule *schedule = collective_begin(comm, NULL);
    schedule_gather(schedule, &part, to);
    return collective_run(schedule, request);
}

static int scatter(const struct blocks *from, const struct blocks *to, int root, struct comm *comm,
                   struct request **request)
{
    struct rooted part;
    TRY(check_rooted(from, to, root, comm, &part));
    struct schedule *schedule = collective_begin(comm, NULL);
    schedule_scatter(schedule, from, &part);
    return collective_run(schedule, request);
}

int api_igather(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                MPI_Count to_count, struct datatype *to_type, int root, struct comm *comm,
                struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = even_blocks(to, to_count, to_type);
    return gather(&out, &in, root, comm, request);
}

int api_gather(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
               MPI_Count to_count, struct datatype *to_type, int root, struct comm *comm)
{
    return api_igather(from, from_count, from_type, to, to_count, to_type, root, comm, NULL);
}

int api_igatherv(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                 struct counts to_counts, struct counts to_offsets, struct datatype *to_type,
                 int root, struct comm *comm, struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = uneven_blocks(to, to_counts, to_offsets, to_type);
    return gather(&out, &in, root, comm, request);
}

int api_gatherv(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                struct counts to_counts, struct counts to_offsets, struct datatype *to_type,
                int root, struct comm *comm)
{
    return api_igatherv(from, from_count, from_type, to, to_counts, to_offsets, to_type, root, comm,
                        NULL);
}

int api_iscatter(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                 MPI_Count to_count, struct datatype *to_type, int root, struct comm *comm,
                 struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = even_blocks(to, to_count, to_type);
    return scatter(&out, &in, root, comm, request);
}

int api_scatter(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                MPI_Count to_count, struct datatype *to_type, int root, struct comm *comm)
{
    return api_iscatter(from, from_count, from_type, to, to_count, to_type, root, comm, NULL);
}

int api_iscatterv(const void *from, struct counts from_counts, struct counts from_offsets,
                  struct datatype *from_type, void *to, MPI_Count to_count,
                  struct datatype *to_type, int root, struct comm *comm, struct request **request)
{
    const struct blocks out = uneven_blocks(from, from_counts, from_offsets, from_type);
    const struct blocks in = even_blocks(to, to_count, to_type);
    return scatter(&out, &in, root, comm, request);
}

int api_scatterv(const void *from, struct counts from_counts, struct counts from_offsets,
                 struct datatype *from_type, void *to, MPI_Count to_count, struct datatype *to_type,
                 int root, struct comm *comm)
{
    return api_iscatterv(from, from_counts, from_offsets, from_type, to, to_count, to_type, root,
                         comm, NULL);
}

/* ---- from all to all ---- */

static bool is_in_place(const struct blocks *from, const struct comm *comm)
{
    return from->items == MPI_IN_PLACE && !comm_is_inter(comm);
}

static int allgather(const struct blocks *from, const struct blocks *to, struct comm *comm,
                     struct request **request)
{
    const bool has_own = !is_in_place(from, comm);
    if (has_own)
        TRY(check_blocks(from, 1));
    TRY(check_blocks(to, comm->peers->size));
    const struct region own = has_own ? blocks_at(from, 0) : blocks_at(to, comm->group->rank);
    const struct collective_key key = {
        .call = KEY_ALLGATHER, .from = own, .to = {to->items, (size_t)to->count, to->type}};
    struct schedule *schedule = to->is_uneven ? collective_begin(comm, NULL)
                                              : collective_begin_like(comm, &key);
    if (schedule->count == 0 && comm_is_inter(comm))
        schedule_trade(schedule, own, to);
    else if (schedule->count == 0)
        schedule_allgather(schedule, own, to);
    return collective_run(schedule, request);
}

static struct schedule *begin_even_alltoall(const struct blocks *from, const struct blocks *to,
                                            struct comm *comm)
{
    struct collective_key key = {.call = KEY_ALLTOALL,
                                 .to = {to->items, (size_t)to->count, to->type}};
    if (from)
        key.from = (struct region){from->items, (size_t)from->count, from->type};
    return collective_begin_like(comm, &key);
}

static int alltoall(const struct blocks *from, const struct blocks *to, struct comm *comm,
                    struct request **request)
{
    if (is_in_place(from, comm))
        from = NULL;
    else
        TRY(check_blocks(from, comm->peers->size));
    TRY(check_blocks(to, comm->peers->size));
    struct schedule *schedule = to->is_uneven ? collective_begin(comm, NULL)
                                              : begin_even_alltoall(from, to, comm);
    if (schedule->count == 0)
        schedule_alltoall(schedule, from, to);
    return collective_run(schedule, request);
}

int api_iallgather(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                   MPI_Count to_count, struct datatype *to_type, struct comm *comm,
                   struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = even_blocks(to, to_count, to_type);
    return allgather(&out, &in, comm, request);
}

int api_allgather(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                  MPI_Count to_count, struct datatype *to_type, struct comm *comm)
{
    return api_iallgather(from, from_count, from_type, to, to_count, to_type, comm, NULL);
}

int api_iallgatherv(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                    struct counts to_counts, struct counts to_offsets, struct datatype *to_type,
                    struct comm *comm, struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = uneven_blocks(to, to_counts, to_offsets, to_type);
    return allgather(&out, &in, comm, request);
}

int api_allgatherv(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                   struct counts to_counts, struct counts to_offsets, struct datatype *to_type,
                   struct comm *comm)
{
    return api_iallgatherv(from, from_count, from_type, to, to_counts, to_offsets, to_type, comm,
                           NULL);
}

int api_ialltoall(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                  MPI_Count to_count, struct datatype *to_type, struct comm *comm,
                  struct request **request)
{
    const struct blocks out = even_blocks(from, from_count, from_type);
    const struct blocks in = even_blocks(to, to_count, to_type);
    return alltoall(&out, &in, comm, request);
}

int api_alltoall(const void *from, MPI_Count from_count, struct datatype *from_type, void *to,
                 MPI_Count to_count, struct datatype *to_type, struct comm *comm)
{
    return api_ialltoall(from, from_count, from_type, to, to_count, to_type, comm, NULL);
}

int api_ialltoallv(const void *from, struct counts from_counts, struct counts from_offsets,
                   struct datatype *from_type, void *to, struct counts to_counts,
                   struct counts to_offsets, struct datatype *to_type, struct comm *comm,
                   struct request **request)
{
    const struct blocks out = uneven_blocks(from, from_counts, from_offsets, from_type);
    const struct blocks in = uneven_blocks(to, to_counts, to_offsets, to_type);
    return alltoall(&out, &in, comm, request);
}

int api_alltoallv(const void *from, struct counts from_counts, struct counts from_offsets,
                  struct datatype *from_type, void *to, struct counts to_counts,
                  struct counts to_offsets, struct datatype *to_type, struct comm *comm)
{
    return api_ialltoallv(from, from_counts, from_offsets, from_type, to, to_counts, to_offsets,
                          to_type, comm, NULL);
}

int api_ialltoallw(const void *from, struct counts from_counts, struct counts from_offsets,
                   struct datatype **from_types, void *to, struct counts to_counts,
                   struct counts to_offsets, struct datatype **to_types, struct comm *comm,
                   struct request **request)
{
    const struct blocks out = typed_blocks(from, from_counts, from_offsets, from_types);
    const struct blocks in = typed_blocks(to, to_counts, to_offsets, to_types);
    return alltoall(&out, &in, comm, request);
}

int api_alltoallw(const void *from, struct counts from_counts, struct counts from_offsets,
                  struct datatype **from_types, void *to, struct counts to_counts,
                  struct counts to_offsets, struct datatype **to_types, struct comm *comm)
{
    return api_ialltoallw(from, from_counts, from_offsets, from_types, to, to_counts, to_offsets,
                          to_types, comm, NULL);
}
