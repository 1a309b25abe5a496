/* SPDX-License-Identifier: BSD-3-Clause */
/* A temporary virtual machine halts when its last holder has gone. The holders are:
 *
 *   declared  a task that has put an entry into USERS or SPAWNED, until it deletes that or ends.
 *             Its children do not hold.
 *   guest     any other task that a user started, such as a console, and all its descendants;
 *             but not pvm-fs, which works for another task
 *   job       a Python job that is kept in the mailboxes
 *   output    a host whose log has the output of a team that has lost its `pvm`, until a halt
 *   away      a host that was removed for silence while it had USERS, until it rejoins, and for
 *             config.majority_wait_ns at most
 *
 * All are mailbox entries (wire/holders.h), so they outlive the master. When no holder is left,
 * the master puts an entry into CLOSING. Once that entry is applied, the master halts
 * the machine if there is still no holder. A new holder puts its own entry, and then waits until
 * CLOSING is empty. The log orders the two puts, so no holder that has seen CLOSING empty is
 * halted.
 *
 * A holder may be about to come: the starter, or the successor of a holder that was killed or lost
 * its daemon. The machine waits a few seconds for such a holder.
 *
 * A daemon that is disowned knows that the starter will not return. It halts the machine, even
 * without a majority, unless it sees another holder. */
#ifndef CORE_REPLICATED_HOLDERS_H
#define CORE_REPLICATED_HOLDERS_H

#include "core/state/handlers.h"
#include "core/state/timer.h"
#include "wire/msgs.h"

struct task;
struct host;
struct strbuf;

/* A part of struct node. */
struct holders {
    uint64_t seen; /* mboxes.changes when the next two were read */
    bool is_temporary, is_held;
    bool is_disowned;
    bool has_former_guests;  /* a task may be in TASK_STOPS_AS_GUEST */
    bool has_waiters;        /* a task may be in TM_AWAIT_HALT */
    bool is_asking;          /* a request about CLOSING or AWAY is under way */
    bool is_closing;         /* our entry of CLOSING is applied, */
    int32_t closing_index;   /* at this index */
    uint64_t grace_until_ns; /* a holder is expected; 0 = none is */
    struct timer grace;      /* TIMER_HOLDERS, like the next */
    struct timer away;
    uint64_t away_body; /* the newest entry of AWAY when |away| was set */
    bool away_is_over;
};

void holders_init(struct holders *holders);
/* Marks the virtual machine that this daemon founds, if config.is_temporary says so. */
void holders_found(struct node *node);
/* Returns why the virtual machine must halt now, or NULL; also answers TM_AWAIT_HALT. Call in every
 * step, after applying commands. */
const char *holders_run(struct node *node);
timer_handler holders_timer;
/* EVENT_DISOWNED. */
event_handler holders_disowned;

/* Makes a guest of a task that has enrolled, if a user started it. */
void holders_task_enrolled(struct node *node, struct task *task);
/* Makes guests of the new |tids| if their |parent| is one. */
void holders_spawned(struct node *node, const struct task *parent, const struct wire_i32s *tids);
/* Makes this host a holder, because its log has the output of a team that has lost its `pvm`. */
void holders_keep_output(struct node *node);
/* At the master: |host| is to be removed for its silence, and may still run. */
void holders_host_silent(struct node *node, const struct host *host);

/* Call before |command| is applied. */
void holders_note(struct node *node, const struct message *command);
/* Call after restoring a snapshot. */
void holders_restored(struct node *node);

/* TM_AWAIT_HALT: answered as soon as it is clear that the machine stays. */
task_handler await_halt_request;
/* Appends the names of the detached runs, with blanks between them. */
void holders_list_runs(const struct node *node, struct strbuf *names);
/* Adds the holders of a temporary machine to the report of this host (core/inquiry.h). */
void holders_report(const struct node *node, struct strbuf *report);

#endif
