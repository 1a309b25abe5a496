/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where the master counts who has called: a barrier of a group, or a call to freeze it. The first
 * caller says how many there must be (GRP-4); when so many are there, they are answered by one
 * command (CMD_GROUP_PASS). It is no part of the replicated state: a new master is told all open
 * calls again (core/replicated/group_call.h).
 *
 * A call counts as long as its caller is a member. A pending barrier is hopeless when members were
 * lost, nobody took their seats, and those who are left are fewer than it takes.
 *
 * Pure bookkeeping: nothing here speaks to anybody.
 */
#ifndef CORE_REPLICATED_PENDING_BARRIER_H
#define CORE_REPLICATED_PENDING_BARRIER_H

#include "core/replicated/group.h"

enum group_call_kind { GROUP_CALL_BARRIER, GROUP_CALL_FREEZE, GROUP_CALL_KINDS };

enum pending_state {
    PENDING_COUNTING,
    /* |status| is the answer of all its calls; others begin another pending barrier */
    PENDING_DECIDED,
    PENDING_PROPOSED     /* it is in the log, and not yet applied */
};

struct pending_barrier {
    struct list link;     /* in the list of all, oldest first */
    enum pending_state state;
    uint64_t group;
    enum group_call_kind kind;
    uint32_t count;       /* callers it takes */
    uint64_t grace_ns;    /* how long it may be hopeless, as the first caller said */
    uint64_t fails_at_ns; /* 0 = there is hope */
    int32_t status;
    struct wire_group_call *calls;
    size_t call_count;
    size_t call_capacity;
};

#define PENDING_OF(pos) LIST_ENTRY(pos, struct pending_barrier, link)

/* Adds the calls of |arrived| that are open and not there yet, and decides what is full. 0; -1
 * without memory: what is missing has to come again. */
int pending_barriers_arrive(struct list *pending_barriers, const struct group *group,
                            const struct wire_dm_barrier *arrived);
/* Members came or went, or answers were applied, or pending_barriers_deadline() is over: forgets
 * who does not count any more, decides what is hopeless. */
void pending_barriers_review(struct list *pending_barriers, const struct groups *groups,
                             uint64_t now_ns);
/* When a pending barrier has been hopeless for long enough; UINT64_MAX = none is. */
uint64_t pending_barriers_deadline(const struct list *pending_barriers);
/* The one that counts now, or NULL. */
const struct pending_barrier *pending_barrier_find(const struct list *pending_barriers,
                                                   uint64_t group, enum group_call_kind kind);
void pending_barriers_fini(struct list *pending_barriers);

#endif
