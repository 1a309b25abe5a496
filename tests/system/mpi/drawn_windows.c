/* SPDX-License-Identifier: BSD-3-Clause */
/* drawn_windows FIRST COUNT: draws a window and its epochs from each seed, and prints a hash of all
 * memory and results after each epoch. A part has one slot for each origin, and a last one into
 * which all accumulate, so that MPI defines every result. */
#include <mpi.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

enum { EPOCHS = 8, RANKS_MAX = 16 };
enum flavor { CREATED, ALLOCATED, DYNAMIC, FLAVORS };
enum sync { FENCE, START, LOCK, LOCK_ALL, SYNCS };
enum deed { PUT, GET, ACCUMULATE, GET_ACCUMULATE, FETCH, SWAP, ADD_TO_COMMON, DEEDS };

static int rank, ranks, slot_length, unit;
static uint64_t common_state, own_state; /* all ranks draw the same from the first */
static MPI_Win win;
static MPI_Aint bases[RANKS_MAX];
static int *cells, *operands, *results; /* the last two have a slot for each target */

static int draw(uint64_t *state, int limit)
{
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return (int)((*state >> 33) % (uint64_t)limit);
}

static MPI_Op draw_op(uint64_t *state, int may_copy)
{
    const MPI_Op ops[] = {MPI_SUM, MPI_MAX, MPI_MIN, MPI_BXOR, MPI_BOR, MPI_REPLACE, MPI_NO_OP};
    return ops[draw(state, 5 + may_copy)];
}

/* Returns a datatype of |count| ints within three times as many. */
static MPI_Datatype draw_type(int count, int shapes)
{
    MPI_Datatype type;
    int *places = malloc((size_t)count * sizeof(int));
    const int shape = draw(&own_state, shapes);
    for (int i = 0; i < count; i++)
        places[i] = 3 * (shape == 3 ? count - 1 - i : i) + draw(&own_state, 3);
    if (shape == 0)
        MPI_Type_contiguous(count, MPI_INT, &type);
    else if (shape == 1)
        MPI_Type_vector(count, 1, 2, MPI_INT, &type);
    else
        MPI_Type_create_indexed_block(count, 1, places, MPI_INT, &type);
    MPI_Type_commit(&type);
    free(places);
    return type;
}

static void access_target(int target, MPI_Op common_op, int has_request)
{
    const enum deed deed = draw(&own_state, DEEDS);
    const int count = 1 + draw(&own_state, slot_length / 3 - 1), shift = draw(&own_state, 3);
    const int slot = deed == ADD_TO_COMMON ? ranks : rank;
    const MPI_Aint at = bases[target] + (MPI_Aint)sizeof(int) * (slot * slot_length + shift) / unit;
    const ptrdiff_t offset = (ptrdiff_t)target * slot_length;
    int *in = operands + offset, *out = results + offset;
    /* Open MPI 4.1 crashes in a long accumulating call with gaps. */
    const int shapes = deed > GET && count > 1000 ? 1 : 4;
    MPI_Datatype own = draw_type(count, shapes), far = draw_type(count, shapes);
    MPI_Op op = deed == ADD_TO_COMMON ? common_op : draw_op(&own_state, deed == ACCUMULATE ? 1 : 2);
    MPI_Request request = MPI_REQUEST_NULL;
    if (deed == PUT && has_request)
        MPI_Rput(in, 1, own, target, at, 1, far, win, &request);
    else if (deed == PUT)
        MPI_Put(in, 1, own, target, at, 1, far, win);
    else if (deed == GET && has_request)
        MPI_Rget(out, 1, own, target, at, 1, far, win, &request);
    else if (deed == GET)
        MPI_Get(out, 1, own, target, at, 1, far, win);
    else if (deed == GET_ACCUMULATE && has_request)
        MPI_Rget_accumulate(in, count, MPI_INT, out, 1, own, target, at, 1, far, op, win, &request);
    else if (deed == GET_ACCUMULATE)
        MPI_Get_accumulate(in, count, MPI_INT, out, 1, own, target, at, 1, far, op, win);
    else if (deed == FETCH)
        MPI_Fetch_and_op(in, out, MPI_INT, target, at, op, win);
    else if (deed == SWAP)
        MPI_Compare_and_swap(in, in + 1, out, MPI_INT, target, at, win);
    else if (has_request)
        MPI_Raccumulate(in, 1, own, target, at, 1, far, op, win, &request);
    else
        MPI_Accumulate(in, 1, own, target, at, 1, far, op, win);
    /* NOLINTNEXTLINE(clang-analyzer-optin.mpi.MPI-Checker): the request may be null */
    MPI_Wait(&request, MPI_STATUS_IGNORE);
    MPI_Type_free(&own);
    MPI_Type_free(&far);
}

