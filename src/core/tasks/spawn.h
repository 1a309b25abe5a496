/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_spawn() at the spawner's daemon. It places the tasks (core/tasks/place.h), sends each host
 * its part, and answers when all parts have reported. If a host is lost, its part is placed again,
 * unless the caller named a host or architecture. Each host starts its part in
 * core/tasks/start.h. */
#ifndef CORE_TASKS_SPAWN_H
#define CORE_TASKS_SPAWN_H

#include "core/wait.h"

enum { SPAWN_COUNT_MAX = 262143 };

/* TM_SPAWN, DM_SPAWN, DM_SPAWNED. */
void spawn_request(struct node *node, struct conn *conn, const struct message *message);
void start_request(struct node *node, uint64_t peer, const struct message *message);
void spawn_answer(struct node *node, uint64_t peer, const struct message *message);

/* Copies |spawn| and starts its tasks once this host has a lease. The result goes to |asker|; our
 * own epoch as its peer means a local wait. */
void start_part(struct node *node, struct asker asker, const struct wire_dm_spawn *spawn);
/* Starts the first |placed| tasks of the part |wait| on compute nodes; there is no room for the
 * others.
 * Tasks without a place get the status |shortage|. */
void start_on_nodes(struct node *node, struct wait *wait, const struct pool_place *places,
                    uint32_t placed, int32_t shortage);
/* Starts the parts that waited for this host's lease. */
void start_held(struct node *node);
/* True if the resource manager requested the part with this wait number. */
bool start_is_for_service(const struct node *node, uint32_t wait);
/* The parameters for the process of |task|. They live as long as the effects of this step. */
struct child_start start_of(struct node *node, const struct task *task,
                            const struct wire_dm_spawn *spawn);
/* Emits EFFECT_CHILD_START for |child|. */
void start_process(struct node *node, const struct child *child,
                   const struct wire_dm_spawn *spawn);
/* Records a tid or an error for the task at index |part| of the wait's parts. */
void start_resolved(struct node *node, uint32_t wait, uint32_t part, int32_t result);
/* Records the results of the part that begins with task |first| on |host|. */
void spawn_part_done(struct node *node, uint32_t wait, uint64_t host, uint32_t first,
                     const struct wire_i32s *tids);

#endif
