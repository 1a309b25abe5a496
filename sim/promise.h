/* SPDX-License-Identifier: BSD-3-Clause */
/* The checkers for the promises of tests/README.md. Tasks and shells report their actions through
 * these hooks. Safety is checked at once, completeness by sim_promises_check_quiet(). A violation
 * does not abort: it is counted in |broken| and described in |words|. */
#ifndef SIM_PROMISE_H
#define SIM_PROMISE_H

#include "base/map.h"
#include "base/str.h"

#include <stdbool.h>
#include <stdint.h>

struct sim_host;
struct sim_world;

struct sim_promises {
    struct map tasks;   /* tid -> struct known_task */
    struct map pairs;   /* (source, destination) -> struct pair */
    struct map watches; /* (watcher, what and subject) -> struct watch */
    struct map applied; /* log index -> hash of the resulting state */
    struct map terms;   /* term -> its leader */
    struct map drops;   /* (host, dropped epoch) already traced */
    uint64_t applied_max; /* the highest index that any host has applied */
    struct sim_mboxes *mboxes; /* the model of mailboxes: mbox.h */
    struct sim_groups *groups; /* and of groups: group.h */
    struct sim_contexts *contexts;
    struct map spawns;  /* number -> struct spawn: spawn.h */
    uint64_t removals, removals_false; /* all removals; those without a fault to explain them */
    uint64_t suspensions; /* hosts that reached no majority */
    uint64_t rejoins;   /* hosts that were removed and joined again */
    uint64_t leaders;   /* changes of leader */
    uint64_t messages_sent, messages_received, notices, requests, answers;
    uint64_t tids_reused;
    uint64_t next_message;
    uint32_t broken;    /* how many times a promise was broken */
    struct strbuf words; /* one line for each violation */
};

void sim_promises_init(struct sim_promises *promises);
void sim_promises_fini(struct sim_promises *promises);
void sim_promise_broken(struct sim_world *world, const char *format, ...) PRINTF_LIKE(2, 3);

/* Checks that |tid| is new, or in a run with few tids that its former holder is gone. */
void sim_promise_tid_given(struct sim_world *world, uint32_t tid, const char *name,
                           struct sim_host *host);
/* The task is gone. |handed_over|: all it sent had reached its daemon. */
void sim_promise_task_ended(struct sim_world *world, uint32_t tid, bool handed_over);
/* The task sends TM_EXIT. */
void sim_promise_task_leaves(struct sim_world *world, uint32_t tid);
/* Name of a task, host or daemon for the story; valid until the next four calls. */
const char *sim_tid_name(struct sim_world *world, uint32_t tid);
/* The tid last given to the task of that name, 0 = none; and whether it lives. */
uint32_t sim_tid_of_name(const struct sim_world *world, const char *name);
bool sim_tid_is_live(const struct sim_world *world, uint32_t tid);
/* The same, and it is not about to leave, nor is its host. */
bool sim_tid_is_sound(const struct sim_world *world, uint32_t tid);

/* Message number |id| went from |source| to |destination|. */
void sim_promise_sent(struct sim_world *world, uint32_t source, uint32_t destination, int tag,
                      uint64_t id);
/* |any_tag|: the receiver takes whatever is first; else the first of that tag. */
void sim_promise_received(struct sim_world *world, uint32_t source, uint32_t destination, int tag,
                          uint64_t id, bool any_tag);
/* A receive from any task has found nothing, although a message of |source| has arrived. */
void sim_promise_held(struct sim_world *world, uint32_t source, uint32_t destination);

/* Record a pvm_notify() and a notice. |what| is the kind in pvm3.h. |subject| is a task's or host's
 * tid, or 0 for PvmHostAdd, which uses |count|. */
void sim_promise_watch(struct sim_world *world, uint32_t watcher, int what, uint32_t subject,
                       int count);
void sim_promise_noticed(struct sim_world *world, uint32_t watcher, int what, uint32_t subject);

/* ---- hosts: promise_host.c ---- */

void sim_promise_hosts_init(struct sim_promises *promises);
void sim_promise_hosts_fini(struct sim_promises *promises);
/* The node of |host| took a step. */
void sim_promise_stepped(struct sim_world *world, struct sim_host *host);
/* |host| applied the removal of |epoch|. */
void sim_promise_dropped(struct sim_world *world, struct sim_host *host, uint64_t epoch);
/* |host| no longer considers itself a member. */
void sim_promise_gives_up(struct sim_world *world, const struct sim_host *host);
/* Hashes all replicated state. */
uint64_t sim_host_state_hash(const struct sim_host *host);
/* A task has got the notice of the end of |tid|, which was on |host|. */
void sim_promise_end_told(struct sim_world *world, struct sim_host *host, uint32_t tid);
/* The processes of |host| may run again. */
void sim_promise_may_run(struct sim_world *world, const struct sim_host *host);
/* A spawned task on |host| does something. */
void sim_promise_acts(struct sim_world *world, const struct sim_host *host, const char *who);

/* Checks that all messages and notices have arrived and that no host has leftovers. */
void sim_promises_check_quiet(struct sim_world *world);

#endif
