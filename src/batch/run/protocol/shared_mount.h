/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The shared directory on a host that mounts it (--share-folder).
 *
 * Its holder is the agent of that host's copy, which has only the files of --per-host. The holder
 * starts an agent of pvm-fs (src/batch/fs), which covers that copy and answers with the pid of the
 * anchor whose namespace has the mount. That is 0 if fusermount3 has made it for all processes.
 */
#ifndef RUN_PROTOCOL_SHARED_MOUNT_H
#define RUN_PROTOCOL_SHARED_MOUNT_H

#include "run/protocol/fs_child.h"

#define DIRECTORY_AGENT_OPTION "--directory-agent"

/* The arguments of that agent. The service gives those before MOUNT_PLACE. */
enum mount_word {
    MOUNT_ROOT,     /* the real path of the directory on the host that serves it */
    MOUNT_SINCE,    /* when the launch began, in µs since 1970; 0 if the directory is a copy */
    MOUNT_RECORD,   /* the key of the record of the tasks there: run/watch/watch.h */
    MOUNT_PER_HOST, /* the patterns, each before a FOLDER_SEPARATOR */
    MOUNT_ORIGIN,   /* the tid of a task on that host */
    MOUNT_HOST,     /* the name of that host */
    MOUNT_PLACE,    /* the path of this host's copy */
    MOUNT_SEEN,     /* the path at which the tasks see it */
    MOUNT_SOFTWARE, /* the pid of the anchor of the user's software, or 0 */
    MOUNT_WORDS,
    MOUNT_SERVER_WORDS = MOUNT_ORIGIN
};

/* Begins as zeros, with which a host mounts nothing. */
struct shared_mount {
    struct strbuf words; /* word list: the service's */
    struct fs_child agent;
    pid_t anchor;
    char reach[PATH_BYTES]; /* the path by which the holder reaches the mount */
};

/* Mounts it at |place|, or sets |error|. */
void shared_mount_open(struct shared_mount *mount, const char *place, const char *seen,
                       pid_t software, struct strbuf *error);
/* Waits until the agent has heard of all that has happened at the server. Its faults are known
 * then, and the files of --per-host have followed their directories. Or it sets |error|. */
void shared_mount_settle(struct shared_mount *mount, struct strbuf *error);
/* True while the mount hides the host's copy from the holder too. */
bool shared_mount_covers_copy(const struct shared_mount *mount);
/* Programs that still use it get errors afterwards. */
void shared_mount_close(struct shared_mount *mount);

#endif
