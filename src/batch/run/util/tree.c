/* SPDX-License-Identifier: BSD-3-Clause */
/* Walks, matches and makes paths. */
#include "run/util/tree.h"

#include "base/hash.h"
#include "base/program.h"
#include "system/clock.h"
#include "system/disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct walk {
    file_visit_f visit;
    void *context;
    struct strbuf *error;
    bool follows_links;
    struct strbuf path;
    size_t top_length;
};

struct ancestor {
    const struct stat *status;
    const struct ancestor *parent;
};

static void walk_entry(struct walk *walk, const struct ancestor *parent);

static void fail_to_read(struct walk *walk)
{
    text_fail(walk->error, "%s: %s", walk->path.text, strerror(errno));
}

static void walk_folder(struct walk *walk, const struct ancestor *folder)
{
    const size_t length = walk->path.length;
    struct dirent **entries = NULL;
    const int count = scandir(walk->path.text, &entries, NULL, NULL);
    if (count < 0)
        fail_to_read(walk);
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (walk->error->length == 0 && !str_equal(name, ".") && !str_equal(name, "..")) {
            text_addf(&walk->path, "/%s", name);
            walk_entry(walk, folder);
            text_cut(&walk->path, length);
        }
        free(entries[i]);
    }
    free(entries);
}

static bool is_among(const struct ancestor *folder, const struct stat *status)
{
    for (; folder; folder = folder->parent)
        if (folder->status->st_ino == status->st_ino && folder->status->st_dev == status->st_dev)
            return true;
    return false;
}

/* A link to a folder that is being walked is not followed, or the walk would never end. A file that
 * vanishes during the walk is passed over. */
static void walk_entry(struct walk *walk, const struct ancestor *parent)
{
    const char *path = walk->path.text;
    struct stat status;
    const bool is_followed = (!parent || walk->follows_links) && stat(path, &status) == 0 &&
                             !is_among(parent, &status);
    if (!is_followed && (!parent || lstat(path, &status) < 0)) {
        if (!parent || errno != ENOENT)
            fail_to_read(walk);
        return;
    }
    walk->visit(walk->context, path, path + walk->top_length, &status);
    if (S_ISDIR(status.st_mode) && !is_among(parent, &status))
        walk_folder(walk, &(struct ancestor){&status, parent});
}

static void walk_top(const char *path, struct walk walk)
{
    struct strbuf ignored = {0};
    if (!walk.error)
        walk.error = &ignored;
    walk.top_length = strlen(path);
    text_add(&walk.path, path, walk.top_length);
    if (walk.error->length == 0)
        walk_entry(&walk, NULL);
    strbuf_fini(&walk.path);
    strbuf_fini(&ignored);
}

void tree_walk(const char *path, file_visit_f visit, void *context, struct strbuf *error)
{
    walk_top(path, (struct walk){visit, context, .error = error});
}

void tree_follow(const char *path, file_visit_f visit, void *context, struct strbuf *error)
{
    walk_top(path, (struct walk){visit, context, error, .follows_links = true});
}

size_t tree_match(const char *pattern, struct strbuf *paths)
{
    glob_t found;
    size_t count = 0;
    if (glob(pattern, 0, NULL, &found) != 0)
        return 0;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i], *name = program_last_name(path);
        if (str_equal(name, ".") || str_equal(name, ".."))
            continue;
        words_add(paths, path);
        count++;
    }
    globfree(&found);
    return count;
}

int tree_make(const char *path)
{
    struct strbuf inside = {0};
    text_addf(&inside, "%s/.", path);
    const bool is_there = access(inside.text, X_OK) == 0 ||
                          (make_parents(inside.text) == 0 && access(inside.text, X_OK) == 0);
    const int failure = errno;
    strbuf_fini(&inside);
    errno = failure;
    return is_there ? 0 : -1;
}

int file_set_looks(int fd, mode_t mode, uint64_t mtime_ns)
{
    const struct timespec time = {(time_t)(mtime_ns / NS_PER_S), (long)(mtime_ns % NS_PER_S)};
    return fchmod(fd, mode & 0777) < 0 ? -1 : futimens(fd, (struct timespec[]){time, time});
}

int file_copy(const char *source, const char *path, mode_t mode, uint64_t mtime_ns)
{
    static char bytes[CHUNK_BYTES];
    const int from = open(source, O_RDONLY | O_CLOEXEC);
    if (from < 0)
        return -1;
    const int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode & 0777);
    ssize_t got = -1;
    while (to >= 0 && (got = read(from, bytes, sizeof(bytes))) > 0 &&
           write_all(to, bytes, (size_t)got) == 0)
        continue;
    if (got == 0)
        (void)file_set_looks(to, mode, mtime_ns); /* FAT and some file servers refuse this */
    close(from);
    return to >= 0 && close(to) == 0 && got == 0 ? 0 : -1;
}

int file_sync(const char *path)
{
    const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    char target;
    if (fd < 0) {
        const int failure = errno;
        const bool is_link = readlink(path, &target, 1) >= 0;
        errno = failure;
        return is_link ? 0 : -1;
    }
    const int status = disk_sync(fd);
    close(fd);
    return status;
}

uint64_t file_mtime_ns(const struct stat *status)
{
    return (uint64_t)timespec_ns(status->st_mtim);
}

uint64_t file_ctime_ns(const struct stat *status)
{
    return (uint64_t)timespec_ns(status->st_ctim);
}

uint64_t file_stamp(const struct stat *status)
{
    const uint64_t hash = hash_number(hash_number(HASH_BEGIN, status->st_dev), status->st_ino);
    if (S_ISDIR(status->st_mode))
        return hash;
    return hash_number(hash_number(hash, (uint64_t)status->st_size), file_mtime_ns(status));
}

uint64_t path_key(const char *path)
{
    return hash_text(HASH_BEGIN, path);
}

const char *path_after_dot(const char *path)
{
    const char *rest = NULL;
    for (const char *at = path; (at = strstr(at, "/./")); at += 2)
        rest = at + 2 + strspn(at + 2, "/");
    return rest && *rest ? rest : NULL;
}

/* The depth after |path|, or -1 once it was above the root. */
static long depth_after(long depth, const char *path)
{
    while (*path && depth >= 0) {
        const size_t length = strcspn(path, "/"), dots = strspn(path, ".");
        if (dots < length || dots > 2) /* a name, not "", "." or ".." */
            depth++;
        else if (dots == 2)
            depth--;
        path += length;
        path += strspn(path, "/");
    }
    return depth;
}

bool path_stays_below_root(const char *folder, const char *path)
{
    return depth_after(depth_after(0, folder), path) >= 0;
}
