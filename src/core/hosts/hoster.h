/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hoster (PLG-1): a task anywhere that starts daemons on other hosts in the master's place. The
 * master works as ever (core/hosts/add.h), but that the command line for each host, which the shell
 * makes (EVENT_HOST_COMMAND), is sent to the hoster, all hosts of a request together; it answers
 * with the line that each new daemon printed, or the name of an error.
 *
 * `local`, so=ms and so=tk are none of its business. When it is gone, or another is there, what it
 * has not answered is started by the master itself.
 */
#ifndef CORE_HOSTS_HOSTER_H
#define CORE_HOSTS_HOSTER_H

#include <stdbool.h>

struct node;
struct event;
struct service_msg;
struct add_item;

/* |item| is for the hoster. */
bool hoster_wants(const struct node *node, const struct add_item *item);
/* EVENT_HOST_COMMAND. */
void hoster_command(struct node *node, const struct event *event);
/* The master's turn: asks for what can be asked for. */
void hoster_run(struct node *node);
/* SM_STHOSTACK. */
void hoster_answer(struct node *node, struct service_msg *service_msg);
/* Another one is registered, or none. */
void hoster_changed(struct node *node);

#endif
