/* SPDX-License-Identifier: BSD-3-Clause */
/* Walks folders, and judges the paths of files that travel. */
#ifndef RUN_UTIL_TREE_H
#define RUN_UTIL_TREE_H

#include "run/util/system.h"
#include "system/walk.h"

#include <sys/stat.h>

/* Calls walk_tree(), and words its failure in |error|, which may be NULL. */
void tree_walk_with(struct walk *walk, const char *path, struct strbuf *error);
/* The same for a walk that only visits. A link is followed only if it is the top. */
void tree_walk(const char *path, file_visit_f visit, void *context, struct strbuf *error);
/* The same, but it follows all links that do not dangle. */
void tree_follow(const char *path, file_visit_f visit, void *context, struct strbuf *error);
/* Appends the existing paths that match the shell pattern to the word list. Returns how many. */
size_t tree_match(const char *pattern, struct strbuf *paths);
/* Makes the folder and those that lead to it. 0, or -1 with errno if it cannot be entered. */
int tree_make(const char *path);
/* Sets the permissions of |mode|, and the times. 0, or -1 with errno. */
int file_set_looks(int fd, mode_t mode, uint64_t mtime_ns);
/* Makes the new file |path| with the content of |source|. 0, or -1 with errno. */
int file_copy(const char *source, const char *path, mode_t mode, uint64_t mtime_ns);

struct copy_progress {
    uint64_t done_bytes;    /* of the present file; 0 between two files */
    uint64_t allowed_bytes; /* falls with each byte that is written; a reflink writes none */
};

enum { COPY_UNFINISHED = 1 };

/* As file_copy(), but it returns COPY_UNFINISHED when it has used up its allowance. A further call
 * goes on from there. */
int file_copy_part(const char *source, const char *path, mode_t mode, uint64_t mtime_ns,
                   struct copy_progress *progress);
/* Makes the new link |path|. 0, or -1 with errno. */
int file_make_link(const char *target, const char *path, uint64_t mtime_ns);
/* As file_copy() for a file, a link or an empty folder like |source|, which has |status|. */
int file_copy_entry(const char *source, const struct stat *status, const char *path);
/* Waits until the content of |path| is on the disk, unless that is a link. 0, or -1 with errno. */
int file_sync(const char *path);

enum { SHARES_INODES = 1, SHARES_BLOCKS = 2 }; /* by hard links; by reflinks */

/* Tries out what the files of two folders can share. */
unsigned tree_try_sharing(const char *from, const char *to);
/* On the disk of |folder|; UINT64_MAX if that is not known. */
uint64_t tree_free_bytes(const char *folder);

/* The mode by lstat(2), or 0 with errno. */
mode_t file_mode(const char *path);
/* True for the mode of a folder in which its owner cannot work. */
bool mode_is_closed(mode_t mode);

struct timespec timespec_of_ns(uint64_t time_ns);
uint64_t file_mtime_ns(const struct stat *status);
uint64_t file_ctime_ns(const struct stat *status);
/* When the content last changed, since 1970. A time that was set into the future does not count. */
uint64_t file_written_us(const struct stat *status);
/* A number that changes when the file is written or replaced. */
uint64_t file_stamp(const struct stat *status);

/* A hash of |path|, as the key of a map. */
uint64_t path_key(const char *path);
/* The part after the last /./ of |path|, which says as for rsync where a file belongs; or NULL. */
const char *path_after_dot(const char *path);
/* Writes and returns the |name| of |path| as seen from |folder|. Both are real paths. */
const char *path_from(const char *folder, const char *path, char name[PATH_BYTES]);
/* The reverse. Only the dots at the start of |name| are resolved; an absolute one stays. */
const char *path_reached(const char *folder, const char *name, char path[PATH_BYTES]);
/* False if the ".." of the relative |path| lead above the root, starting in |folder|. */
bool path_stays_below_root(const char *folder, const char *path);

#endif
