/* SPDX-License-Identifier: BSD-3-Clause */
/* Plans one member's part in a collective operation: which range it sends to whom, receives or
 * copies, and in which order. A plan depends only on its task, so results have the same bits in
 * every run. Sends never wait. Members first meet within their site, then one for each site.
 *
 * combine.h, spread.h and exchange.h describe the algorithms, and docs/dev/datapath.md their costs.
 *
 * An *ordered* allreduce combines as if each member had a site of its own, so its bits depend only
 * on the instances and the count.
 *
 * Members that disagree about a size must notice it and not wait for ever. So all plans first wait
 * in the same exchanges, the *meeting*, in which each member hears of all; a plan of PLAN_NOTHING
 * has just these. Only an alltoall of at most PLAN_FEW_MEMBERS may do without, because there each
 * member hears from all. MPI's rules make such a program erroneous, so its plans skip the meeting.
 *
 * The program's operator may fail in the last step of one member alone. Such a plan *closes* with
 * a second meeting, so that all fail.
 *
 * A *lean* plan spares the links between sites, and has the same result as the plain one that it
 * replaces. Members that disagree fall back on plain plans, without the *shortcut* of the meeting
 * (collective/planner.h) and the *stripes* of a long allreduce (collective/stripes.h). */
#ifndef COLLECTIVE_PLAN_H
#define COLLECTIVE_PLAN_H

#include "collective/line.h"

#include <stddef.h>
#include <stdint.h>

enum { PLAN_FEW_MEMBERS = 16, PLAN_FEW_STEPS = 64 };
/* A step that receives and combines does so by this much, unless the operator needs all items. */
enum { PLAN_CHUNK_BYTES = 8 * 1024 };
/* Without the meeting, a broadcast of so few bytes reaches so many sites in one hop. */
enum { PLAN_WIDE_BYTES = 2 * 1024, PLAN_WIDE_SITES = 8 };

/* Messages carry these numbers. */
enum plan_operation {
    PLAN_ALLREDUCE = 1,
    PLAN_ALLGATHER,
    PLAN_ALLTOALL,
    PLAN_NOTHING,
    PLAN_ALLGATHERV,
    PLAN_ALLTOALLV,
    PLAN_BROADCAST,
    PLAN_GATHERV,
    PLAN_SCATTERV
};

/* True if only the sender and the receiver of a part know its length. */
static inline bool plan_is_pairwise(enum plan_operation operation)
{
    return operation == PLAN_ALLTOALLV || operation == PLAN_GATHERV || operation == PLAN_SCATTERV;
}

static inline bool plan_is_uneven(enum plan_operation operation)
{
    return operation == PLAN_ALLGATHERV || plan_is_pairwise(operation);
}

static inline bool plan_has_root(enum plan_operation operation)
{
    return operation == PLAN_BROADCAST || operation == PLAN_GATHERV || operation == PLAN_SCATTERV;
}

struct plan_task {
    enum plan_operation operation;
    const struct line *line; /* only reductions and broadcasts allow free instances */
    int position;            /* of this member */
    size_t count;            /* items in one part */
    size_t item_bytes;       /* the same in all members, whatever their data format */
    bool is_whole;           /* the operator must get whole parts */
    bool is_ordered, closes; /* for an allreduce */
    bool may_be_lean;        /* false in a fallback */
    bool may_shortcut;       /* likewise */
    bool has_cores;          /* all members are known to have a core each */
    bool skips_meeting;      /* members are trusted to agree, so no empty message is sent */
    int root;                /* instance, or 0 */
    /* By instance, for a buffer with an uneven part of each member; else NULL. */
    const int *counts;      /* of the parts in PLAN_RESULT */
    const int *data_counts; /* of those in PLAN_DATA */
};

/* True if an allreduce of such parts is ordered without a further message. */
bool plan_can_order_freely(const struct line *line, size_t part_bytes);

/* A reduction works in place, in PLAN_RESULT. The root of a broadcast has only PLAN_DATA. */
enum plan_buffer { PLAN_DATA, PLAN_RESULT, PLAN_WORK, PLAN_BUFFERS };

struct plan_place {
    enum plan_buffer buffer;
    size_t first; /* item */
};

enum plan_kind { PLAN_SEND, PLAN_RECEIVE, PLAN_COPY };

/* The meeting of a pairwise operation adds up the members' *balances*: digests of the parts that
 * each gives, less those that it expects. A sum other than 0 shows a wrong count to all. */
enum plan_audit { PLAN_NO_AUDIT, PLAN_PASSES_BALANCE, PLAN_CHECKS_BALANCE };

struct plan_step {
    enum plan_kind kind;
    int peer;       /* instance */
    bool combines;  /* to = to op from, where it is otherwise to = from */
    bool reclaims;  /* |to| may have been sent since the last such step */
    bool is_reused; /* a later step may change |from| before the peer has received it */
    int rest;       /* if pairwise: the items of this part from here on */
    enum plan_audit audit;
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
    bool has_lean;     /* it is lean, or would be with |may_be_lean| */
    bool has_shortcut; /* it takes the shortcut, or would with |may_shortcut| */
    bool has_stripes;  /* it has stripes, or would have with |has_cores| */
    uint32_t balance;
    size_t capacity;
    struct plan_step few[PLAN_FEW_STEPS];
};

/* Returns false without memory, which PLAN_NOTHING never needs. Either way plan_free() follows. */
bool plan_make(struct plan *plan, const struct plan_task *task);
void plan_free(struct plan *plan);

#endif
