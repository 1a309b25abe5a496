/* SPDX-License-Identifier: BSD-3-Clause */
/* Drops what a daemon and its tasks still hold of ended tasks, so that their tids can be used again
 * (core/tasks/retire.h). Whatever the core keeps under another task's tid must be dropped or
 * reported here, or a later holder of that tid inherits it. */
#ifndef CORE_TASKS_CLEANUP_H
#define CORE_TASKS_CLEANUP_H

#include "core/state/state.h"

/* Answers |question| about tids of host |number|. Drops the remains of the quiet ones, and lists in
 * |held| those that must stay in their step. The list is in node->scratch. Returns 0, or -1 without
 * memory. */
int cleanup_release(struct node *node, uint32_t number, const struct wire_dm_retire *question,
                    struct wire_u32s *held);
/* Drops the remains of an earlier host |number|. Call when it has a new host. */
void cleanup_host_added(struct node *node, uint32_t number);

#endif
