/* SPDX-License-Identifier: BSD-3-Clause */
/* A group is an immutable list of processes, which are named by their ranks in MPI_COMM_WORLD. */
#ifndef RUNTIME_GROUP_H
#define RUNTIME_GROUP_H

#include "object/object.h"

struct group {
    struct object object;
    int size;
    int rank; /* of this process, or MPI_UNDEFINED */
    int *members;
};

extern struct group group_empty;

/* Returns a group with a copy of |members|, or NULL without memory. */
struct group *group_new(const int *members, int size);
struct group *group_hold(struct group *group);
/* |group| may be NULL. */
void group_release(struct group *group);
/* Returns the rank in |group| of each process, or MPI_UNDEFINED. The caller frees the array. */
int *group_ranks(const struct group *group);

#endif
