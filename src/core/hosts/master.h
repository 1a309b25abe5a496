/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the daemon that leads the log does for all: removes the dead, chooses the voters, works on
 * requests to add and delete hosts. It begins when the first command of its term was applied here
 * (then it has everything that was committed before), and ends when the log says so. Whatever it
 * had under way is then dropped: who asked asks the next one (core/replicated/command.h).
 */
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
/* After commands were applied: begins, ends, tells everybody here who is master now, and does what
 * a master has to do. In every step, until nothing more is applied. */
void master_run(struct node *node);
void master_timer(struct node *node, struct timer *timer);
/* |epoch| is dead, or (false) lives after all: the master removes it, this one or the next. */
void master_mark_for_removal(struct node *node, uint64_t epoch, bool is_marked_for_removal);
/* The table or the voters changed: who is sent entries, watched, known as lost. */
void master_members_changed(struct node *node);

#endif
