/* SPDX-License-Identifier: BSD-3-Clause */
/* datatypes FIRST COUNT: for each seed, two ranks make the same random datatype, and rank 0 prints
 * all that MPI says about it and does with it. Every correct library prints the same. */
#include <mpi.h>

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LIST_MAX = 4, REACH = 1 << 18, ITEMS = 3 };

static uint64_t state;
static int rank;
static char source[2 * REACH], target[2 * REACH], packed[2 * REACH];

static int between(int low, int high)
{
    state = state * 6364136223846793005U + 1442695040888963407U;
    return low + (int)((state >> 33) % (uint64_t)(high - low + 1));
}

static unsigned digest(const char *bytes, size_t length)
{
    unsigned hash = 2166136261U;
    for (size_t i = 0; i < length; i++)
        if (bytes[i])
            hash = (hash ^ (unsigned char)bytes[i] ^ (unsigned)i << 8) * 16777619U;
    return hash;
}

static void drop(MPI_Datatype type)
{
    int integers, addresses, types, combiner;
    MPI_Type_get_envelope(type, &integers, &addresses, &types, &combiner);
    if (combiner != MPI_COMBINER_NAMED)
        MPI_Type_free(&type);
}

static void draw_array(MPI_Datatype old, MPI_Datatype *type)
{
    const int count = between(1, 3), order = between(0, 1) ? MPI_ORDER_C : MPI_ORDER_FORTRAN;
    int sizes[3], starts[3], lengths[3], ways[3], blocks[3], grid[3], processes = 1;
    for (int i = 0; i < count; i++) {
        sizes[i] = between(4, 7);
        starts[i] = between(0, sizes[i] - 1);
        lengths[i] = between(1, sizes[i] - starts[i]);
        ways[i] = between(0, 1) ? MPI_DISTRIBUTE_BLOCK : MPI_DISTRIBUTE_CYCLIC;
        blocks[i] = ways[i] == MPI_DISTRIBUTE_CYCLIC ? between(1, 3) : MPI_DISTRIBUTE_DFLT_DARG;
        grid[i] = between(1, 2);
        processes *= grid[i];
    }
    if (between(0, 1))
        MPI_Type_create_subarray(count, sizes, lengths, starts, order, old, type);
    else
        MPI_Type_create_darray(processes, between(0, processes - 1), count, sizes, ways, blocks,
                               grid, order, old, type);
}

/* No two elements overlap, so that the datatype can receive. The members of a struct are aligned:
 * if others descend, Open MPI 4.1 adds more padding than the standard says. */
static MPI_Datatype draw(int depth)
{
    const MPI_Datatype basics[] = {MPI_CHAR, MPI_SHORT, MPI_INT, MPI_FLOAT, MPI_DOUBLE};
    if (depth == 0)
        return basics[between(0, 4)];
    const int choice = between(0, 10), count = between(1, LIST_MAX);
    const int old_count = choice == 0 ? count : 1, is_reversed = between(0, 3) == 0;
    MPI_Datatype olds[LIST_MAX], type;
    int lengths[LIST_MAX], indexes[LIST_MAX];
    MPI_Aint places[LIST_MAX], lb = 0, extent = 0, end = between(-2, 2) * 8L;
    for (int i = 0; i < count; i++) {
        const int at = is_reversed ? count - 1 - i : i;
        olds[at] = i < old_count ? draw(between(depth / 2, depth - 1))
                                 : olds[at - (is_reversed ? -1 : 1)];
        MPI_Type_get_extent(olds[at], &lb, &extent);
        lengths[at] = between(i == 0 ? 1 : 0, 3);
        indexes[at] = 3 * i - 2;
        places[at] = end - lb;
        end += 3 * extent + between(0, 2) * 8L;
        if (choice == 0)
            end += -end & 7;
    }
    const int length = between(1, 3), sign = is_reversed ? -1 : 1;
    const int stride = sign * (length + between(length == 1 ? 1 : 0, 2));
    if (choice == 0)
        MPI_Type_create_struct(count, lengths, places, olds, &type);
    else if (choice == 1)
        MPI_Type_contiguous(count, olds[0], &type);
    else if (choice == 2)
        MPI_Type_vector(count * count, length, stride, olds[0], &type);
    else if (choice == 3)
        MPI_Type_create_hvector(count, length, stride * extent + sign * 8L, olds[0], &type);
    else if (choice == 4)
        MPI_Type_indexed(count, lengths, indexes, olds[0], &type);
    else if (choice == 5)
        MPI_Type_create_hindexed(count, lengths, places, olds[0], &type);
    else if (choice == 6)
        MPI_Type_create_indexed_block(count, length, indexes, olds[0], &type);
    else if (choice == 7)
        MPI_Type_create_hindexed_block(count, length, places, olds[0], &type);
    else if (choice == 8)
        MPI_Type_create_resized(olds[0], lb - 8, extent + 8 + length, &type);
    else if (choice == 9)
        MPI_Type_dup(olds[0], &type);
    else
        draw_array(olds[0], &type);
    for (int i = 0; i < old_count; i++)
        drop(olds[i]);
    return type;
}

