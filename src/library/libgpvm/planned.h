/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a call of pvmall.h or pvmcoll.h by a plan: the shell of collective/run.h. items_begin()
 * chooses the encoding of its messages.
 *
 * Long messages to other hosts are sealed in place, and an allreduce keeps no copy of its last
 * range. Without both, a sum of 1 MiB on 4 hosts takes 1.11 times as long (bench/tunings.py). */
#ifndef LIBGPVM_PLANNED_H
#define LIBGPVM_PLANNED_H

#include "collective/run.h"
#include "libgpvm/part.h"
#include "libpvm/private.h"

/* The arguments of the program. */
struct call {
    enum plan_operation operation;
    operator_f function;
    void *data; /* a reduction has only |result| */
    void *result;
    int count;
    int type;
    int tag;
    const char *name;
    const int *counts, *data_counts; /* as in struct plan_task */
    int root;
};

static inline bool call_is_reduction(const struct call *call)
{
    return call->operation == PLAN_ALLREDUCE;
}

/* The members of a view, in line. */
struct circle {
    int group; /* id */
    int *tids; /* by instance */
    int count; /* of them */
    struct line line;
    int position; /* of this task */
    struct history *history;
    bool is_ordered; /* the program has called pvm_fixorder() */
    bool falls_back; /* the present call does (collective/run.h) */
    enum run_cores cores;
    /* The last plan, since a solver repeats its call. Without it, a step of
     * `bench/run build --only sum@host` takes 1.14 times as long. */
    struct plan_task planned; /* without a line if there is none */
    struct plan plan;
};

static inline int circle_own_instance(const struct circle *circle)
{
    return circle->line.instances[circle->position];
}

/* The items in this member's |data| and |result|, for a call that call_of_member() has returned. */
size_t call_data_items(const struct call *call, int members);
size_t call_result_items(const struct call *call, int members);
/* |call| with NULL for the arguments that mean nothing in this member. */
struct call call_of_member(const struct call *call, const struct circle *circle);

/* Returns 0 or an error; either way circle_free() must follow. */
int circle_make(struct circle *circle, const struct pvmi_group *group);
void circle_free(struct circle *circle);

/* Makes |call|, which has the |number| within |era| (struct run_head). |failure| gets the error. If
 * |failure| has an error already, the call only sends that to the others. After an error the
 * caller's part is as it was. */
void planned_run(const struct call *call, struct circle *circle, int era, int number,
                 struct failure *failure);

#endif
