/* SPDX-License-Identifier: BSD-3-Clause */
/* Adding hosts, the master's side. Each host of a job (core/add/addjob.h) is resolved, started
 * and welcomed, and then reports that it is ready. One CMD_HOSTS_ADD numbers all ready hosts and
 * carries the answer. If the master ends before that, the requester asks the next master, which
 * starts again. The new host's side is core/hosts/join.h.
 *
 * If a daemon of another virtual machine runs on the host and does not give way
 * (core/tables/occupant.h), the new daemon is started again with another id=. */
#ifndef CORE_ADD_ADD_H
#define CORE_ADD_ADD_H

#include "core/state/wait.h"

struct add_item;
struct add_job;

/* DM_READY, DM_VERSION, DM_ARRIVED. */
void ready_message(struct node *node, uint64_t peer, const struct message *message);
void version_message(struct node *node, uint64_t peer, const struct message *message);
void arrived_message(struct node *node, uint64_t peer, const struct message *message);

/* Admits a removed host again. Returns 0, PvmBadParam (its epoch is in use), or PvmDupHost or
 * PvmNoMem with a static text in |*why|. */
int32_t add_rejoined(struct node *node, const struct wire_dm_rejoin *request,
                     const struct wire_key *key, const char **why);

/* EVENT_RESOLVED, EVENT_HOST_PROGRESS, _STARTED and _TOKEN, and a lost link to a new daemon. */
void add_resolved(struct node *node, const struct event *event);
void add_progressed(struct node *node, const struct event *event);
void add_started(struct node *node, const struct event *event);
void add_token_made(struct node *node, const struct event *event);
void add_peer_down(struct node *node, uint64_t peer);
/* Proposes ready hosts and completes applied jobs. The master calls it in every step. */
void add_run(struct node *node);
/* Abandons the jobs that are not proposed, when this daemon stops being the master. */
void add_master_ended(struct node *node);
/* Abandons the jobs proposed in earlier terms: if they are not applied by now, they are lost. */
void add_term_began(struct node *node);
void add_timer(struct node *node, struct timer *timer);
/* Abandons all jobs, because the daemon halts. */
void add_cancel(struct node *node);

/* Starts work on all items of |job|. */
void add_begin(struct node *node, struct add_job *job);
/* Starts the daemon of |item|, through the hoster if one applies. */
void add_item_start(struct node *node, struct add_item *item);
/* Ends |item| with |status| and a copy of |why|, unless it is over already. */
void add_item_fail(struct node *node, struct add_item *item, int32_t status, const char *why);
void add_item_fail_as(struct node *node, struct add_item *item, int32_t status,
                      enum reason_code code, const char *why);
/* Gives |text|, unless it is NULL, to whoever has asked for the host. */
void add_item_tell(struct node *node, const struct add_item *item, enum reason_code code,
                   const char *text);

#endif
