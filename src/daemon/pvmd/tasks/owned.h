/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a task of `pvm PROGRAM` (base/owner.h) the user's process. That depends on where it runs:
 *
 *                    variables                            traits (system/traits.h)
 *   owner's computer the owner's                          all
 *   its compute node the owner's, and the node's own      those that fit any computer
 *   another host     as base/environment.h merges them    the same
 *
 * A descendant starts in the owner's directory, and a relative path is read from there, unless the
 * host was given a working directory. With --copy-folder, the host's copy takes the place of both,
 * and no task starts on a host that has none. */
#ifndef PVMD_OWNED_H
#define PVMD_OWNED_H

#include "pvmd/state/daemon.h"
#include "wire/caller.h"

#include <limits.h>

bool owned_has_copies(const struct wire_owner *owner);
/* The directory of the tasks of |owner| on this host, perhaps in |copy|; NULL for the daemon's. */
const char *owned_directory(const struct daemon *daemon, const struct wire_owner *owner,
                            char copy[PATH_MAX]);
/* Rewrites file, directory and environment if |child| has an owner. The results last as long as the
 * effect. Returns -1 without memory. */
int owned_prepare(struct daemon *daemon, struct child_start *child);

#endif
