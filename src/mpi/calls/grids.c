/* SPDX-License-Identifier: BSD-3-Clause */
/* Cartesian topologies. Ranks are never reordered, and the last coordinate varies fastest. */
#include "base/mem.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "runtime/topology.h"
#include "runtime/world.h"
#include "schedule/factors.h"

int api_dims_create(int nodes, int dimensions, int lengths[])
{
    if (dimensions < 0 || nodes < 1)
        return FAIL(MPI_ERR_DIMS, "there is no grid of %d nodes in %d dimensions", nodes,
                    dimensions);
    TRY(check_array(lengths, dimensions, "dimensions"));
    int left = nodes, open = 0;
    for (int i = 0; i < dimensions; i++) {
        if (lengths[i] < 0 || (lengths[i] > 0 && left % lengths[i] != 0))
            return FAIL(MPI_ERR_DIMS, "%d nodes do not fit a dimension of %d", nodes, lengths[i]);
        if (lengths[i] == 0)
            open++;
        else
            left /= lengths[i];
    }
    if (open == 0 && left != 1)
        return FAIL(MPI_ERR_DIMS, "the dimensions have %d nodes, and not %d", nodes / left, nodes);
    int factors[FACTORS_MAX];
    factors_balance(left, open, factors);
    for (int i = 0, used = 0; i < dimensions; i++) {
        if (lengths[i] == 0)
            lengths[i] = used < FACTORS_MAX ? factors[used++] : 1;
    }
    return MPI_SUCCESS;
}

/* The difference between the ranks of two neighbours in |dimension|. */
static int stride_of(const struct topology *grid, int dimension)
{
    int stride = 1;
    for (int i = dimension + 1; i < grid->dimensions; i++)
        stride *= grid->lengths[i];
    return stride;
}

static int coordinate_of(const struct topology *grid, int rank, int dimension)
{
    return rank / stride_of(grid, dimension) % grid->lengths[dimension];
}

/* Returns the coordinate within the grid, or -1 beyond an edge. */
static int wrap(const struct topology *grid, int dimension, long coordinate)
{
    const int length = grid->lengths[dimension];
    if (grid->periods[dimension])
        return (int)((coordinate % length + length) % length);
    return coordinate >= 0 && coordinate < length ? (int)coordinate : -1;
}

static int shifted_rank(const struct topology *grid, int rank, int dimension, long distance)
{
    const int from = coordinate_of(grid, rank, dimension),
              to = wrap(grid, dimension, from + distance);
    return to < 0 ? MPI_PROC_NULL : rank + (to - from) * stride_of(grid, dimension);
}

/* Gives |comm| a grid of those dimensions that are |kept|, or of all if that is NULL. */
static void lay_out(struct comm *comm, int dimensions, const int *lengths, const int *periods,
                    const int *kept)
{
    struct topology *grid = comm->topology = topology_new(MPI_CART);
    grid->lengths = world_calloc((size_t)dimensions, sizeof(int));
    grid->periods = world_calloc((size_t)dimensions, sizeof(int));
    for (int i = 0; i < dimensions; i++) {
        if (kept && !kept[i])
            continue;
        grid->lengths[grid->dimensions] = lengths[i];
        grid->periods[grid->dimensions++] = periods[i] ? 1 : 0;
    }
    const int count = 2 * grid->dimensions;
    int *ranks = world_calloc((size_t)count, sizeof(*ranks));
    for (int i = 0; i < count; i++)
        ranks[i] = shifted_rank(grid, comm->group->rank, i / 2, i % 2 ? 1 : -1);
    grid->sources = (struct neighbours){.count = count, .ranks = ranks};
    grid->destinations = (struct neighbours){.count = count,
                                             .ranks = world_copy_ints(ranks, count)};
}

int api_cart_map(struct comm *comm, int dimensions, const int lengths[], const int periods[],
                 int *rank)
{
    TRY(check_intracomm(comm));
    if (dimensions < 0)
        return FAIL(MPI_ERR_DIMS, "the number of dimensions, %d, is negative", dimensions);
    TRY(check_array(lengths, dimensions, "dimensions"));
    TRY(check_array(periods, dimensions, "periods"));
    long nodes = 1;
    for (int i = 0; i < dimensions; i++) {
        if (lengths[i] < 0)
            return FAIL(MPI_ERR_DIMS, "the dimension %d is negative", lengths[i]);
        nodes *= lengths[i];
        if (nodes > comm->group->size)
            return FAIL(MPI_ERR_ARG, "the grid needs more than the %d ranks that there are",
                        comm->group->size);
    }
    *rank = comm->group->rank < nodes ? comm->group->rank : MPI_UNDEFINED;
    return MPI_SUCCESS;
}

