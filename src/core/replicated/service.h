/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Registered services: tasks that take a part of the daemons' work (section 8 of the surface). Who
 * is one stands in the mailboxes of the system (CST-11, API-83) and nowhere else: so it is the same
 * on all hosts, outlives the master, and ends with the task. struct services is what this daemon
 * read there last.
 *
 *   hoster    starts daemons on hosts that are added        core/hosts/hoster.h
 *   tasker    starts the processes of its own host          core/tasks/tasker.h
 *   manager   answers for hosts and tasks, and places them  core/tasks/manager.h
 *   tracer    gets the events of tasks
 *
 * They are spoken to by ordinary messages (core/messages/service_msg.h). None of them can hold
 * anybody up by dying: when one is gone, what it was asked for is done by the daemon itself.
 */
#ifndef CORE_REPLICATED_SERVICE_H
#define CORE_REPLICATED_SERVICE_H

#include "wire/msgs.h"

#include <stdbool.h>

struct node;
struct conn;
struct task;
struct command_origin;

enum service { SERVICE_HOSTER, SERVICE_TASKER, SERVICE_MANAGER, SERVICE_TRACER, SERVICE_COUNT };

/* A part of struct node. */
struct services {
    uint64_t seen;                /* mboxes.changes when they were read */
    uint32_t tids[SERVICE_COUNT]; /* 0 = there is none; the tasker is that of this host */
    uint64_t tracer_body;         /* names what the tracer said */
};

/* The task that is |service|, 0 = none. */
uint32_t service_tid(const struct node *node, enum service service);
/* What the tracer wants, its mask in |arena|; false when there is none. */
bool service_tracer(const struct node *node, struct arena *arena, struct wire_tracer *tracer);
/* Bits of ti_flag that say what |tid| is (CST-14). */
uint32_t service_flags(const struct node *node, uint32_t tid);

/* TM_REGISTER. */
void register_request(struct node *node, struct conn *conn, const struct message *message);
/* Makes |tid| what |service| is from now on: the manager hands over. */
void service_hand_over(struct node *node, enum service service, uint32_t tid);
/* Applies |command| when it is CMD_SERVICE. 0, -1 without memory. */
int service_apply(struct node *node, struct command_origin *origin, const struct message *command);
/* After commands were applied: reads the mailboxes again if they changed; who is another now, or
 * gone, is told to whom it concerns. */
void services_look(struct node *node);
/* Before TM_ENROLLED: what the task has to know of them. */
void services_tell(struct node *node, struct conn *conn);
/* This daemon became a host: starts the services that its environment names (DMN-12). */
void services_start(struct node *node);

#endif
