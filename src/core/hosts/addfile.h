/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Adding the hosts of a hostfile: the founder's, or one that a task brings while the machine runs.
 *
 * A hostfile says which hosts are to be there. Hosts that are there already are passed over, so the
 * same file can be given again. That is why its hosts may join in several commands of the log, the
 * prompt ones without the slow ones, and why the request simply fails when the master is lost.
 *
 * Each line that is left out and each host that does not come is a reason (core/reason.h). Those of
 * the founder's file are kept for the task that asks TM_STARTING.
 */
#ifndef CORE_HOSTS_ADDFILE_H
#define CORE_HOSTS_ADDFILE_H

#include "core/hosts/addjob.h"

/* TM_HOSTFILE; DM_HOSTFILE at the master; DM_HOSTFILE_DONE. */
void addfile_request(struct node *node, struct conn *conn, const struct message *message);
void addfile_question(struct node *node, uint64_t peer, const struct message *message);
void addfile_done(struct node *node, uint64_t peer, const struct message *message);

/* For core/hosts/add.c. |result|: how many hosts came, or an error. */
void addfile_host_failed(struct node *node, const struct add_item *item, const char *why);
void addfile_answer(struct node *node, const struct asker *asker, int32_t result);

#endif
