/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes the mount of the shared directory, and the child that answers for it.
 *
 * Where the system allows that, the mount is in a namespace, which the child keeps and the tasks
 * join. Elsewhere fusermount3 makes it, and the child removes it when the agent has gone.
 */
#ifndef FS_DIRECTORY_ANCHOR_H
#define FS_DIRECTORY_ANCHOR_H

#include "fs/directory/calls.h"

struct directory_anchor {
    pid_t pid;
    int fd; /* the child acts when this is closed */
    bool has_namespace;
};

/* Opens the session of |mount|, whose process must not be a task yet. Returns false with cause and
 * remedy in |error|. directory_anchor_stop() follows in both cases. */
bool directory_anchor_start(struct directory_anchor *anchor, struct mount *mount,
                            struct strbuf *error);
/* Close the session first. */
void directory_anchor_stop(struct directory_anchor *anchor);

#endif
