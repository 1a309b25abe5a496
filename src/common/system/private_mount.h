/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Shows a folder at further paths, only to this process and its descendants. Linux does it by a
 * mount namespace, for which an ordinary user needs a user namespace too. posix/ refuses.
 *
 * A mount needs a folder to cover. Where a path is missing, its first missing part is made
 *  - as a *stub*, if we can write there on a local disk. That is an empty folder which cannot be
 *    entered, so nobody takes it for the real one. Those who cover it inherit a lock on it.
 *  - otherwise in a *replica* of the folder above: a private, read-only folder in which all entries
 *    of the real one are mounted. A replica alone would not do, since programs make files in /tmp
 *    and in the home. On a file server no lock would tell when a stub can go.
 *
 * All paths are absolute, and lists end with NULL.
 */
#ifndef SYSTEM_PRIVATE_MOUNT_H
#define SYSTEM_PRIVATE_MOUNT_H

#include "base/str.h"

#include <stdbool.h>
#include <sys/types.h>

/* Marks the replica of a folder that has the owner of /, and in which no other can write. */
enum { PRIVATE_MOUNT_REPLICA_MODE = 01555 };

struct private_mount {
    const char *folder;       /* or a file */
    const char *const *paths; /* may be empty, to learn whether the system allows the namespace */
    /* Take the user namespace of a process that has the same mount. Only then can the two open each
     * other's descriptors and memory. */
    bool joins;
    bool is_read_only; /* such a mount makes no stub */
};

/* The process must have one thread. Returns 0, or -1 with cause and remedy in |error|; it should
 * then exit. Its working directory is undefined afterwards. */
int private_mount_make(const struct private_mount *wish, struct strbuf *error);
/* Its two steps, for a process with several folders. The second ignores |joins|. */
int private_mount_enter(struct strbuf *error);
int private_mount_add(const struct private_mount *wish, struct strbuf *error);
/* After the first step: covers |folder| with a replica that also has a link to each further entry
 * of the folder |other|. */
int private_mount_complete(const char *folder, const char *other, struct strbuf *error);
/* Takes on the mounts of the process |pid|, which has called these. The rules of
 * private_mount_make() apply, but it returns -1 with errno. */
int private_mount_join(pid_t pid);
/* Writes a path by which a process outside reaches the |path| of |pid|. An absolute link on the way
 * leads back outside. */
void private_mount_reach(pid_t pid, const char *path, char *outside, size_t size_bytes);
enum private_stub { STUB_ABSENT, STUB_UNUSED, STUB_COVERED };
/* Writes the |stub| on the way to |path|, unless there is none. */
enum private_stub private_mount_find_stub(const char *path, char *stub, size_t size_bytes);
/* Removes the stub on the way to |path|, if there is one and nobody covers it. */
void private_mount_release(const char *path);

#endif
