/* SPDX-License-Identifier: BSD-3-Clause */
/* A generated MPI program. All ranks draw the same calls from a seed, on the communicators that
 * earlier calls have made. Rank 0 prints a digest of what the ranks have seen after each call, so
 * the output is the same under every correct MPI.
 *
 *     drawn FIRST_SEED SEEDS */
#include <mpi.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

/* The analyzer knows only a few of the calls that start or complete a request.
 * NOLINTBEGIN(clang-analyzer-optin.mpi.MPI-Checker) */
enum { CALLS = 25, COMMS = 4, RANKS_MAX = 16, COUNT_MAX = 40000, ROOM = 2 * RANKS_MAX * COUNT_MAX };

static uint64_t state, digest;
static int world_rank, world_size;
static unsigned from[ROOM], to[ROOM];
static MPI_Comm comms[COMMS];
static MPI_Datatype spaced; /* an unsigned with a gap */
static MPI_Op compose;

/* The arguments of one call. All are drawn before it, so that all ranks draw equally often. */
static struct {
    MPI_Comm comm;
    int rank, size, root, count, variant;
    unsigned salt;
    MPI_Datatype from_type, to_type;
    MPI_Op op;
    MPI_Request request;
    int is_nonblocking, is_in_place;
    int counts[RANKS_MAX], offsets[RANKS_MAX];
} call;

static int draw(int bound)
{
    state = state * 6364136223846793005U + 1442695040888963407U;
    return (int)((state >> 33) % (unsigned)bound);
}

/* A number below |bound| that all ranks can compute for a pair. */
static int mix(int a, int b, int bound)
{
    return (int)((call.salt + (unsigned)a * 7919U + (unsigned)b * 104729U) * 2654435761U >> 8) %
           bound;
}

static void note(long value)
{
    digest = (digest ^ (uint64_t)value) * 1099511628211U;
}

static void note_items(int count)
{
    for (int i = 0; i < count; i++)
        note(to[i]);
}

static void note_status(const MPI_Status *status)
{
    int count;
    MPI_Get_count(status, call.to_type, &count);
    note(status->MPI_SOURCE == MPI_PROC_NULL ? -1 : status->MPI_SOURCE);
    note(status->MPI_TAG);
    note(count);
}

/* Each item is a function x -> a x + b on 16 bits. */
static void compose_items(void *in, void *inout, int *count, MPI_Datatype *type)
{
    const unsigned *left = in;
    unsigned *right = inout;
    for (int i = 0; i < *count; i++) {
        const unsigned a = left[i] >> 16;
        right[i] = a * (right[i] >> 16) << 16 | ((a * right[i] + left[i]) & 0xffff);
    }
}

#define CALL_ONCE(blocking, nonblocking, ...)                                                      \
    (call.is_nonblocking                                                                           \
         ? (nonblocking(__VA_ARGS__, &call.request), MPI_Wait(&call.request, MPI_STATUS_IGNORE))   \
         : blocking(__VA_ARGS__))

#ifdef PERSISTENT
/* The first start has other data, so the second shows whatever a request has kept of them. */
static void start_twice(void)
{
    static unsigned kept[ROOM];
    const int length = 2 * (call.size < 4 ? 4 : call.size) * call.count;
    for (int turn = 0; turn < 2; turn++) {
        for (int i = 0; i < length; i++) {
            kept[i] = turn == 0 ? to[i] : kept[i];
            to[i] = turn == 0 ? 1 : kept[i];
            from[i] ^= 0xff;
        }
        MPI_Start(&call.request);
        MPI_Wait(&call.request, MPI_STATUS_IGNORE);
    }
    MPI_Request_free(&call.request);
}

