/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Suspension: a host that has reached no majority of the voters for the time of a lease stands
 * still, loses nothing, and goes on when it has learned that it is still a host (decision D12).
 *
 * The watchdog stops the tasks when the lease ends (EFFECT_LEASE); the daemon starts none, and
 * keeps tables, log, vote and messages. It goes on asking the voters. When a majority confirms it
 * again it says CMD_RETURN through the log, once for each suspension, and acts again when that
 * command comes by in its own log. A host that was removed meanwhile hears so from any voter
 * (DM_REMOVED), or reads it in the log: its tasks end, and it joins as a new host
 * (core/hosts/rejoin.h). Others may vote by then than it knows, so it probes all hosts of its
 * table, some at a time.
 *
 * Why no task of a removed host runs after its removal was told. Suppose X acts again by the
 * CMD_RETURN at index i, said at t, under leases without a gap since t, and X is removed for
 * silence by the command at index j, for a verdict of the moment T0 (detect/lease.h).
 *   - j < i: X applies j first, and does not act again.
 *   - j > i, and the leader that proposed j had i in its log at T0, or led a later term: then t <
 *     T0. The verdict says that X had no lease at T0; but X had one from t until it acted. So T0 is
 *     later than that, and the lease under which X acts is over before T0, as ever.
 *   - j > i, and the same leader took in i after T0: hearing X ended its inquiry, so j rests on
 *     another one. A removal that was decided and not yet proposed is void (return_apply()).
 *
 * The end. Votes are kept in memory alone, so a majority of dead voters never comes back: when that
 * is certain the machine is over, and each host that finds out ends. Otherwise the host waits
 * for config.majority_wait_ns of the time in which it runs, and then gives up with a line in its
 * log.
 *
 * Not suspended are programs that users started by themselves, the console among them: a stopped
 * one would hand its terminal back to the shell. What they ask of this host alone is answered, what
 * needs others waits, and their timeouts do not run out (client/timeout.h).
 */
#ifndef CORE_HOSTS_SUSPEND_H
#define CORE_HOSTS_SUSPEND_H

#include "core/replicated/command.h"
#include "core/timer.h"

struct node;
struct message;
struct task;

/* A part of struct node. */
struct suspension {
    bool is_on;
    bool has_asked;       /* CMD_RETURN is on its way */
    bool was_removed;     /* others said so: core/hosts/rejoin.h follows at the end of the step */
    uint64_t removed_by;  /* the voter that said so; 0 = the log did */
    size_t probed;       /* hosts of the table asked until now, in their order */
    uint32_t number;      /* of suspensions until now: an answer to an earlier one is void */
    uint64_t since_ns;
    uint64_t left_ns;     /* until it gives up */
    struct timer timer;   /* TIMER_SUSPEND */
};

void suspension_init(struct suspension *suspension);
/* The lease is over: DETECT_LEASE_LOST. */
void suspend_begin(struct node *node);
/* Tells |task| whether this host is suspended: TM_SUSPENDED. */
void suspend_tell_task(struct node *node, const struct task *task);
/* In every step: asks to return as soon as a majority confirms this host. */
void suspend_run(struct node *node);
void suspend_timer(struct node *node, struct timer *timer);
/* A host is dead for certain. */
void suspend_host_dead(struct node *node);
/* This host was removed as failed. */
void suspend_removed(struct node *node);

/* DM_REMOVED. */
void removed_message(struct node *node, uint64_t peer, const struct message *message);
/* To a host that was removed, and speaks as if it were one. */
void suspend_tell_removed(struct node *node, uint64_t peer);
/* CMD_RETURN, at the master and where it is applied. */
void return_work(struct node *node, const struct command_id *id, const struct message *request);
void return_apply(struct node *node, const struct message *command);

#endif
