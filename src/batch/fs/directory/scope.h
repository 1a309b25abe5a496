/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which files a server shows: those that a copy would have, and those that the run makes.
 *
 * A copy also has the targets of links that lead out of the directory. Such a link stays a link,
 * but leads to an unlisted name at the top, which stands for its target. A link that the run has
 * made is resolved by each host.
 */
#ifndef FS_DIRECTORY_SCOPE_H
#define FS_DIRECTORY_SCOPE_H

#include "os/ssh_keys.h"
#include "run/util/file.h"

#define SCOPE_TARGET_PREFIX ".pvm-run.target-"

/* Begins as zeros. */
struct scope {
    const char *root;  /* its real path */
    uint64_t since_us; /* MOUNT_SINCE */
    uint64_t opened_us;
    char home[PATH_BYTES];
    struct strbuf per_host, ignored; /* word lists of patterns */
    struct ssh_keys keys;
    struct strbuf targets, links; /* word lists: the real paths, and the name of a link to each */
    struct map made;              /* the inode_key() of what our own host has created */
};

/* A file's real path, and its name below the shared directory. */
struct location {
    char path[PATH_BYTES], name[PATH_BYTES];
    bool is_ignored; /* by the patterns for a directory above it */
};

enum sight {
    SIGHT_SHOWN,
    SIGHT_UNLISTED, /* an ignored directory, in which the run may make files */
    SIGHT_IGNORED,  /* the run may replace it */
    SIGHT_DENIED
};

/* The last two are MOUNT_SINCE and MOUNT_PER_HOST. Returns false with |error|. */
bool scope_open(struct scope *scope, const char *root, const char *since, const char *per_host,
                struct strbuf *error);
/* Finds the file of the descriptor |fd|. */
void scope_locate(const struct scope *scope, int fd, struct location *location);
/* The same for a directory whose entries are to be judged. */
void scope_enter(const struct scope *scope, int fd, struct location *directory);
void scope_locate_entry(const struct location *directory, const char *name, struct location *entry);
bool scope_is_per_host(const struct scope *scope, const struct location *location);
enum sight scope_judge(const struct scope *scope, const struct location *entry,
                       const struct stat *status);
/* Changes the |target| of a link as another host needs it. Returns true for FLAG_FROM_ROOT. */
bool scope_translate_link(struct scope *scope, const struct location *link,
                          const struct stat *status, char target[PATH_BYTES]);
/* Returns the real path for which a |name| with SCOPE_TARGET_PREFIX stands, or nullptr. */
const char *scope_find_target(const struct scope *scope, const char *name);

#endif
