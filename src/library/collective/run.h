/* SPDX-License-Identifier: BSD-3-Clause */
/* Carries out a plan, and decides what a member does when something fails. Its shells are libgpvm
 * and the simulator.
 *
 * Every message begins with a head that describes its sender's call, so members that disagree get
 * an error. A member that fails sends a *note* in place of all that it still owes, and a member
 * that receives a note fails too. So no member waits for ever, or has a result that lacks a part.
 *
 * No message of a failed call may be taken for one of the next, so calls are numbered within a view
 * of the group. A member that fails returns at once, and later calls drop the messages that are
 * left. Its note also goes to all that may wait for it under another plan. After a loss or a change
 * of the members the note is a *farewell*, which holds for every later call of the view: some
 * member may have finished this call, and wait in the next.
 *
 * Members that disagree may choose different plans, and the balance of a lean plan shows a wrong
 * count, but not whose. In both cases all *fall back*: they make the call again by the plain plans.
 * It keeps its number, so that the note of a member with another error ends it.
 *
 * Stripes need a core for each member. So in the first call that could have them, a *greeting*
 * precedes each message, except those of a crowded site. A member greets only until it gets a
 * message without a greeting, so in the end all know. If one has missed that end, the next such
 * call falls back, and the call after it greets again. */
#ifndef COLLECTIVE_RUN_H
#define COLLECTIVE_RUN_H

#include "collective/history.h"
#include "collective/plan.h"

/* The errors of pvm3.h that the rules know, and some of their own. */
enum {
    RUN_MISMATCH = -3,
    RUN_HOST_FAIL = -22,
    RUN_NO_TASK = -31,
    RUN_STALE = -1000, /* the members have changed */
    RUN_APART = -1001, /* their history forbids the call; all get this, without a note */
    RUN_FALL_BACK = -1002
};

enum { RUN_EVERY_CALL = -1, RUN_GREETING = -2 };
enum {
    RUN_KIND_LEAN = 1 << 18,
    RUN_KIND_FALLBACK = 1 << 19,
    RUN_KIND_SHORTCUT = 1 << 20,
    RUN_KIND_STRIPES = 1 << 21
};

/* A member's knowledge of whether all have a core, for one view. */
enum run_cores { RUN_UNKNOWN, RUN_IN_ALL, RUN_LACKING };

struct run_head {
    int32_t era;    /* the number of the view */
    int32_t call;   /* the number of the call in that view */
    int32_t status; /* a word (collective/history.h), or the error of a note */
    int32_t count;  /* run_count() or a balance; in a note, the tid that caused it, or 0 */
    int32_t kind;   /* operation, type and operator; run_prepare() adds the flags above */
    int32_t tag;
};

/* Members are named by instance. Each call returns an error, or else 0 unless noted. */
struct run_port {
    /* It may go on reading |items| until reclaim(), or until the run has ended. */
    int (*send)(void *context, int member, const struct run_head *head, const void *items,
                size_t count);
    /* Takes the next message of |member|, which should have |count| items. Returns 1, or 0 if it
     * has not come yet. Unless |place| is NULL, it may write any items there, and read() will be
     * given the same place. */
    int (*receive)(void *context, int member, struct run_head *head, void *place, size_t count);
    /* Reads the next items of that message, all or none. */
    int (*read)(void *context, void *items, size_t count);
    int (*combine)(void *context, void *x, void *y, size_t count);
    /* As read(), but returns where the items lie; NULL if they need a copy. */
    void *(*view)(void *context, size_t count);
    void (*reclaim)(void *context);
};

struct run {
    const struct run_port *port;
    void *context;
    const struct plan_task *task;
    const struct plan *plan; /* may be NULL if |status| is an error */
    const int *tids;         /* by instance */
    struct run_head head;
    char *buffers[PLAN_BUFFERS];
    size_t item_bytes;
    int32_t word;      /* this member's history, merged with each word that it receives */
    int status;        /* the first error; it may be set before the run */
    int culprit;       /* the tid that caused it, or 0 */
    size_t next;       /* the next step of the plan; it begins as 0 */
    uint32_t balances; /* the sum of those received; it begins as 0 */
    bool greets;
    bool is_greeted; /* the next message follows a greeting; it begins as false */
};

/* The count on which members must agree: the items in a part, or a digest of uneven counts or
 * of count and root. In a pairwise operation each message has its own. */
int32_t run_count(const struct plan_task *task);

/* Completes a run that has its task, plan and head. */
void run_prepare(struct run *run, bool falls_back, enum run_cores cores);
/* Returns false if it has to wait for a message: call it again then. A run that fails has not
 * changed |written_last| of its plan. */
bool run_advance(struct run *run);
/* Updates |cores| after the run. */
void run_learn(const struct run *run, enum run_cores *cores);

static inline bool run_is_loss(int status)
{
    return status == RUN_NO_TASK || status == RUN_HOST_FAIL;
}

/* True if no later call of the view can succeed. */
static inline bool run_ends_view(int status)
{
    return run_is_loss(status) || status == RUN_STALE;
}

#endif