static void print_contents(MPI_Datatype type)
{
    int integer_count, address_count, type_count, combiner, integers[32];
    MPI_Aint addresses[LIST_MAX];
    MPI_Datatype types[LIST_MAX];
    MPI_Type_get_envelope(type, &integer_count, &address_count, &type_count, &combiner);
    if (combiner == MPI_COMBINER_NAMED) {
        char name[MPI_MAX_OBJECT_NAME];
        MPI_Type_get_name(type, name, &integer_count);
        printf(" %s", name);
        return;
    }
    MPI_Type_get_contents(type, integer_count, address_count, type_count, integers, addresses,
                          types);
    printf(" (%d:", combiner);
    for (int i = 0; i < integer_count; i++)
        printf(" %d", integers[i]);
    for (int i = 0; i < address_count; i++)
        printf(" @%td", addresses[i]);
    for (int i = 0; i < type_count; i++) {
        print_contents(types[i]);
        drop(types[i]);
    }
    printf(")");
}

static void print_packing(MPI_Datatype type)
{
    int length = 0;
    MPI_Pack(source + REACH, ITEMS, type, packed, sizeof(packed), &length, MPI_COMM_SELF);
    printf(" packed %d %x", length, digest(packed, (size_t)length));
#ifndef MPICH /* which crashes here */
    MPI_Aint external = 0;
    MPI_Pack_external("external32", source + REACH, ITEMS, type, packed, sizeof(packed), &external);
    printf(" external %td %x", external, digest(packed, (size_t)external));
#endif
}

static void print_receipt(MPI_Datatype type)
{
    MPI_Status status;
    int count, elements = 0;
    memset(target, 0, sizeof(target));
    MPI_Recv(target + REACH, ITEMS, type, 1, 0, MPI_COMM_WORLD, &status);
    MPI_Get_count(&status, type, &count);
#ifndef MPICH /* which crashes here too */
    MPI_Get_elements(&status, type, &elements);
#endif
    printf(" received %d %d %x", count, elements, digest(target, sizeof(target)));
}

static void try_datatype(int seed, MPI_Datatype type)
{
    MPI_Aint lb, extent, true_lb, true_extent;
    int size;
    MPI_Type_size(type, &size);
    MPI_Type_get_extent(type, &lb, &extent);
    MPI_Type_get_true_extent(type, &true_lb, &true_extent);
    const int is_small = labs(true_lb) + true_extent + ITEMS * extent < REACH;
    if (rank == 1 && is_small)
        MPI_Send(source + REACH, between(1, ITEMS), type, 0, 0, MPI_COMM_WORLD);
    if (rank != 0)
        return;
    printf("%d: size %d bounds %td %td true %td %td", seed, size, lb, extent, true_lb, true_extent);
    if (is_small) {
        print_packing(type);
        print_receipt(type);
    }
    print_contents(type);
    printf("\n");
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    for (size_t i = 0; i < sizeof(source); i++)
        source[i] = (char)between(1, 100);
    const int first = atoi(argv[1]), count = atoi(argv[2]);
    for (int seed = first; seed < first + count; seed++) {
        state = (uint64_t)seed * 0x9e3779b97f4a7c15U;
        MPI_Datatype type = draw(between(1, 3));
        MPI_Type_commit(&type);
        try_datatype(seed, type);
        drop(type);
    }
    return MPI_Finalize();
}
