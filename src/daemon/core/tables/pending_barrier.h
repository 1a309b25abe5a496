/* SPDX-License-Identifier: BSD-3-Clause */
/* The master's count of the calls to a barrier, or to freeze a group. The first caller sets the
 * number needed (GRP-4). When it is reached, one CMD_GROUP_PASS answers all of them. This state is
 * not replicated: daemons resend their open calls to a new master (core/groups/group_call.h).
 *
 * A call counts while its caller is a member. A barrier cannot fill if members were lost, no task
 * has replaced them, and too few remain. It then fails with PvmNoTask after a grace period. A
 * caller that comes late gets the same error, also if the others have begun a barrier of fewer.
 *
 * These functions send nothing. The list passed to them owns its elements. */
#ifndef CORE_TABLES_PENDING_BARRIER_H
#define CORE_TABLES_PENDING_BARRIER_H

#include "core/tables/group.h"

enum group_call_kind {
    GROUP_CALL_BARRIER,
    GROUP_CALL_FREEZE,
    GROUP_CALL_AGREE, /* on a view: waits for all members, however many they become */
    GROUP_CALL_KINDS, /* that the master counts */
    /* A barrier that only rounds can pass, since the tasks have begun them. Their receipts were to
     * travel in those rounds, so the master may count only their next calls. */
    GROUP_CALL_VERDICT = WIRE_BARRIER_VERDICT
};
enum { GROUP_AGREE_COUNT = INT32_MAX }; /* never reached */

enum pending_state {
    PENDING_COUNTING,
    /* |status| answers all its calls; later calls start another barrier */
    PENDING_DECIDED,
    PENDING_PROPOSED     /* in the log, but not applied yet */
};

struct pending_barrier {
    struct list link;     /* oldest first */
    enum pending_state state;
    uint64_t group;
    enum group_call_kind kind;
    uint32_t count;       /* calls needed */
    uint64_t grace_ns;    /* set by the first caller */
    uint64_t fails_at_ns; /* end of the grace period; 0 = the barrier can fill */
    int32_t status;
    struct wire_group_call *calls;
    size_t call_count;
    size_t call_capacity;
    struct map known;     /* the set of (seat, number) of all calls that it ever counted */
    struct wire_group_call announced; /* a call that has set the count early; number 0 = none */
    uint64_t revision;    /* of the group, when the calls were last checked */
};

/* Adds the calls of |arrived| that are new and unanswered, and decides full barriers. Returns 0, or
 * -1 without memory; some calls are then missing. */
int pending_barriers_arrive(struct list *pending_barriers, const struct group *group,
                            const struct wire_dm_barrier *arrived);
/* Lets the first call of |coming| set the count, as if it had arrived. Returns 0 or -1. */
int pending_barriers_announce(struct list *pending_barriers, const struct group *group,
                              const struct wire_dm_barrier *coming);
/* Drops calls that no longer count and fails barriers whose grace period is over. Call after any
 * change to a group and at pending_barriers_deadline(). */
void pending_barriers_review(struct list *pending_barriers, const struct groups *groups,
                             uint64_t now_ns);
/* The earliest end of a grace period, or UINT64_MAX. */
uint64_t pending_barriers_deadline(const struct list *pending_barriers);
/* The barrier that is still counting, or NULL. */
struct pending_barrier *pending_barrier_find(const struct list *pending_barriers, uint64_t group,
                                             enum group_call_kind kind);
void pending_barriers_fini(struct list *pending_barriers);

#endif
