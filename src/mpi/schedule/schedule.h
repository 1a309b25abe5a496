/* SPDX-License-Identifier: BSD-3-Clause */
/* A schedule is one rank's part in a collective call: a list of steps, which begin in their order.
 *
 * No step waits for a send, and a step other than a receive waits for all earlier receives. The
 * call is complete when all steps are. The same call on the same hosts always has the same steps,
 * and so the same bits in its result.
 *
 * A *peer* is a rank of the local group, or that group's size plus a rank of the remote group. */
#ifndef SCHEDULE_SCHEDULE_H
#define SCHEDULE_SCHEDULE_H

#include "collective/plan.h"
#include "datatype/op.h"
#include "datatype/strips.h"

struct region {
    char *items;
    size_t count;
    struct datatype *type;
};

enum step_kind {
    STEP_SEND,      /* may read |from| until the peer has received it */
    STEP_SEND_COPY, /* reads it at once */
    STEP_RECEIVE,
    STEP_COPY,
    STEP_REDUCE /* to = from op to */
};

struct step {
    enum step_kind kind;
    int peer;
    struct region to, from;
};

struct scratch;

struct schedule {
    const struct line *line; /* of the local group */
    int position;            /* of this rank in the line */
    int rank, size;
    int remote_size;  /* 0 in an intracommunicator */
    bool has_cores;   /* each rank has a processor of its own */
    bool has_bundles; /* a message has several blocks, which a short one would displace */
    struct op *op;
    struct step *steps;
    size_t count, capacity;
    struct scratch *scratch;
    bool has_failed; /* for lack of memory, so steps are missing */
};

static inline size_t region_bytes(struct region region)
{
    return region.count * region.type->size;
}

/* The |count| items from number |first| on. */
static inline struct region region_part(struct region region, size_t first, size_t count)
{
    return (struct region){address_at(region.items, (ptrdiff_t)first * region.type->extent), count,
                           region.type};
}

static inline struct region region_of_bytes(const void *bytes, size_t length)
{
    return (struct region){(char *)bytes, length, datatype_byte()};
}

/* Drops the steps and the scratch memory, but keeps the array for the next call. */
void schedule_clear(struct schedule *schedule);
/* Returns memory for |count| items, which lasts until then. */
struct region schedule_scratch(struct schedule *schedule, size_t count, struct datatype *type);
/* The same for |count| elements of |size| bytes. NULL without memory. */
void *schedule_array(struct schedule *schedule, size_t count, size_t size);

/* These add no step for an empty region. */
void schedule_send(struct schedule *schedule, int peer, struct region from);
void schedule_send_copy(struct schedule *schedule, int peer, struct region from);
void schedule_receive(struct schedule *schedule, int peer, struct region to);
void schedule_copy(struct schedule *schedule, struct region to, struct region from);
/* to = from op to */
void schedule_apply(struct schedule *schedule, struct region to, struct region from);

/* Completes |task| for the local group, unless it has a line already, and makes its plan. If it
 * returns true, the caller frees the plan. */
bool schedule_plan(struct schedule *schedule, struct plan_task *task, struct plan *plan);
/* Adds the steps of that plan, whose items have |type|. */
void schedule_follow(struct schedule *schedule, struct plan_task *task, struct datatype *type,
                     char *data, char *result);

#endif
