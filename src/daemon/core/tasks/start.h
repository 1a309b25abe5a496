/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts one part of a spawn (core/tasks/spawn.h) on this host. It creates the tasks, queues their
 * processes (core/tasks/launch.h), and reports a tid or an error for each. A WAIT_START holds the
 * request meanwhile, with one wait part for each task. */
#ifndef CORE_TASKS_START_H
#define CORE_TASKS_START_H

#include "core/state/wait.h"
#include "wire/caller.h"

/* DM_SPAWN. */
peer_handler start_request;
/* Copies |spawn| and starts its tasks once this host has a lease. The result goes to |asker|; our
 * own epoch as its peer means a local wait. |found| may be NULL. */
void start_part(struct node *node, struct asker asker, const struct wire_dm_spawn *spawn,
                const struct program_found *found);
/* The program is there (core/tasks/programs.h), or the tasks fail with |status|. */
void start_provided(struct node *node, struct wait *wait, int32_t status);
/* True if the ranks of |wait| are to run on a node that is not held (base/ranks.h). Then |want|
 * asks for all other nodes of the Slurm job. */
bool start_wants_nodes(const struct node *node, const struct wait *wait, struct pool_want *want);
/* Starts the first |placed| tasks of |wait| on compute nodes. The others get |shortage|. */
void start_on_nodes(struct node *node, struct wait *wait, const struct pool_place *places,
                    uint32_t placed, int32_t shortage);
/* Starts the configured services, once this daemon has joined (DMN-12). */
void start_services(struct node *node);
/* Starts the parts that waited for this host's lease. */
void start_held(struct node *node);
/* True if the resource manager requested the part with this wait number. */
bool start_is_for_service(const struct node *node, uint32_t wait);
/* The parameters for the process of |task|. They live as long as the effects of this step. */
struct child_start start_parameters(struct node *node, const struct task *task,
                                    const struct wire_dm_spawn *spawn);
/* The rest of the first variable that begins with |prefix|, or NULL. */
const char *start_find_variable(const struct wire_texts *environment, const char *prefix);
/* A copy of |caller| for an effect of this step, without the places of the tasks. Its |command| is
 * kept only if |may_search|. */
const struct wire_caller *start_copy_caller(struct node *node, const struct wire_caller *caller,
                                            bool may_search);
/* True if |spawn| has come from another host, whose PATH is not ours. */
bool start_is_foreign(const struct node *node, const struct wire_dm_spawn *spawn);
/* Returns the newly formatted variable |text|. If that is NULL for lack of memory, the daemon
 * stops. */
const char *start_require_text(struct node *node, const char *text);
/* A copy of |texts| with a NULL at its end, for an effect of this step. */
const char *const *start_list(struct node *node, const struct wire_texts *texts);
/* Emits EFFECT_CHILD_START for |child|. */
void start_process(struct node *node, const struct child *child, const struct wire_dm_spawn *spawn);
/* Records a tid or an error for the task at index |part| of the wait's parts. */
void start_resolved(struct node *node, uint32_t wait, uint32_t part, int32_t result);

/* For wait_rules in core/node.c. */
finish_handler start_finish;

#endif
