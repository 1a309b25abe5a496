/* SPDX-License-Identifier: BSD-3-Clause */
/* The waiting calls of this host's tasks, by group. core/groups/group_call.c owns them. */
#ifndef CORE_TABLES_LOCAL_ARRIVALS_H
#define CORE_TABLES_LOCAL_ARRIVALS_H

#include "core/tables/pending_barrier.h"

struct call {
    struct list link;    /* in local_arrivals.calls or .passed, oldest first */
    struct list of_conn; /* in conn.group_calls, oldest first */
    struct local_arrivals *arrivals;
    struct conn *conn;
    uint32_t wait;
    uint32_t tid;
    enum group_call_kind kind;
    uint32_t count;
    uint32_t grace_ms;
    struct wire_group_call name; /* .number is 0 while an earlier call of the task is open */
    uint8_t could_meet;          /* the task can use shared memory */
    uint32_t generation;         /* awaited in shared memory; 0 = the task awaits a message */
    uint64_t view;               /* of the group, when the call got its number */
    bool is_in_rounds;           /* the host has arrived with it */
    bool has_passed_rounds;
    int32_t status;   /* the result, once decided */
    bool names_count; /* the caller gave a number, not -1 */
    bool is_sent;     /* to the current master */
    bool is_visited;  /* by send_calls(); the other calls are at the end of the list */
    bool is_passed;   /* in local_arrivals.passed */
};

struct local_arrivals {
    struct list link;
    uint64_t group;
    bool has_changed;
    bool is_overdue;   /* GROUP_BATCH_NS is over: send calls at once */
    bool is_impatient; /* a caller has given up waiting in shared memory */
    struct list calls;
    /* A summary of |calls|, so that a new call costs no walk over the earlier ones. */
    uint64_t revision;      /* of the group at the last answer_calls(); 0 forces the next */
    size_t numbered;        /* calls that have a number */
    bool is_mixed;          /* they differ in kind or count */
    size_t local_members;   /* 0 = not counted */
    uint32_t local_changes; /* group.changes when they were counted */
    /* Decided calls from the shared-memory barrier. A task asks for its result if the barrier
     * closed before the daemon could release it. */
    struct list passed;
};

#define CALL_OF(pos) LIST_ENTRY(pos, struct call, link)

#endif
