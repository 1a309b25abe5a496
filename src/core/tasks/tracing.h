/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What daemons tell the trace sink of a task about it (surface PLG-4): that it began, that a spawn
 * call started it, that it ended. The task itself tells what it calls (libpvm/trace.h).
 */
#ifndef CORE_TASKS_TRACING_H
#define CORE_TASKS_TRACING_H

#include "core/tasks/task.h"

struct node;

/* A part of struct node: who was told the names of events and fields last. */
struct tracing {
    struct wire_sink told;
    uint8_t known; /* a bit for each event that was described to it */
};

/* Tasks that are started without a sink, for output or trace, have the registered tracer. */
void tracing_default(struct node *node, struct wire_sink sinks[2]);

void tracing_began(struct node *node, const struct task *task);
/* The spawner's daemon says it, of |tid|. */
void tracing_spawned(struct node *node, const struct wire_sink *sink, uint32_t tid, int32_t parent);
void tracing_ended(struct node *node, const struct task *task);
/* The sink of |task| was |before|: there it ends, at the new one it begins. */
void tracing_moved(struct node *node, const struct task *task, const struct wire_sink *before);

#endif