int api_cart_create(struct comm *parent, int dimensions, const int lengths[], const int periods[],
                    int reorders, struct comm **result)
{
    int rank;
    TRY(api_cart_map(parent, dimensions, lengths, periods, &rank));
    TRY(api_comm_split(parent, rank == MPI_UNDEFINED ? MPI_UNDEFINED : 0, rank, result));
    if (*result)
        lay_out(*result, dimensions, lengths, periods, NULL);
    return MPI_SUCCESS;
}

static int check_grid(const struct comm *comm)
{
    if (!comm->topology || comm->topology->kind != MPI_CART)
        return FAIL(MPI_ERR_TOPOLOGY, "the communicator has no Cartesian topology");
    return MPI_SUCCESS;
}

int api_cart_sub(struct comm *parent, const int kept[], struct comm **result)
{
    TRY(check_grid(parent));
    const struct topology *grid = parent->topology;
    const int rank = parent->group->rank;
    TRY(check_array(kept, grid->dimensions, "dimensions"));
    int colour = 0;
    for (int i = 0; i < grid->dimensions; i++) {
        if (!kept[i])
            colour = colour * grid->lengths[i] + coordinate_of(grid, rank, i);
    }
    TRY(api_comm_split(parent, colour, rank, result));
    lay_out(*result, grid->dimensions, grid->lengths, grid->periods, kept);
    return MPI_SUCCESS;
}

int api_cartdim_get(struct comm *comm, int *dimensions)
{
    TRY(check_grid(comm));
    *dimensions = comm->topology->dimensions;
    return MPI_SUCCESS;
}

int api_cart_coords(struct comm *comm, int rank, int room, int coordinates[])
{
    TRY(check_grid(comm));
    TRY(check_rank(rank, comm->group->size));
    room = MIN_OF(room, comm->topology->dimensions);
    TRY(check_array(coordinates, room, "coordinates"));
    for (int i = 0; i < room; i++)
        coordinates[i] = coordinate_of(comm->topology, rank, i);
    return MPI_SUCCESS;
}

int api_cart_get(struct comm *comm, int room, int lengths[], int periods[], int coordinates[])
{
    TRY(api_cart_coords(comm, comm->group->rank, room, coordinates));
    room = MIN_OF(room, comm->topology->dimensions);
    TRY(check_array(lengths, room, "dimensions"));
    TRY(check_array(periods, room, "periods"));
    for (int i = 0; i < room; i++) {
        lengths[i] = comm->topology->lengths[i];
        periods[i] = comm->topology->periods[i];
    }
    return MPI_SUCCESS;
}

int api_cart_rank(struct comm *comm, const int coordinates[], int *rank)
{
    TRY(check_grid(comm));
    const struct topology *grid = comm->topology;
    TRY(check_array(coordinates, grid->dimensions, "coordinates"));
    *rank = 0;
    for (int i = 0; i < grid->dimensions; i++) {
        const int coordinate = wrap(grid, i, coordinates[i]);
        if (coordinate < 0)
            return FAIL(
                MPI_ERR_ARG,
                "the coordinate %d is outside dimension %d, which has %d nodes and is not periodic",
                coordinates[i], i, grid->lengths[i]);
        *rank = *rank * grid->lengths[i] + coordinate;
    }
    return MPI_SUCCESS;
}

int api_cart_shift(struct comm *comm, int dimension, int distance, int *source, int *dest)
{
    TRY(check_grid(comm));
    const struct topology *grid = comm->topology;
    if (dimension < 0 || dimension >= grid->dimensions)
        return FAIL(MPI_ERR_DIMS, "there is no dimension %d among %d", dimension, grid->dimensions);
    *source = shifted_rank(grid, comm->group->rank, dimension, -(long)distance);
    *dest = shifted_rank(grid, comm->group->rank, dimension, distance);
    return MPI_SUCCESS;
}
