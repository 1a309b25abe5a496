/* SPDX-License-Identifier: BSD-3-Clause */
/* Suspension (docs/decisions/0046). A host whose lease expires stops its tasks but loses nothing,
 * and resumes once it knows that it is still a member.
 *
 * The watchdog stops the tasks (EFFECT_LEASE). The daemon starts no new ones, keeps its tables,
 * log, vote and messages, and goes on asking the voters. When a majority confirms it again, it
 * proposes CMD_RETURN, once for each suspension, and resumes when it applies that command. A host
 * that was removed meanwhile learns so from a voter (DM_REMOVED) or from the log, and rejoins
 * (core/hosts/rejoin.h). The voters may have changed, so it probes all hosts of its table in turn.
 *
 * No task of a removed host runs after the removal is announced. Proof: let X resume by the
 * CMD_RETURN at index i, sent at time t, with unbroken leases since t. Let the command at index j
 * remove X, by a verdict that X had no lease at time T0 (detect/lease.h).
 * - j < i: X applies j first and does not resume.
 * - j > i, and the leader that proposed j had i in its log at T0, or led a later term. Then t < T0.
 *   X had a lease from t until it resumed, so T0 is later still, and the lease under which X runs
 *   expires before T0 as usual.
 * - j > i, and the same leader appended i after T0. The message from X ended that inquiry, so j
 *   rests on a later one. return_apply() cancels a removal that was decided but not proposed.
 *
 * Votes are only in memory, so a dead majority never returns. A host that is certain of that stops.
 * Otherwise it waits for config.majority_wait_ns of running time, then logs the reason and stops.
 *
 * Programs that users started themselves, such as the console, keep running: a stopped one would
 * lose its terminal. Their local requests are answered, others wait, and their timeouts pause
 * (client/timeout.h). */
#ifndef CORE_HOSTS_SUSPEND_H
#define CORE_HOSTS_SUSPEND_H

#include "core/replicated/command.h"
#include "core/state/handlers.h"
#include "core/state/timer.h"

/* A part of struct node. */
struct suspension {
    bool is_on;
    bool has_asked;      /* CMD_RETURN is on its way */
    bool must_rejoin;    /* rejoin_lost() follows at the end of the step */
    uint64_t removed_by; /* the sender of DM_REMOVED; 0 = learned from the log */
    size_t probed;       /* position of the next probe in the host table */
    uint32_t number;     /* counts suspensions, to ignore answers to earlier ones */
    uint64_t since_ns;
    uint64_t left_ns;    /* until it gives up */
    struct timer timer;  /* TIMER_SUSPEND */
};

void suspension_init(struct suspension *suspension);
/* Suspends this host, on DETECT_LEASE_LOST. */
void suspend_begin(struct node *node);
/* Proposes CMD_RETURN once a majority confirms this host. Call in every step. */
void suspend_run(struct node *node);
timer_handler suspend_timer;
/* Checks whether a majority is still possible. Call when a host is certainly dead. */
void suspend_host_dead(struct node *node);
/* Records that this host was removed as failed. */
void suspend_removed(struct node *node);

/* DM_REMOVED. */
peer_handler removed_message;
/* Replies to a removed host that still acts as a member. */
void suspend_tell_removed(struct node *node, uint64_t peer);
/* CMD_RETURN, at the master and where it is applied. */
void return_work(struct node *node, const struct command_id *id, const struct message *request);
void return_apply(struct node *node, const struct message *command);

#endif
