/* SPDX-License-Identifier: BSD-3-Clause */
/* Adding hosts, the master's side. Each host of a job (core/hosts/addjob.h) is resolved, started
 * and welcomed, and then reports that it is ready. One CMD_HOSTS_ADD numbers all ready hosts and
 * carries the answer. If the master ends before that, the requester asks the next master, which
 * starts again. The new host's side is core/hosts/join.h. */
#ifndef CORE_HOSTS_ADD_H
#define CORE_HOSTS_ADD_H

#include "core/wait.h"

/* TM_ADDHOSTS. */
void addhosts_request(struct node *node, struct conn *conn, const struct message *message);
/* The same for the resource manager |service|, whose message has the id |wait|. */
void addhosts_for(struct node *node, uint32_t service, uint32_t wait,
                  const struct wire_texts *names);
/* DM_ADDHOSTS, at the master. */
void addhosts_work(struct node *node, const struct command_id *id, const struct message *request);
/* TM_STARTING: answers with the number of hosts that are still being added. */
void starting_request(struct node *node, struct conn *conn, const struct message *message);
/* DM_READY, DM_ARRIVED. */
void ready_message(struct node *node, uint64_t peer, const struct message *message);
void arrived_message(struct node *node, uint64_t peer, const struct message *message);

/* Starts adding the hosts of the founder's hostfile. */
void add_hostfile(struct node *node);
/* Admits a removed host again. Returns 0, PvmBadParam (its epoch is in use), or PvmDupHost or
 * PvmNoMem with a static text in |*why|. */
int32_t add_rejoined(struct node *node, const struct wire_dm_rejoin *request,
                     const struct wire_key *key, const char **why);
/* Records the answer after CMD_HOSTS_ADD was applied. Returns 0, or -1 without memory. */
int added_answer(struct node *node, struct command_origin *origin,
                 const struct wire_cmd_hosts_add *add);

/* EVENT_RESOLVED, EVENT_HOST_STARTED, EVENT_HOST_TOKEN, and a lost link to a new daemon. */
void add_resolved(struct node *node, const struct event *event);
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
void add_fini(struct node *node);

#endif
