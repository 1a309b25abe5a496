/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where the master counts who has called: a barrier of a group, or a call to freeze it. The first
 * caller says how many there must be (GRP-4); when so many are there, they are answered by one
 * command (CMD_GROUP_PASS). It is no part of the replicated state: a new master is told all open
 * calls again (core/replicated/group_call.h).
 *
 * A call counts as long as its caller is a member. A gate is hopeless when members were lost,
 * nobody took their seats, and those who are left are fewer than it takes.
 *
 * Pure bookkeeping: nothing here speaks to anybody.
 */
#ifndef CORE_REPLICATED_PENDING_BARRIER_H
#define CORE_REPLICATED_PENDING_BARRIER_H

#include "core/replicated/group.h"

enum gate_kind { GATE_BARRIER, GATE_FREEZE, GATE_KINDS };

enum gate_state {
    GATE_COUNTS,
    GATE_IS_DECIDED, /* |status| is the answer of all its calls; others begin another gate */
    GATE_IS_SAID     /* it is in the log, and not yet applied */
};

struct gate {
    struct list link;     /* in the list of all, oldest first */
    enum gate_state state;
    uint64_t group;
    enum gate_kind kind;
    uint32_t count;       /* callers it takes */
    bool could_meet;      /* all who called, in memory */
    uint64_t grace_ns;    /* how long it may be hopeless, as the first caller said */
    uint64_t fails_at_ns; /* 0 = there is hope */
    int32_t status;
    struct wire_group_call *calls;
    size_t call_count;
    size_t call_capacity;
};

#define GATE_OF(pos) LIST_ENTRY(pos, struct gate, link)

/* Adds the calls of |arrived| that are open and not there yet, and decides what is full. 0; -1
 * without memory: what is missing has to come again. */
int gates_arrive(struct list *gates, const struct group *group,
                 const struct wire_dm_gate *arrived);
/* Members came or went, or answers were applied, or gates_deadline() is over: forgets who does not
 * count any more, decides what is hopeless. */
void gates_review(struct list *gates, const struct groups *groups, uint64_t now_ns);
/* When a gate has been hopeless for long enough; UINT64_MAX = none is. */
uint64_t gates_deadline(const struct list *gates);
/* The one that counts now, or NULL. */
const struct gate *gate_find(const struct list *gates, uint64_t group, enum gate_kind kind);
void gates_fini(struct list *gates);

#endif
