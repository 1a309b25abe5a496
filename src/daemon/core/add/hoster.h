/* SPDX-License-Identifier: BSD-3-Clause */
/* The hoster (PLG-1): a task on any host that starts daemons for the master. Adding works as in
 * core/add/add.h, except that the shell only builds each command line (EVENT_HOST_COMMAND). The
 * master sends all those of a job to the hoster in one message. For each host the hoster returns
 * the new daemon's answer line or an error name.
 *
 * It starts only the hosts that would otherwise use ssh. If it ends, unanswered hosts are started
 * again; a surplus daemon gives up by itself, because no master contacts it. */
#ifndef CORE_ADD_HOSTER_H
#define CORE_ADD_HOSTER_H

#include <stdbool.h>

struct node;
struct event;
struct service_msg;
struct add_item;

/* True if a hoster is registered and should start |item|. */
bool hoster_wants(const struct node *node, const struct add_item *item);
/* EVENT_HOST_COMMAND. */
void hoster_command(struct node *node, const struct event *event);
/* Sends the jobs whose command lines are complete. The master calls it in every step. */
void hoster_run(struct node *node);
/* SM_STHOSTACK. */
void hoster_answer(struct node *node, struct service_msg *service_msg);
/* Restarts the unanswered hosts. Call when the registered hoster changes or ends. */
void hoster_changed(struct node *node);

#endif
