/* SPDX-License-Identifier: BSD-3-Clause */
/* The collective calls that combine data. A blocking call is the nonblocking one without a
 * request. */
#include "calls/api.h"
#include "calls/arguments.h"
#include "calls/blocks.h"
#include "runtime/collective.h"
#include "schedule/reduction.h"

/* The buffer that has this rank's items. */
static const void *source_of(const void *from, const void *to, const struct comm *comm)
{
    return from == MPI_IN_PLACE && !comm_is_inter(comm) ? to : from;
}

static struct region region_of(const void *items, size_t count, struct datatype *type)
{
    return (struct region){(char *)items, count, type};
}

int api_ireduce(const void *from, void *to, MPI_Count count, struct datatype *type, struct op *op,
                int root, struct comm *comm, struct request **request)
{
    TRY(check_root(root, comm));
    if (is_root(root, comm)) {
        from = source_of(from, to, comm);
        TRY(check_operand(to, count, type, op));
    }
    if (root >= 0)
        TRY(check_operand(from, count, type, op));
    const struct region own = region_of(from, (size_t)count, type);
    const struct region result = region_of(to, (size_t)count, type);
    struct schedule *schedule = collective_begin(comm, op);
    if (!comm_is_inter(comm))
        schedule_reduce(schedule, own, result, root);
    else if (root == MPI_ROOT)
        schedule_receive(schedule, schedule_side_first(schedule), result);
    else if (root != MPI_PROC_NULL)
        schedule_reduce_across(schedule, own, schedule_side_first(schedule) + root);
    return collective_run(schedule, request);
}

int api_reduce(const void *from, void *to, MPI_Count count, struct datatype *type, struct op *op,
               int root, struct comm *comm)
{
    return api_ireduce(from, to, count, type, op, root, comm, NULL);
}

int api_iallreduce(const void *from, void *to, MPI_Count count, struct datatype *type,
                   struct op *op, struct comm *comm, struct request **request)
{
    from = source_of(from, to, comm);
    TRY(check_operand(from, count, type, op));
    TRY(check_items(to, count, type));
    const struct collective_key key = {.call = KEY_ALLREDUCE,
                                       .op = op,
                                       .from = region_of(from, (size_t)count, type),
                                       .to = region_of(to, (size_t)count, type)};
    struct schedule *schedule = collective_begin_like(comm, &key);
    if (schedule->count == 0)
        schedule_allreduce(schedule, key.from, key.to);
    return collective_run(schedule, request);
}

int api_allreduce(const void *from, void *to, MPI_Count count, struct datatype *type, struct op *op,
                  struct comm *comm)
{
    return api_iallreduce(from, to, count, type, op, comm, NULL);
}

/* Each rank gets |count| items, unless there are |counts|. */
static int reduce_scatter(const void *from, void *to, MPI_Count count, struct counts counts,
                          struct datatype *type, struct op *op, struct comm *comm,
                          struct request **request)
{
    size_t total = 0;
    from = source_of(from, to, comm);
    for (int rank = 0; rank < comm->group->size; rank++) {
        const MPI_Count share = counts.values ? counts_at(counts, rank) : count;
        TRY(check_operand(from, share, type, op));
        total += (size_t)share;
    }
    TRY(check_items(to, count, type));
    const struct collective_key key = {.call = KEY_REDUCE_SCATTER,
                                       .op = op,
                                       .from = region_of(from, total, type),
                                       .to = region_of(to, (size_t)count, type)};
    struct schedule *schedule = counts.values ? collective_begin(comm, op)
                                              : collective_begin_like(comm, &key);
    if (schedule->count == 0)
        schedule_reduce_scatter(schedule, key.from, key.to, counts);
    return collective_run(schedule, request);
}

int api_ireduce_scatter(const void *from, void *to, struct counts counts, struct datatype *type,
                        struct op *op, struct comm *comm, struct request **request)
{
    TRY(check_array(counts.values, comm->group->size, "counts"));
    return reduce_scatter(from, to, counts_at(counts, comm->group->rank), counts, type, op, comm,
                          request);
}

int api_reduce_scatter(const void *from, void *to, struct counts counts, struct datatype *type,
                       struct op *op, struct comm *comm)
{
    return api_ireduce_scatter(from, to, counts, type, op, comm, NULL);
}

int api_ireduce_scatter_block(const void *from, void *to, MPI_Count count, struct datatype *type,
                              struct op *op, struct comm *comm, struct request **request)
{
    return reduce_scatter(from, to, count, (struct counts){}, type, op, comm, request);
}

int api_reduce_scatter_block(const void *from, void *to, MPI_Count count, struct datatype *type,
                             struct op *op, struct comm *comm)
{
    return api_ireduce_scatter_block(from, to, count, type, op, comm, NULL);
}

static int scan(const void *from, void *to, MPI_Count count, struct datatype *type, struct op *op,
                bool is_exclusive, struct comm *comm, struct request **request)
{
    from = source_of(from, to, comm);
    TRY(check_intracomm(comm));
    TRY(check_operand(from, count, type, op));
    if (!is_exclusive || comm->group->rank > 0)
        TRY(check_items(to, count, type));
    struct schedule *schedule = collective_begin(comm, op);
    schedule_scan(schedule, region_of(from, (size_t)count, type),
                  region_of(to, (size_t)count, type), is_exclusive);
    return collective_run(schedule, request);
}

int api_iscan(const void *from, void *to, MPI_Count count, struct datatype *type, struct op *op,
              struct comm *comm, struct request **request)
{
    return scan(from, to, count, type, op, false, comm, request);
}

int api_scan(const void *from, void *to, MPI_Count count, struct datatype *type, struct op *op,
             struct comm *comm)
{
    return api_iscan(from, to, count, type, op, comm, NULL);
}

int api_iexscan(const void *from, void *to, MPI_Count count, struct datatype *type, struct op *op,
                struct comm *comm, struct request **request)
{
    return scan(from, to, count, type, op, true, comm, request);
}

int api_exscan(const void *from, void *to, MPI_Count count, struct datatype *type, struct op *op,
               struct comm *comm)
{
    return api_iexscan(from, to, count, type, op, comm, NULL);
}
