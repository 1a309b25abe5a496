/* SPDX-License-Identifier: BSD-3-Clause */
/* Gets compute nodes for the core (EFFECT_POOL_*), and watches the Slurm job that this daemon runs
 * in. No call blocks.
 *
 * Nodes are processes of this computer (`local`), the nodes of our own job, or allocations that we
 * request from a scheduler (scheduler.h). The core is given a remote node only after its agent has
 * connected, and loses it when the agent ends (remote_node.h). */
#ifndef PVMD_POOL_H
#define PVMD_POOL_H

#include "pvmd/state/daemon.h"

/* Returns true if compute nodes are other computers. */
bool pool_is_far(const struct daemon *daemon);
/* Starts the child of |effect| on its remote node. CHILD_STARTED means that EVENT_CHILD_STARTED
 * will follow. */
enum child_result pool_load(struct daemon *daemon, const struct effect *effect,
                            const struct child_request *request, char error[CHILD_ERROR_BYTES]);

int pool_start(struct daemon *daemon);
void pool_destroy(struct daemon *daemon);
void perform_pool_open(struct daemon *daemon, struct effect *effect);
void perform_pool_allocate(struct daemon *daemon, struct effect *effect);
void perform_pool_free(struct daemon *daemon, struct effect *effect);

#endif
