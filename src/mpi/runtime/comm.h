/* SPDX-License-Identifier: BSD-3-Clause */
/* Communicators.
 *
 * Each member chooses its own *context* for a new communicator and tells the others, and a message
 * carries its receiver's. So creating one needs no agreement, and threads may create several at
 * once. */
#ifndef RUNTIME_COMM_H
#define RUNTIME_COMM_H

#include "collective/line.h"
#include "runtime/group.h"

#include "mpi.h"

/* A context is a multiple of CONTEXT_STRIDE. These are added for the library's own messages. */
enum { CONTEXT_COLLECTIVE = 1, CONTEXT_OF_SUBGROUP, CONTEXT_PERSISTENT, CONTEXT_STRIDE };
/* For processes that have no communicator in common yet: runtime/meeting.h. */
enum { CONTEXT_OF_MEETINGS = 2 * CONTEXT_STRIDE + CONTEXT_COLLECTIVE };

/* True for the context of the program's own messages. */
static inline bool context_is_plain(int context)
{
    return context % CONTEXT_STRIDE == 0;
}

struct attributes;
struct errhandler;
struct topology;

struct comm {
    struct object object;
    int context;
    int *contexts; /* of the local group's members, and then of the remote group's */
    struct group *group;
    struct group *peers;  /* whose ranks a message names: the remote group, or |group| */
    unsigned collectives; /* counts the collective calls, which gives them their tags */
    unsigned persistents; /* the same for those that make a persistent request */
    struct line line;     /* where the local group is, once a collective call has asked */
    int position;         /* of this process in the line */
    bool spans_worlds;    /* the line has a process of another MPI_COMM_WORLD */
    struct topology *topology;
    struct errhandler *errhandler;
    struct attributes *attributes;
    char name[MPI_MAX_OBJECT_NAME];
};

extern struct comm comm_world, comm_self;
extern struct comm *comm_parent; /* NULL unless the process was spawned, and has not freed it */

/* Sets up those two. */
void comms_open(void);

static inline bool comm_is_inter(const struct comm *comm)
{
    return comm->peers != comm->group;
}

static inline int comm_remote_size(const struct comm *comm)
{
    return comm_is_inter(comm) ? comm->peers->size : 0;
}

/* |peer| is a rank of the local group, or that group's size plus a rank of the remote group. */
static inline int comm_process_of(const struct comm *comm, int peer)
{
    const int size = comm->group->size;
    return peer < size ? comm->group->members[peer] : comm->peers->members[peer - size];
}

/* The context of the process that a message names by |rank|. */
static inline int comm_context_of(const struct comm *comm, int rank)
{
    return comm->contexts[comm_is_inter(comm) ? comm->group->size + rank : rank];
}

/* Returns a communicator that has a new context and the error handler of |parent|. The caller
 * completes it by comm_set_groups(), or releases it. */
struct comm *comm_new(const struct comm *parent);
/* Takes over a reference to each group. |remote| is NULL for an intracommunicator. It allocates
 * |contexts|, which the caller fills. */
void comm_set_groups(struct comm *comm, struct group *group, struct group *remote);
/* Fills |line|, |position| and |spans_worlds|. */
void comm_line_up(struct comm *comm);
/* Sets the marks of all processes that are in a communicator which the program has made. */
void comms_mark_processes(bool *marks);
/* Drops a reference, which object_hold() takes. */
void comm_release(struct comm *comm);

#endif