#define CALL(blocking, nonblocking, ...)                                                           \
    (blocking##_init(__VA_ARGS__, MPI_INFO_NULL, &call.request), start_twice())
#else
#define CALL CALL_ONCE
#endif

static const void *source(int may_be_in_place)
{
    return may_be_in_place && call.is_in_place ? MPI_IN_PLACE : from;
}

/* ---- collective calls ---- */

static void rooted(void)
{
    const int is_root = call.rank == call.root, own = call.counts[call.rank];
    MPI_Datatype out = call.from_type, in = call.to_type;
    switch (call.variant % 5) {
    case 0:
        CALL(MPI_Bcast, MPI_Ibcast, to, call.count, in, call.root, call.comm);
        break;
    case 1:
        CALL(MPI_Gather, MPI_Igather, source(is_root), call.count, out, to, call.count, in,
             call.root, call.comm);
        break;
    case 2:
        CALL(MPI_Gatherv, MPI_Igatherv, source(is_root), own, out, to, call.counts, call.offsets,
             in, call.root, call.comm);
        break;
    case 3:
        CALL(MPI_Scatter, MPI_Iscatter, from, call.count, out, to, call.count, in, call.root,
             call.comm);
        break;
    default:
        CALL(MPI_Scatterv, MPI_Iscatterv, from, call.counts, call.offsets, out, to, own, in,
             call.root, call.comm);
    }
}

static void all_to_all(void)
{
    MPI_Datatype out = call.from_type, in = call.to_type;
    int out_counts[RANKS_MAX], in_counts[RANKS_MAX];
    for (int rank = 0; rank < call.size; rank++) {
        out_counts[rank] = mix(call.rank, rank, call.count + 1);
        in_counts[rank] = mix(rank, call.rank, call.count + 1);
    }
    switch (call.variant % 4) {
    case 0:
        CALL(MPI_Allgather, MPI_Iallgather, source(1), call.count, out, to, call.count, in,
             call.comm);
        break;
    case 1:
        CALL(MPI_Allgatherv, MPI_Iallgatherv, source(1), call.counts[call.rank], out, to,
             call.counts, call.offsets, in, call.comm);
        break;
    case 2:
        CALL(MPI_Alltoall, MPI_Ialltoall, source(1), call.count, out, to, call.count, in,
             call.comm);
        break;
    default:
        CALL(MPI_Alltoallv, MPI_Ialltoallv, from, out_counts, call.offsets, out, to, in_counts,
             call.offsets, in, call.comm);
    }
}

/* Returns the number of items in |to| that the standard defines afterwards. */
static int reduction(void)
{
    MPI_Datatype type = MPI_UNSIGNED;
    const int is_root = call.rank == call.root;
    switch (call.variant % 6) {
    case 0:
        CALL(MPI_Reduce, MPI_Ireduce, source(is_root), to, call.count, type, call.op, call.root,
             call.comm);
        return is_root ? call.count : 0;
    case 1:
        CALL(MPI_Allreduce, MPI_Iallreduce, source(1), to, call.count, type, call.op, call.comm);
        return call.count;
    case 2:
        CALL(MPI_Scan, MPI_Iscan, source(1), to, call.count, type, call.op, call.comm);
        return call.count;
    case 3:
        CALL(MPI_Exscan, MPI_Iexscan, source(1), to, call.count, type, call.op, call.comm);
        return call.rank > 0 ? call.count : 0;
    case 4:
        CALL(MPI_Reduce_scatter, MPI_Ireduce_scatter, source(1), to, call.counts, type, call.op,
             call.comm);
        return call.counts[call.rank];
    default:
        CALL(MPI_Reduce_scatter_block, MPI_Ireduce_scatter_block, source(1), to, call.count, type,
             call.op, call.comm);
        return call.count;
    }
}

/* ---- messages ---- */

static void start_send(int dest, MPI_Request *request)
{
    const int count = mix(call.rank, dest, call.count + 1), tag = mix(dest, call.rank, 3);
    if (call.variant % 3 == 0) {
        MPI_Isend(from, count, call.from_type, dest, tag, call.comm, request);
    } else if (call.variant % 3 == 1) {
        MPI_Issend(from, count, call.from_type, dest, tag, call.comm, request);
    } else {
        MPI_Send_init(from, count, call.from_type, dest, tag, call.comm, request);
        MPI_Start(request);
    }
}

static unsigned *block_of(int rank)
{
    return to + (size_t)2 * rank * call.count;
}

/* Each rank sends to each, itself included, and receives in one of three ways. */
static void messages(void)
{
    MPI_Request sends[RANKS_MAX], receives[RANKS_MAX];
    MPI_Status statuses[RANKS_MAX] = {{0}}, status;
    const int way = call.variant / 3 % 3;
    for (int rank = 0; way == 0 && rank < call.size; rank++)
        MPI_Irecv(block_of(rank), call.count, call.to_type, rank, MPI_ANY_TAG, call.comm,
                  &receives[rank]);
    for (int rank = 0; rank < call.size; rank++)
        start_send(rank, &sends[rank]);
    for (int i = 0, index; i < call.size; i++) {
        MPI_Message message;
        if (way == 0) {
            MPI_Waitany(call.size, receives, &index, &status);
        } else if (way == 1) {
            MPI_Mprobe(MPI_ANY_SOURCE, MPI_ANY_TAG, call.comm, &message, &status);
            MPI_Mrecv(block_of(status.MPI_SOURCE), call.count, call.to_type, &message, &status);
        } else {
            const int rank = call.size - 1 - i;
            MPI_Recv(block_of(rank), call.count, call.to_type, rank, mix(call.rank, rank, 3),
                     call.comm, &status);
        }
        statuses[status.MPI_SOURCE] = status;
    }
    MPI_Waitall(call.size, sends, MPI_STATUSES_IGNORE);
    for (int rank = 0; rank < call.size; rank++) {
        note_status(&statuses[rank]);
        if (sends[rank] != MPI_REQUEST_NULL)
            MPI_Request_free(&sends[rank]);
    }
}

/* ---- communicators ---- */

static void grid(void)
{
    int lengths[2] = {0, 0}, periods[2] = {call.variant & 1, call.variant & 2}, below, above;
    MPI_Comm comm, row;
    MPI_Status status;
    MPI_Dims_create(call.size, 2, lengths);
    MPI_Cart_create(call.comm, 2, lengths, periods, 0, &comm);
    CALL(MPI_Neighbor_allgather, MPI_Ineighbor_allgather, from, call.count, call.from_type, to,
         call.count, call.to_type, comm);
    MPI_Cart_shift(comm, 0, call.root, &below, &above);
    MPI_Sendrecv_replace(to, call.count, call.to_type, above, 1, below, 1, comm, &status);
    note_status(&status);
    MPI_Cart_sub(comm, (int[]){0, 1}, &row);
    MPI_Comm_size(row, &below);
    note(below);
    MPI_Comm_free(&row);
    MPI_Comm_free(&comm);
}

/* Returns the two halves of the communicator, merged again. */
static MPI_Comm bridge(void)
{
    const int side = call.rank % 2;
    MPI_Comm half, both, merged;
    MPI_Comm_split(call.comm, side, 0, &half);
    MPI_Intercomm_create(half, 0, call.comm, 1 - side, 9, &both);
    if (call.variant % 2)
        MPI_Allreduce(from, to, call.count, MPI_UNSIGNED, MPI_SUM, both);
    else
        MPI_Allgather(from, call.count, MPI_UNSIGNED, to, call.count, MPI_UNSIGNED, both);
    MPI_Intercomm_merge(both, side == call.root % 2, &merged);
    MPI_Comm_free(&both);
    MPI_Comm_free(&half);
    return merged;
}

static void replace_comm(int place)
{
    MPI_Comm made;
    int rank;
    if (call.variant % 3 == 0)
        CALL_ONCE(MPI_Comm_dup, MPI_Comm_idup, call.comm, &made);
    else if (call.variant % 3 == 1 || call.size == 1)
        MPI_Comm_split(call.comm, mix(call.rank, 0, 4) == 0, mix(call.rank, 1, 3), &made);
    else
        made = bridge();
    MPI_Comm_free(&comms[place]);
    comms[place] = made;
    MPI_Comm_rank(made, &rank);
    note(rank);
}

/* ---- the program ---- */

static void draw_arguments(void)
{
    static const int most[] = {3, 200, 5000, COUNT_MAX};
    const MPI_Op ops[] = {MPI_SUM, MPI_MIN, MPI_BXOR, compose};
    call.comm = comms[draw(COMMS)];
    MPI_Comm_rank(call.comm, &call.rank);
    MPI_Comm_size(call.comm, &call.size);
    call.root = draw(1000) % call.size;
    call.count = draw(most[draw(4)]);
    call.variant = draw(180);
    call.salt = (unsigned)draw(1 << 30);
    call.from_type = draw(3) ? MPI_UNSIGNED : spaced;
    call.to_type = draw(3) ? MPI_UNSIGNED : spaced;
    call.op = ops[draw(4)];
    call.is_nonblocking = draw(2);
    call.is_in_place = draw(3) == 0;
    for (int rank = 0; rank < call.size; rank++) {
        call.counts[rank] = mix(rank, rank, call.count + 1);
        call.offsets[rank] = (call.variant % 2 ? rank : call.size - 1 - rank) * call.count;
    }
}

static void run_call(int seed, int number)
{
    const int kind = draw(8), place = 1 + draw(COMMS - 1);
    draw_arguments();
    int defined = 2 * (call.size < 4 ? 4 : call.size) * call.count;
    for (int i = 0; i < defined; i++) {
        from[i] = (call.salt + (unsigned)world_rank * 40503U + (unsigned)i * 69069U) % 0x7fffffff |
                  1 << 16;
        to[i] = from[i] ^ 0x5555;
    }
    if (kind == 0)
        rooted();
    else if (kind == 1)
        all_to_all();
    else if (kind <= 3)
        defined = reduction();
    else if (kind <= 5)
        messages();
    else if (kind == 6)
        grid();
    else
        replace_comm(place);
    note_items(defined);
    uint64_t all;
    MPI_Reduce(&digest, &all, 1, MPI_UINT64_T, MPI_SUM, 0, MPI_COMM_WORLD);
    MPI_Barrier(MPI_COMM_WORLD);
    if (world_rank == 0)
        printf("seed %d, call %d: kind %d, variant %d, count %d: %016llx\n", seed, number, kind,
               call.variant, call.count, (unsigned long long)all);
    digest = (uint64_t)world_rank;
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &world_rank);
    MPI_Comm_size(MPI_COMM_WORLD, &world_size);
    if (argc != 3 || world_size > RANKS_MAX)
        return MPI_Abort(MPI_COMM_WORLD, 2);
    MPI_Type_create_resized(MPI_UNSIGNED, 0, 2 * sizeof(unsigned), &spaced);
    MPI_Type_commit(&spaced);
    MPI_Op_create(compose_items, 0, &compose);
    const int first = (int)strtol(argv[1], NULL, 10), end = first + (int)strtol(argv[2], NULL, 10);
    for (int seed = first; seed < end; seed++) {
        state = (uint64_t)seed * 2654435761U;
        for (int i = 0; i < COMMS; i++)
            MPI_Comm_dup(MPI_COMM_WORLD, &comms[i]);
        for (int number = 0; number < CALLS; number++)
            run_call(seed, number);
        for (int i = 0; i < COMMS; i++)
            MPI_Comm_free(&comms[i]);
    }
    return MPI_Finalize();
}
/* NOLINTEND(clang-analyzer-optin.mpi.MPI-Checker) */
