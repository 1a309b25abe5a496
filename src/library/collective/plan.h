/* SPDX-License-Identifier: BSD-3-Clause */
/* Plans one member's part in a collective operation: which range it sends to whom, receives or
 * copies, and in which order. A plan depends only on its task, so results have the same bits in
 * every run. Sends never wait. Members first meet within their site, then one for each site.
 *
 *   operation   short parts                     long parts
 *   allreduce   recursive doubling              recursive halving, then doubling
 *   allgather   recursive doubling              the same
 *   alltoall    Bruck's, above 16 members       each to each
 *   allgatherv  as allgather                    the same
 *   alltoallv   each to each                    the same
 *
 * An *ordered* allreduce combines as if each member had a site of its own, so its bits depend only
 * on the instances and the count. Short parts take their usual way, and are combined at its end.
 * Long parts ignore the sites, so more of them pass between hosts: docs/dev/datapath.md.
 *
 * Members that disagree about a size must notice it and not wait for ever. So all plans begin
 * with the same exchanges, in which each member hears of all; a plan of PLAN_NOTHING has just
 * these. Only an alltoall of at most PLAN_FEW_MEMBERS does without, because there each member hears
 * from all.
 *
 * Some failures arise in the last step of one member alone: that of the program's operator, and a
 * wrong count in an alltoallv. Such a plan *closes* with those exchanges, so that all fail. */
#ifndef COLLECTIVE_PLAN_H
#define COLLECTIVE_PLAN_H

#include "collective/line.h"

#include <stddef.h>
#include <stdint.h>

enum { PLAN_FEW_MEMBERS = 16, PLAN_FEW_STEPS = 64 };
/* A step that receives and combines does so by this much, unless the operator needs all items. */
enum { PLAN_CHUNK_BYTES = 8 * 1024 };

/* Messages carry these numbers. */
enum plan_operation {
    PLAN_ALLREDUCE = 1,
    PLAN_ALLGATHER,
    PLAN_ALLTOALL,
    PLAN_NOTHING,
    PLAN_ALLGATHERV,
    PLAN_ALLTOALLV
};

static inline bool plan_is_uneven(enum plan_operation operation)
{
    return operation == PLAN_ALLGATHERV || operation == PLAN_ALLTOALLV;
}

struct plan_task {
    enum plan_operation operation;
    const struct line *line; /* only reductions allow free instances */
    int position;            /* of this member */
    size_t count;            /* items in one part */
    size_t item_bytes;       /* the same in all members, whatever their data format */
    bool is_whole;           /* the operator must get whole parts */
    bool is_ordered, closes; /* for an allreduce; earlier builds know neither */
    /* Uneven operations have these in place of |count|, by instance. */
    const int *counts;      /* of the parts in PLAN_RESULT */
    const int *data_counts; /* of those in PLAN_DATA of an alltoallv */
};

/* True if an allreduce of such parts is ordered without a further message. */
bool plan_can_order_freely(const struct line *line, size_t part_bytes);

/* A reduction works in place, in PLAN_RESULT. */
enum plan_buffer { PLAN_DATA, PLAN_RESULT, PLAN_WORK, PLAN_BUFFERS };

struct plan_place {
    enum plan_buffer buffer;
    size_t first; /* item */
};

enum plan_kind { PLAN_SEND, PLAN_RECEIVE, PLAN_COPY };

struct plan_step {
    enum plan_kind kind;
    int peer;      /* instance */
    bool combines; /* to = to op from, where it is otherwise to = from */
    bool reclaims; /* |to| may have been sent since the last such step */
    int rest;      /* in an alltoallv: the items of this part from here on */
    struct plan_place to, from;
    size_t count;
};

struct plan_range {
    size_t first; /* item */
    size_t count;
};

/* It points into itself, and must not be copied. */
struct plan {
    struct plan_step *steps;
    size_t count;
    size_t work_items; /* the size of PLAN_WORK */
    /* Only the last step of an allreduce writes these items of PLAN_RESULT. */
    struct plan_range written_last;
    bool receives;
    size_t capacity;
    struct plan_step few[PLAN_FEW_STEPS];
};

/* Returns false without memory, which PLAN_NOTHING never needs. Either way plan_free() follows. */
bool plan_make(struct plan *plan, const struct plan_task *task);
void plan_free(struct plan *plan);

#endif
