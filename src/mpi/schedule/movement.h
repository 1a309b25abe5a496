/* SPDX-License-Identifier: BSD-3-Clause */
/* The schedules of the collective calls that only move data.
 *
 * The *other side* is the remote group of an intercommunicator, and otherwise the whole group. A
 * region or blocks that a call does not use on this rank are NULL, also with MPI_IN_PLACE. */
#ifndef SCHEDULE_MOVEMENT_H
#define SCHEDULE_MOVEMENT_H

#include "datatype/counts.h"
#include "schedule/schedule.h"

/* A buffer with a block for each rank of the other side, or for each neighbour. */
struct blocks {
    char *items;
    ptrdiff_t count; /* of each block, unless there are |counts| */
    struct counts counts;
    struct datatype *type; /* likewise */
    struct datatype *const *types;
    bool is_uneven; /* it needs |counts| and offsets */
    /* Without these the blocks follow each other. With |types| they are in bytes. */
    struct counts offsets;
};

/* A rank's part in a gather or a scatter. */
struct rooted {
    int root; /* its rank on the other side */
    bool is_root;
    bool has_own; /* it gives or gets a block of its own, which is not in place */
    struct region own;
};

struct region blocks_at(const struct blocks *blocks, int index);

/* The number of ranks on the other side, and the peer that is its rank 0. */
int schedule_side_size(const struct schedule *schedule);
int schedule_side_first(const struct schedule *schedule);

void schedule_barrier(struct schedule *schedule);
/* Within the local group. */
void schedule_broadcast(struct schedule *schedule, struct region region, int root);
/* Other ranks than the root use of its blocks only whether they are uneven. */
void schedule_gather(struct schedule *schedule, const struct rooted *part, const struct blocks *to);
void schedule_scatter(struct schedule *schedule, const struct blocks *from,
                      const struct rooted *part);
/* Within the local group. |own| may be this rank's block of |to|. */
void schedule_allgather(struct schedule *schedule, struct region own, const struct blocks *to);
/* Sends |own| to each rank of the other side, and receives a block from each. */
void schedule_trade(struct schedule *schedule, struct region own, const struct blocks *to);
void schedule_alltoall(struct schedule *schedule, const struct blocks *from,
                       const struct blocks *to);

#endif
