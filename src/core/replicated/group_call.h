/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Calls of tasks that wait for other members of their group (pvm_barrier(), pvm_freezegroup()), on
 * their way to the master and back.
 *
 * The daemon of the caller keeps the call and tells the master (DM_BARRIER), who counts
 * (core/replicated/pending_barrier.h) and answers all who belong together by one command
 * (CMD_GROUP_PASS). Whoever applies it answers his own. Each new master is told all open calls
 * again; he has then applied what those before him had decided, so nobody passes twice. Nothing of
 * it can be lost with anybody but a caller.
 *
 * When the pending barrier takes the whole group a host waits a moment for its other members: so a
 * barrier costs one message for each host, not for each task.
 *
 * Those who wait in a shared-memory barrier (core/replicated/shm_barrier.h) have calls too, and no
 * answers: the shared-memory barrier is opened. If it was closed they come and say so, and find the
 * call they had, answered or not.
 */
#ifndef CORE_REPLICATED_GROUP_CALL_H
#define CORE_REPLICATED_GROUP_CALL_H

#include "core/replicated/pending_barrier.h"
#include "core/timer.h"

struct node;
struct conn;

#define GROUP_BATCH_NS UINT64_C(50000000) /* for the other members of this host */

/* A part of struct node. */
struct group_calls {
    struct list local_arrivals; /* struct local_arrivals: calls of this host's tasks, by group */
    bool has_changed;        /* one of them has something new */
    struct list pending_barriers;      /* struct pending_barrier: at the master */
    bool barriers_changed;
    uint64_t batch_until_ns; /* then the master is told who has called so far; 0 = he was */
    struct timer timer;     /* TIMER_BARRIERS: that, or a hopeless pending barrier */
};

void group_calls_init(struct group_calls *calls);
void group_calls_fini(struct node *node);

/* TM_BARRIER. */
void barrier_request(struct node *node, struct conn *conn, const struct message *message);
/* TM_ALL_HERE: a call of everybody in the shared-memory barrier. */
void all_here_request(struct node *node, struct conn *conn, const struct message *message);
/* DM_BARRIER. */
void barrier_message(struct node *node, uint64_t peer, const struct message *message);

/* The group for whose members |tid|, a task of this host, waits, and in which call; NULL = none. */
const struct group *group_call_of(const struct node *node, uint32_t tid,
                                  enum group_call_kind *kind);

/* Calls were answered: those of this host are told, before anything else changes it. */
void group_calls_passed(struct node *node, const struct wire_cmd_group_pass *pass);
/* A command or a snapshot changed groups. */
void group_calls_changed(struct node *node);
/* The master is another one, or the link to him came back: he is told all. */
void group_calls_again(struct node *node);
/* |conn| is going. */
void group_calls_forget_conn(struct node *node, const struct conn *conn);
/* Answers what can be answered and tells the master what he is to know: in every step. True: that
 * is this daemon, which has to have its turn. */
bool group_calls_run(struct node *node);
/* The master's turn, in every step. */
void pending_barriers_run(struct node *node);
/* This daemon leads no more. */
void pending_barriers_master_ended(struct node *node);
void group_calls_timer(struct node *node, struct timer *timer);

#endif
