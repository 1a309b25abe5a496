/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a task of `pvm PROGRAM` (base/owner.h) the user's process. That depends on where it runs:
 *
 *                    variables                            traits (system/traits.h)
 *   owner's computer the owner's                          all
 *   its compute node the owner's, and the node's own      those that fit any computer
 *   another host     as base/environment.h merges them    the same
 *
 * A descendant starts in the owner's directory, and a relative path is read from there, unless the
 * host was given a working directory. */
#ifndef PVMD_OWNED_H
#define PVMD_OWNED_H

#include "pvmd/state/daemon.h"

/* Rewrites file, directory and environment if |child| has an owner. The results last as long as the
 * effect. Returns -1 without memory. */
int owned_prepare(struct daemon *daemon, struct child_start *child);

#endif
