/* SPDX-License-Identifier: BSD-3-Clause */
/* Orderly shutdown of this daemon (promise 7, DMN-14). Its tasks get SIGTERM, and its children
 * SIGKILL a second later. The daemon then notifies the hosts concerned and emits EFFECT_STOP.
 *
 * DM_GOODBYE lets the master report the tasks as ended. So it is sent only when their descendants
 * are gone too (EFFECT_SWEEP) and compute nodes have reported. A daemon that cannot confirm this in
 * time stops without it, and is removed for its silence.
 *
 * pvm_halt() ends all hosts: the master sends the order and stops last. If there is no master or it
 * does not react, the daemon that was asked sends the order itself. A signal ends only this host,
 * even if it is the master (core/hosts/leave.h).
 *
 * When Slurm ends the daemon's job, the time until its SIGKILL belongs to the tasks. The daemon
 * goes on serving them, and a signal ends it only after the last one. */
#ifndef CORE_HOSTS_HALT_H
#define CORE_HOSTS_HALT_H

#include "core/state/handlers.h"

#include <stdbool.h>
#include <stdint.h>

enum halt_kind {
    HALT_ORDERED, /* on another host's order, or after removal */
    HALT_ORDERS,  /* orders all other hosts to halt and waits for them */
    HALT_LEAVES   /* only this host ends */
};

enum halt_sweep { SWEEP_DUE, SWEEP_RUNS, SWEEP_DONE };

/* A part of struct node. */
struct halting {
    enum halt_kind kind;
    int32_t status;         /* exit status */
    uint64_t told;          /* gets our goodbye: the sender of the order, or the master */
    uint64_t until_ns;      /* end of the wait for processes and other hosts */
    bool tasks_are_killed;  /* SIGKILL was sent */
    enum halt_sweep sweep;
    uint64_t sweep_end_ns;  /* end of the wait for SWEEP_RUNS */
    bool is_deleted;        /* it leaves on the master's order */
    bool is_asked;          /* a halt was asked for, and this host awaits the order */
    bool is_job_ending;     /* EVENT_JOB_ENDING has come, */
    int32_t job_signal;     /* with this signal for the daemon; 0 = none */
};

/* Starts the shutdown and logs |why|. Repeated calls are harmless. */
void halt_begin(struct node *node, enum halt_kind kind, int32_t status, const char *why);
/* Orders |peer| to halt. */
void halt_send_order(struct node *node, uint64_t peer);
/* Orders |peer|, which is still a host, to end its tasks and say goodbye. */
void halt_send_leave(struct node *node, uint64_t peer);
/* True while this daemon halts for any reason other than HALT_LEAVES. */
bool halt_is_for_all(const struct node *node);
/* Stops the node once tasks and peers are done. Call at the end of every step. */
void halt_check(struct node *node);
timer_handler halt_timer;
/* Emits EFFECT_STOP without waiting for anything. */
void node_stop(struct node *node, int32_t status);

/* TM_HALT, DM_HALT, EVENT_STOP, EVENT_JOB_ENDING, EVENT_JOB_ENDED, EVENT_SWEPT. */
task_handler halt_request;
peer_handler halt_message;
event_handler halt_signal;
event_handler halt_job_ending;
event_handler halt_job_ended;
event_handler halt_swept;

#endif
