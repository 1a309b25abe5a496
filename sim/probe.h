/* SPDX-License-Identifier: BSD-3-Clause */
/* Read-only views of a node, and hashes of its replicated state, for the simulator's checkers and
 * for tests. The daemon needs none of them. They read the core's private state, which no shell may,
 * so their code lies in tests/lib/core_probe.c. */
#ifndef SIM_PROBE_H
#define SIM_PROBE_H

#include "core/node.h"

struct applied;
struct groups;
struct host_table;
struct log_voters;
struct mboxes;

size_t node_host_count(const struct node *node);
bool node_knows_host(const struct node *node, uint64_t epoch);
/* As master it has proposed to remove |epoch| as failed, and sends it no more entries. */
bool node_is_removing(const struct node *node, uint64_t epoch);
/* The term that this daemon leads, or 0. The voters it knows, or NULL before it has a log. */
uint64_t node_leads(const struct node *node);
const struct log_voters *node_voters(const struct node *node);
/* The index of the last command applied, and a hash of the replicated state. Hosts at the same
 * index have the same hash. */
uint64_t node_applied_index(const struct node *node);
uint64_t node_table_hash(const struct node *node);
/* A hash of only the mailboxes and the applied requests. */
uint64_t node_mbox_hash(const struct node *node);
/* The id of the group |name|, or 0. */
uint64_t node_group_id(const struct node *node, const char *name);
/* True while it has no majority and its tasks are stopped: core/hosts/suspend.h. */
bool node_is_suspended(const struct node *node);
size_t node_task_count(const struct node *node);
size_t node_wait_count(const struct node *node);  /* unfinished requests */
size_t node_mcast_count(const struct node *node); /* own multicasts that forwarders still owe */
size_t node_watch_count(const struct node *node); /* armed notifications */

/* Parts of node_table_hash(). */
uint64_t applied_hash(const struct applied *applied);
uint64_t hosts_hash(const struct host_table *table);
uint64_t groups_hash(const struct groups *groups);
uint64_t mboxes_hash(const struct mboxes *mboxes);

#endif
