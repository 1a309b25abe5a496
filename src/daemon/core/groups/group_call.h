/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls that wait for other members of a group: pvm_barrier() and pvm_freezegroup().
 *
 * While the group's view is open, the hosts settle barriers themselves
 * (core/groups/view_barrier.h). This file handles all other calls.
 *
 * The caller's daemon keeps the call and sends it to the master (DM_BARRIER). The master counts
 * (core/tables/pending_barrier.h) and decides all calls of a barrier with one command,
 * CMD_GROUP_PASS. Each daemon answers its own tasks when it applies that command. Daemons resend
 * their open calls to each new master, which has applied all earlier decisions by then. So a failed
 * master loses no call, and no call counts twice.
 *
 * If the barrier needs the whole group, a host first waits briefly for its other members. A barrier
 * then costs one message per host instead of one per task.
 *
 * Tasks in a shared-memory barrier (core/groups/shm_barrier.h) also have calls here, but the
 * daemon releases them in memory. If that barrier closes first, each task sends TM_BARRIER with its
 * generation, by which the daemon finds the earlier call. After a handover the tasks have no calls
 * here. The daemon makes calls for them if all were waiting when their barrier closed. */
#ifndef CORE_GROUPS_GROUP_CALL_H
#define CORE_GROUPS_GROUP_CALL_H

#include "core/state/handlers.h"
#include "core/tables/pending_barrier.h"
#include "core/groups/view_barrier.h"
#include "core/groups/view_end.h"
#include "core/state/timer.h"

#define GROUP_BATCH_NS UINT64_C(50000000) /* longest wait for the other local members */

/* A part of struct node. */
struct group_calls {
    struct list local_arrivals;   /* struct local_arrivals: the calls of local tasks, by group */
    bool has_changed;             /* one of them needs group_calls_run() */
    struct list pending_barriers; /* struct pending_barrier: at the master */
    bool barriers_changed;
    uint64_t batch_until_ns;      /* when to send incomplete batches; 0 = there are none */
    struct timer timer;           /* TIMER_BARRIERS: that time, or the end of a grace period */
    struct view_barriers view_barriers;
    struct view_ends view_ends;   /* at the master */
};

void group_calls_init(struct group_calls *calls);
void group_calls_fini(struct node *node);

/* TM_BARRIER. */
task_handler barrier_request;
/* TM_VIEW. */
task_handler view_request;
/* TM_ALL_HERE: makes a call for each participant of the shared-memory barrier. */
task_handler all_here_request;
/* EVENT_SHM_BARRIER_CLOSED. */
event_handler group_calls_take_back;
/* DM_BARRIER. */
peer_handler barrier_message;

/* The group on which the local task |tid| waits, or NULL. Sets |*kind|. */
const struct group *group_call_of(const struct node *node, uint32_t tid,
                                  enum group_call_kind *kind);

/* Answers local tasks. Call right after applying |pass|, before the group changes again. */
void group_calls_passed(struct node *node, const struct wire_cmd_group_pass *pass);
/* Call after a command has changed any group, and after a snapshot. */
void group_calls_changed(struct node *node);
void group_calls_restored(struct node *node);
/* Has group_calls_run() look at |group|, even if it has no calls here. */
void group_calls_touch(struct node *node, uint64_t group);
/* Resends all open calls. Call when the master changes or the link to it returns. */
void group_calls_again(struct node *node);
/* Drops the calls of |conn|, which is closing. */
void group_calls_forget_conn(struct conn *conn);
/* Answers decided calls and sends new ones; call in every step. Returns true if this daemon is the
 * master and pending_barriers_run() has work. */
bool group_calls_run(struct node *node);
/* Proposes the decided barriers. The master calls it in every step. */
void pending_barriers_run(struct node *node);
/* Drops all pending barriers when this daemon stops being the master. */
void pending_barriers_master_ended(struct node *node);
timer_handler group_calls_timer;

#endif
