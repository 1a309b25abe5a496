/* SPDX-License-Identifier: BSD-3-Clause */
/* A group is an immutable list of processes, by their numbers in runtime/processes.h. */
#ifndef RUNTIME_GROUP_H
#define RUNTIME_GROUP_H

#include "object/object.h"

struct group {
    struct object object;
    int size;
    int rank; /* of this process, or MPI_UNDEFINED */
    int *members;
    int *ranks; /* by process, once group_rank_of() has needed them */
    int limit;  /* of that array; no member has such a number */
};

extern struct group group_empty;

/* Takes over the array |members|. */
struct group *group_new(int *members, int size);
struct group *group_hold(struct group *group);
/* |group| may be NULL. */
void group_release(struct group *group);
/* Returns MPI_UNDEFINED if |process| is not a member. */
int group_rank_of(struct group *group, int process);
/* Returns MPI_IDENT, MPI_SIMILAR or MPI_UNEQUAL. */
int group_compare(struct group *a, const struct group *b);

#endif
