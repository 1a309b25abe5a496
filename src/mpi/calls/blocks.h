/* SPDX-License-Identifier: BSD-3-Clause */
/* Describes and checks the buffers and roots of collective calls. */
#ifndef CALLS_BLOCKS_H
#define CALLS_BLOCKS_H

#include "runtime/comm.h"
#include "schedule/movement.h"

static inline struct blocks even_blocks(const void *items, MPI_Count count, struct datatype *type)
{
    return (struct blocks){.items = (char *)items, .count = count, .type = type};
}

static inline struct blocks uneven_blocks(const void *items, struct counts counts,
                                          struct counts offsets, struct datatype *type)
{
    return (struct blocks){.items = (char *)items,
                           .is_uneven = true,
                           .counts = counts,
                           .offsets = offsets,
                           .type = type};
}

static inline struct blocks typed_blocks(const void *items, struct counts counts,
                                         struct counts offsets, struct datatype **types)
{
    return (struct blocks){.items = (char *)items,
                           .is_uneven = true,
                           .counts = counts,
                           .offsets = offsets,
                           .types = types};
}

static inline bool is_root(int root, const struct comm *comm)
{
    return root == (comm_is_inter(comm) ? MPI_ROOT : comm->group->rank);
}

/* These return MPI_SUCCESS or an error class. */
int check_blocks(const struct blocks *blocks, int count);
int check_root(int root, const struct comm *comm);

#endif
