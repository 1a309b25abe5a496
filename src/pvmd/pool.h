/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ways to get compute nodes (docs/mpp.md, "Ways to get nodes"): what the core asks for by
 * EFFECT_POOL_* and by a child with a compute_node.
 *
 *     open      how many nodes are there, and what are they called?
 *     allocate  gives some to us, until they are freed or this daemon is no more
 *     load      runs a program on one
 *     signal    sends that program a signal
 *     free      gives an allocation back
 *     watch     tells of nodes that die and of allocations that the machine takes back
 *
 * `local` does all of it with processes of this machine. The others are commands of a scheduler,
 * run under our own time limits; programs that are loaded far away come in by node_listener.h.
 */
#ifndef PVMD_POOL_H
#define PVMD_POOL_H

#include "pvmd/daemon.h"

/* The program at |path| is to run elsewhere: starts what loads it and stands for it here. */
enum child_result pool_load(struct daemon *daemon, const struct effect *effect, const char *path,
                            const char *debugger, uint32_t *pid, char error[CHILD_ERROR_BYTES]);
/* A task failed: the scheduler may have taken its allocation back. */
void pool_check_soon(struct daemon *daemon);
/* Compute nodes are other machines. */
bool pool_is_far(const struct daemon *daemon);

#endif
