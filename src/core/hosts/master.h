/* SPDX-License-Identifier: BSD-3-Clause */
/* The master's duties: it removes failed hosts, chooses the voters, adds and deletes hosts, and
 * decides barriers. The log's leader becomes master when it has applied the first command of its
 * term, and so all earlier ones. When it loses leadership it drops its unfinished work, and the
 * requesters ask the next master (core/replicated/command.h). */
#ifndef CORE_HOSTS_MASTER_H
#define CORE_HOSTS_MASTER_H

#include "base/list.h"
#include "base/str.h"
#include "core/hosts/hostfile.h"
#include "core/timer.h"

struct node;

/* A part of struct node. */
struct master_state {
    bool is_begun;
    uint64_t told_master;      /* as everybody here was told last */
    uint64_t told_term;
    bool is_stirred;           /* something new to do came up */
    bool has_marked_hosts;           /* a peer with is_marked_for_removal may be there */
    struct hostfile hostfile;  /* the founder's, for defaults */
    struct strbuf untold;      /* reasons about it that no task has fetched: core/hosts/addfile.h */
    struct list jobs;          /* struct add_job: hosts being added, core/hosts/addjob.h */
    struct list leaving;       /* struct leave: hosts that go in order, core/hosts/leave.h */
    struct list told; /* who hears when all have applied a command: core/replicated/all_applied.h */
    uint64_t removal_index;    /* of the last removal, if only proposed */
    uint64_t transfer_target;             /* to whom it gives its place, 0 = to nobody now */
    struct timer timer;        /* TIMER_MASTER: tries again to give it away */
};

void master_init(struct master_state *lead);
void master_fini(struct node *node);
/* Starts or ends this daemon's role, announces a new master to the rest of the node, and performs
 * the duties. Call in every step, each time commands have been applied. */
void master_run(struct node *node);
void master_timer(struct node *node, struct timer *timer);
/* Marks or unmarks host |epoch| as failed. This daemon removes marked hosts whenever it is
 * master. */
void master_mark_for_removal(struct node *node, uint64_t epoch, bool is_marked_for_removal);
/* Updates replication, the detector and the links to removed hosts. Every daemon calls it when the
 * host table or the voters change. */
void master_members_changed(struct node *node);

#endif
