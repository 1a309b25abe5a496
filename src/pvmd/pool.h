/* SPDX-License-Identifier: BSD-3-Clause */
/* Pool providers (docs/mpp.md, "Ways to get nodes"). They carry out EFFECT_POOL_* and start each
 * child that has a compute_node. A provider has six operations:
 *
 *     open      counts and names the nodes
 *     allocate  reserves nodes until they are freed or this daemon ends
 *     load      runs a program on a node
 *     signal    sends that program a signal
 *     free      returns an allocation
 *     watch     reports dead nodes and revoked allocations
 *
 * The provider `local` uses processes of this machine. The others run a scheduler's commands under
 * our own time limits, and their programs connect through node_listener.h. The daemon calls these
 * functions from its event loop; none waits for the scheduler. */
#ifndef PVMD_POOL_H
#define PVMD_POOL_H

#include "pvmd/daemon.h"

/* Starts the scheduler's command that runs |path| on a remote node. That local process, *pid,
 * represents the task here. Results and |error| are those of child_start(). */
enum child_result pool_load(struct daemon *daemon, const struct effect *effect, const char *path,
                            const char *debugger, uint32_t *pid, char error[CHILD_ERROR_BYTES]);
/* Call after a task failed, because the scheduler may have revoked its allocation. */
void pool_check_soon(struct daemon *daemon);
/* True if the compute nodes are other machines. */
bool pool_is_far(const struct daemon *daemon);

#endif
