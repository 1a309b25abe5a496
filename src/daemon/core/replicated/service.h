/* SPDX-License-Identifier: BSD-3-Clause */
/* Registered services: tasks that take over part of the daemons' work.
 *
 *   hoster    starts daemons on hosts that are added        core/add/hoster.h
 *   tasker    starts the processes of its own host          core/tasks/tasker.h
 *   manager   answers for hosts and tasks, and places them  core/tasks/manager.h
 *   tracer    gets the events of tasks                      core/tasks/tracing.h
 *
 * A registration is only an entry in a system mailbox (CST-11, API-83). So it is replicated,
 * survives the master, and ends with its task. struct services caches those entries.
 *
 * Services use ordinary messages (core/messages/service_msg.h). If a hoster or manager dies, the
 * daemons do its open work, which may then happen twice. A live manager has no time limit, because
 * holding a spawn until there is room is its job. */
#ifndef CORE_REPLICATED_SERVICE_H
#define CORE_REPLICATED_SERVICE_H

#include "core/state/handlers.h"
#include "wire/msgs.h"

struct command_origin;

enum service { SERVICE_HOSTER, SERVICE_TASKER, SERVICE_MANAGER, SERVICE_TRACER, SERVICE_COUNT };

/* A part of struct node. */
struct services {
    uint64_t seen;                /* mboxes.changes when they were read */
    uint32_t tids[SERVICE_COUNT]; /* 0 = there is none; the tasker is that of this host */
    uint64_t tracer_body;         /* number of the tracer's mailbox body */
};

/* The tid of |service|, or 0. */
uint32_t service_tid(const struct node *node, enum service service);
/* Reads the tracer's settings, with the mask in |arena|. False if there is no valid entry. */
bool service_tracer(const struct node *node, struct arena *arena, struct wire_tracer *tracer);
/* The ti_flag bits of the services that |tid| provides (CST-14). */
uint32_t service_flags(const struct node *node, uint32_t tid);

/* TM_REGISTER. */
task_handler register_request;
/* Proposes |tid| as the new |service|, for SM_HANDOFF. */
void service_hand_over(struct node *node, enum service service, uint32_t tid);
/* Applies |command| when it is CMD_SERVICE. 0, -1 without memory. */
int service_apply(struct node *node, struct command_origin *origin, const struct message *command);
/* Refreshes the cache and notifies those affected. Call after applying commands. */
void services_refresh(struct node *node);
/* Sends TM_SERVICES to a task if needed. For a new task, call before TM_ENROLLED. */
void services_tell(struct node *node, struct conn *conn);

#endif