static void run_epoch(enum sync sync)
{
    MPI_Op op = draw_op(&common_state, 0);
    MPI_Group all;
    MPI_Win_get_group(win, &all);
    if (sync == FENCE)
        MPI_Win_fence(MPI_MODE_NOPRECEDE, win);
    if (sync == START) {
        MPI_Win_post(all, 0, win);
        MPI_Win_start(all, 0, win);
    }
    if (sync == LOCK_ALL)
        MPI_Win_lock_all(0, win);
    for (int target = 0; target < ranks; target++) {
        if (sync == LOCK)
            MPI_Win_lock(draw(&own_state, 2) ? MPI_LOCK_SHARED : MPI_LOCK_EXCLUSIVE, target, 0,
                         win);
        access_target(target, op, sync >= LOCK && draw(&own_state, 2));
        if (sync == LOCK)
            MPI_Win_unlock(target, win);
    }
    if (sync == FENCE)
        MPI_Win_fence(MPI_MODE_NOSUCCEED, win);
    if (sync == START) {
        MPI_Win_complete(win);
        MPI_Win_wait(win);
    }
    if (sync == LOCK_ALL)
        MPI_Win_unlock_all(win);
    MPI_Group_free(&all);
}

static uint64_t hash_all(void)
{
    uint64_t own = (uint64_t)rank, all;
    MPI_Barrier(MPI_COMM_WORLD);
    MPI_Win_lock(MPI_LOCK_EXCLUSIVE, rank, 0, win);
    for (int i = 0; i < (ranks + 1) * slot_length; i++)
        own = (own * 1000003 + (unsigned)cells[i]) * 31 + (unsigned)results[i];
    MPI_Win_unlock(rank, win);
    MPI_Allreduce(&own, &all, 1, MPI_UINT64_T, MPI_SUM, MPI_COMM_WORLD);
    return all;
}

static void create_window(enum flavor flavor, size_t bytes)
{
    MPI_Aint base = 0;
    unit = flavor != DYNAMIC && draw(&common_state, 2) ? sizeof(int) : 1;
    cells = flavor == ALLOCATED ? NULL : malloc(bytes);
    if (flavor == CREATED)
        MPI_Win_create(cells, (MPI_Aint)bytes, unit, MPI_INFO_NULL, MPI_COMM_WORLD, &win);
    if (flavor == ALLOCATED)
        MPI_Win_allocate((MPI_Aint)bytes, unit, MPI_INFO_NULL, MPI_COMM_WORLD, &cells, &win);
    if (flavor == DYNAMIC) {
        MPI_Win_create_dynamic(MPI_INFO_NULL, MPI_COMM_WORLD, &win);
        MPI_Win_attach(win, cells, (MPI_Aint)bytes);
        MPI_Get_address(cells, &base);
    }
    MPI_Allgather(&base, 1, MPI_AINT, bases, 1, MPI_AINT, MPI_COMM_WORLD);
}

static void run_seed(int seed)
{
    const enum flavor flavor = seed % FLAVORS;
    common_state = (uint64_t)seed;
    own_state = (uint64_t)seed * RANKS_MAX + (uint64_t)rank;
    slot_length = seed % 4 == 0 ? 300000 : 9 + draw(&common_state, 600);
    const size_t length = (size_t)(ranks + 1) * (size_t)slot_length;
    operands = malloc(length * sizeof(int));
    results = calloc(length, sizeof(int));
    create_window(flavor, length * sizeof(int));
    MPI_Win_lock(MPI_LOCK_EXCLUSIVE, rank, 0, win);
    for (size_t i = 0; i < length; i++) {
        cells[i] = draw(&own_state, 3);
        operands[i] = draw(&own_state, i % 8 < 4 ? 3 : 1000);
    }
    MPI_Win_unlock(rank, win);
    MPI_Barrier(MPI_COMM_WORLD);
    for (int epoch = 0; epoch < (slot_length > 1000 ? 2 : EPOCHS); epoch++) {
        const enum sync sync = draw(&common_state, SYNCS);
        run_epoch(sync);
        const unsigned long long hash = hash_all();
        if (rank == 0)
            printf("seed %d, flavor %d, sync %d: %016llx\n", seed, flavor, sync, hash);
    }
    MPI_Win_free(&win);
    if (flavor != ALLOCATED)
        free(cells);
    free(operands);
    free(results);
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &ranks);
    for (int seed = atoi(argv[1]); seed < atoi(argv[1]) + atoi(argv[2]); seed++)
        run_seed(seed);
    return MPI_Finalize();
}
