/* SPDX-License-Identifier: BSD-3-Clause */
/* Communicators. */
#ifndef RUNTIME_COMM_H
#define RUNTIME_COMM_H

#include "runtime/group.h"

#include "mpi.h"

#include <stdint.h>

struct attributes;
struct errhandler;
struct info;
struct line;
struct topology;

struct comm {
    struct object object;
    uint64_t context; /* is in each message; no other communicator of a member ever has it */
    struct group *group;
    struct group *peers; /* whose ranks a message names: the remote group, or |group| */
    struct comm *local;  /* an intercommunicator's private communicator of |group|; else NULL */
    int collectives;     /* numbers the collective calls */
    struct line *line;   /* where the members are, once a collective call has asked */
    struct topology *topology;
    struct errhandler *errhandler;
    struct attributes *attributes;
    char name[MPI_MAX_OBJECT_NAME];
};

extern struct comm comm_world, comm_self;

static inline bool comm_is_inter(const struct comm *comm)
{
    return comm->local;
}

/* Drops a reference, which object_hold() takes. */
void comm_release(struct comm *comm);

#endif
