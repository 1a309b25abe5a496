/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The anchor is the agent's child that makes the namespace, and keeps it while no program runs
 * there. Programs join it by the anchor's pid. The agent stays outside, since it must not wait for
 * its own mount.
 */
#ifndef FS_SOFTWARE_ANCHOR_H
#define FS_SOFTWARE_ANCHOR_H

#include "base/software.h"
#include "run/util/file.h"

#include <sys/types.h>

struct anchor {
    const struct software_offer *offer;
    enum software_use use;
    pid_t pid;
    int fd;                     /* readable when the roots are mounted */
    char directory[PATH_BYTES]; /* of its own */
    char top[PATH_BYTES];       /* in which all her files are mounted */
    char aside[PATH_BYTES];     /* below which the host's covered roots are */
};

/* The caller sets the first two members, and must not be a task yet. Returns the descriptor of the
 * mount's requests, or -1 with cause and remedy in |error|. anchor_fini() follows in both cases. */
int anchor_start(struct anchor *anchor, struct strbuf *error);
/* Has the roots mounted at their paths, which needs the answers of the agent. */
void anchor_mount_roots(const struct anchor *anchor);
/* Call it when |fd| is readable. Returns false with |error| if that has failed. */
bool anchor_has_mounted(const struct anchor *anchor, struct strbuf *error);
/* Ends the anchor. The namespace then goes with its last program. */
void anchor_stop(struct anchor *anchor);
void anchor_fini(struct anchor *anchor);

#endif
