/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Spawning, in two halves. spawn.c is the spawner's: places the tasks, sends each host its part,
 * deals a lost part again, answers when all is known. start.c is the other: numbers the tasks of a
 * part, has their processes started, says what became of each. A part for this host takes the
 * same way without the message.
 */
#ifndef CORE_TASKS_SPAWN_H
#define CORE_TASKS_SPAWN_H

#include "core/wait.h"

enum { SPAWN_COUNT_MAX = 262143 };

/* TM_SPAWN, DM_SPAWN, DM_SPAWNED. */
void spawn_request(struct node *node, struct conn *conn, const struct message *message);
void start_request(struct node *node, uint64_t peer, const struct message *message);
void spawn_answer(struct node *node, uint64_t peer, const struct message *message);

/* Starts a part, on a new host not before it may act (core/hosts/alive.h); its result goes to
 * |asker|: a peer, or, with our own epoch, the wait of that number. */
void start_part(struct node *node, struct asker asker, const struct wire_dm_spawn *spawn);
/* Starts the first |placed| tasks of the part |wait| on compute nodes; there is no room for the
 * others.
 * Tasks without a place get the status |shortage|. */
void start_on_nodes(struct node *node, struct wait *wait, const struct pool_place *places,
                    uint32_t placed, int32_t shortage);
/* This host may act from now on: starts what waited for it. */
void start_held(struct node *node);
/* The part |wait| was asked for by the resource manager. */
bool start_is_for_service(const struct node *node, uint32_t wait);
/* What the process of |task| is started with; but for the file it lies in the effects. */
struct child_start start_of(struct node *node, const struct task *task,
                            const struct wire_dm_spawn *spawn);
/* Has the shell start the process of |child|. */
void start_process(struct node *node, const struct child *child,
                   const struct wire_dm_spawn *spawn);
/* The task of |part| of the part |wait| got |result|: its tid or an error. */
void start_resolved(struct node *node, uint32_t wait, uint32_t part, int32_t result);
/* The part that begins with |first| has its results. */
void spawn_part_done(struct node *node, uint32_t wait, uint64_t host, uint32_t first,
                     const struct wire_i32s *tids);

#endif
