/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_spawn() at the spawner's daemon. It places the tasks (core/tables/place.h), sends each host
 * its part, and answers when all parts have reported. Each host starts its part in
 * core/tasks/start.h.
 *
 * No task starts twice. A part is placed again only if its host refuses it, as a leaving one does.
 * A host that is lost before it answers may have started its part, which therefore gets
 * PvmHostFail.
 *
 * An answered part may stay open for its trace events (core/tasks/tracing.h). It closes
 * without them if the tracer is gone or does not read. Other tasks that do not read can hold up the
 * whole link, so the part also closes after config.dead_after_ns. */
#ifndef CORE_TASKS_SPAWN_H
#define CORE_TASKS_SPAWN_H

#include "core/state/wait.h"

enum { SPAWN_COUNT_MAX = 262143 };

/* TM_SPAWN, DM_SPAWNED, DM_SPAWNED_TRACED, TIMER_TRACED. */
void spawn_request(struct node *node, struct conn *conn, const struct message *message);
void spawn_answer(struct node *node, uint64_t peer, const struct message *message);
void spawn_traced_answer(struct node *node, uint64_t peer, const struct message *message);
void spawn_traced_timer(struct node *node, struct timer *timer);
/* Closes the parts that waited for |frame|, which the daemon |peer| itself has sent to a task. */
void spawn_frame_routed(struct node *node, uint64_t peer, const struct frame *frame);

/* Spawns one task for |vacancy| on |host|, as the local task |model| was spawned. |spawned| gets
 * its tid or an error, also before the call returns. Returns false without memory, or if the
 * spawner has excluded |host|. */
typedef void (*spawned_f)(struct node *node, const struct wait *wait, int32_t result);
bool spawn_again(struct node *node, const struct task *model, const struct host *host,
                 const struct wire_vacancy *vacancy, spawned_f spawned);

/* The program is described (core/tasks/programs.h), or its tasks fail with |status|. */
void spawn_described(struct node *node, struct wait *wait, int32_t status);
/* Records the results of the part that begins with task |first| on |host|. No results mean a
 * refusal. */
void spawn_part_done(struct node *node, uint32_t wait, uint64_t host, uint32_t first,
                     const struct wire_i32s *tids);

/* For wait_rules in core/node.c. */
void spawn_part_lost(struct node *node, struct wait *wait, struct wait_part *part);
void spawn_finish(struct node *node, struct wait *wait);

#endif
