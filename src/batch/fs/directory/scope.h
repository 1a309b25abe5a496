/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides what a server gives to other hosts. They see the same names as the ranks of the serving
 * host, but get only the contents that a copy would have, and those that the run has made.
 *
 * A copy also has the targets of links that lead out of the directory. Such a link stays a link,
 * but leads to an unlisted name at the top, which stands for its target. A link that the run has
 * made is resolved by each host.
 */
#ifndef FS_DIRECTORY_SCOPE_H
#define FS_DIRECTORY_SCOPE_H

#include "os/ssh_keys.h"
#include "run/watch/watch.h"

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
    struct watch watch;           /* the record of our tasks, to which all servers add theirs */
};

/* A file's real path, and its name below the shared directory. */
struct location {
    char path[PATH_BYTES], name[PATH_BYTES];
};

enum sight {
    SIGHT_SHOWN,
    SIGHT_WITHHELD, /* it cannot be read, but may be changed, replaced or removed */
    SIGHT_PROTECTED /* it can be neither read nor changed */
};

/* |words| begin as those of run/protocol/shared_mount.h. Returns false with |error|. */
bool scope_open(struct scope *scope, const char *root, char *const *words, bool is_per_host,
                struct strbuf *error);
/* Finds the file of the descriptor |fd|. */
void scope_locate(const struct scope *scope, int fd, struct location *location);
void scope_locate_entry(const struct location *directory, const char *name, struct location *entry);
bool scope_is_per_host(const struct scope *scope, const struct location *location);
/* True for what each host has for itself: the old hidden entries of the home, and the entries of
 * her environments. The active one comes as her software, which --same-path mounts on it. */
bool scope_omits(const struct scope *scope, const struct location *entry,
                 const struct stat *status);
/* Unless it is shown, this writes the name of the |cause|: the file, or a directory above it. */
enum sight scope_judge(const struct scope *scope, const struct location *entry,
                       const struct stat *status, char cause[PATH_BYTES]);
/* The same for all contents at or below |from| that would be shown under the name |to|. */
enum sight scope_judge_move(const struct scope *scope, const struct location *from,
                            const struct location *to, char cause[PATH_BYTES]);
/* True if it is younger than the run. */
bool scope_is_new(const struct scope *scope, const char *path, const struct stat *status);
/* Tells all servers that another host has made or emptied it, or has put a shown file there. */
void scope_note_made(struct scope *scope, const struct location *entry);
/* The same if it has renamed any other file or directory to this name. */
void scope_note_moved(struct scope *scope, const struct location *entry);
/* Changes the |target| of a link as another host needs it. Returns true for FLAG_FROM_ROOT. */
bool scope_translate_link(struct scope *scope, const struct location *link,
                          const struct stat *status, char target[PATH_BYTES]);
/* Returns the real path for which a |name| with SCOPE_TARGET_PREFIX stands, or nullptr. */
const char *scope_find_target(const struct scope *scope, const char *name);

#endif
