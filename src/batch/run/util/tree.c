/* SPDX-License-Identifier: BSD-3-Clause */
/* Walks, matches and makes paths. */
#include "run/util/tree.h"

#include "base/hash.h"
#include "base/program.h"
#include "os/inventory.h"
#include "system/clock.h"
#include "system/descriptors.h"
#include "system/disk.h"
#include "system/filesystem.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

static bool is_top(void *context, const char *path, const char *name, const struct stat *status)
{
    return !*name;
}

static bool is_any(void *context, const char *path, const char *name, const struct stat *status)
{
    return true;
}

void tree_walk_with(struct walk *walk, const char *path, struct strbuf *error)
{
    walk_tree(walk, path);
    if (walk->failure && error)
        text_fail(error, "%s: %s", walk->failed_path, strerror(walk->failure));
}

void tree_walk(const char *path, file_visit_f visit, void *context, struct strbuf *error)
{
    tree_walk_with(&(struct walk){.visit = visit, .context = context, .follows = is_top}, path,
                   error);
}

void tree_follow(const char *path, file_visit_f visit, void *context, struct strbuf *error)
{
    tree_walk_with(&(struct walk){.visit = visit, .context = context, .follows = is_any}, path,
                   error);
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
    char inside[2 * PATH_BYTES]; /* a path that is too long stays so */
    str_format(inside, sizeof(inside), "%s/.", path);
    if (access(inside, X_OK) == 0)
        return 0;
    return make_parents(inside) < 0 ? -1 : access(inside, X_OK);
}

struct timespec timespec_of_ns(uint64_t time_ns)
{
    return (struct timespec){(time_t)(time_ns / NS_PER_S), (long)(time_ns % NS_PER_S)};
}

int file_set_looks(int fd, mode_t mode, uint64_t mtime_ns)
{
    const struct timespec time = timespec_of_ns(mtime_ns);
    return fchmod(fd, mode & 0777) < 0 ? -1 : futimens(fd, (struct timespec[]){time, time});
}

/* Returns as file_copy_part(). */
static int copy_content(int from, int to, struct copy_progress *progress)
{
    static char bytes[CHUNK_BYTES];
    if (progress->done_bytes == 0 && filesystem_clone(from, to))
        return 0;
    while (progress->allowed_bytes > 0 || progress->done_bytes == 0) {
        const ssize_t got = pread(from, bytes, sizeof(bytes), (off_t)progress->done_bytes);
        if (got <= 0)
            return (int)got;
        if (write_all(to, bytes, (size_t)got) < 0)
            return -1;
        progress->done_bytes += (uint64_t)got;
        progress->allowed_bytes -= MIN_OF((uint64_t)got, progress->allowed_bytes);
    }
    return COPY_UNFINISHED;
}

int file_copy_part(const char *source, const char *path, mode_t mode, uint64_t mtime_ns,
                   struct copy_progress *progress)
{
    const int from = open(source, O_RDONLY | O_CLOEXEC);
    if (from < 0)
        return -1;
    const int flags = progress->done_bytes > 0 ? O_APPEND : O_CREAT | O_EXCL;
    const int to = open(path, O_WRONLY | O_CLOEXEC | flags, (mode & 0777) | S_IWUSR);
    const int outcome = to < 0 ? -1 : copy_content(from, to, progress);
    if (outcome == 0)
        (void)file_set_looks(to, mode, mtime_ns); /* FAT and some file servers refuse this */
    if (outcome != COPY_UNFINISHED)
        progress->done_bytes = 0;
    close(from);
    return to >= 0 && close(to) == 0 ? outcome : -1;
}

int file_copy(const char *source, const char *path, mode_t mode, uint64_t mtime_ns)
{
    return file_copy_part(source, path, mode, mtime_ns,
                          &(struct copy_progress){.allowed_bytes = UINT64_MAX});
}

int file_make_link(const char *target, const char *path, uint64_t mtime_ns)
{
    const struct timespec time = timespec_of_ns(mtime_ns);
    if (symlink(target, path) < 0)
        return -1;
    utimensat(AT_FDCWD, path, (struct timespec[]){time, time}, AT_SYMLINK_NOFOLLOW);
    return 0;
}

int file_copy_entry(const char *source, const struct stat *status, const char *path)
{
    char target[PATH_BYTES] = "";
    if (S_ISDIR(status->st_mode))
        return mkdir(path, (status->st_mode & 0777) | S_IRWXU);
    if (S_ISLNK(status->st_mode))
        return readlink(source, target, sizeof(target) - 1) < 0
                   ? -1
                   : file_make_link(target, path, file_mtime_ns(status));
    return file_copy(source, path, status->st_mode, file_mtime_ns(status));
}

int file_sync(const char *path)
{
    if (S_ISLNK(file_mode(path)))
        return 0;
    const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return -1;
    const int status = disk_sync(fd);
    close(fd);
    return status;
}

mode_t file_mode(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 ? status.st_mode : 0;
}

bool mode_is_closed(mode_t mode)
{
    return S_ISDIR(mode) && (mode & S_IRWXU) != S_IRWXU;
}

uint64_t file_mtime_ns(const struct stat *status)
{
    return (uint64_t)timespec_ns(status->st_mtim);
}

uint64_t file_ctime_ns(const struct stat *status)
{
    return (uint64_t)timespec_ns(status->st_ctim);
}

uint64_t file_written_us(const struct stat *status)
{
    return MIN_OF(file_mtime_ns(status), file_ctime_ns(status)) / NS_PER_US;
}

uint64_t file_stamp(const struct stat *status)
{
    const uint64_t hash = inode_key(status);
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

const char *path_from(const char *folder, const char *path, char name[PATH_BYTES])
{
    char above[PATH_BYTES];
    size_t length = 0;
    str_copy(above, sizeof(above), folder);
    while (*above && !path_lies_in(path, above)) {
        above[program_last_name(above) - above - 1] = '\0';
        length += str_format(name + length, PATH_BYTES - length, "../");
    }
    const char *rest = path + strlen(above);
    str_copy(name + length, PATH_BYTES - length, *rest ? rest + 1 : ".");
    return name;
}

const char *path_reached(const char *folder, const char *name, char path[PATH_BYTES])
{
    char above[PATH_BYTES];
    if (*name == '/')
        return path_format(path, "%s", name);
    str_copy(above, sizeof(above), folder);
    for (; str_has_prefix(name, "../"); name += strlen("../")) {
        char *slash = strrchr(above, '/');
        if (slash)
            *slash = '\0';
    }
    return path_format(path, "%s/%s", above, name);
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

unsigned tree_try_sharing(const char *from, const char *to)
{
    char source[PATH_BYTES], path[PATH_BYTES];
    unsigned sharing = 0;
    int from_fd = mkstemp(path_format(source, "%s/new.XXXXXX", from));
    if (from_fd < 0)
        return 0;
    int to_fd = mkstemp(path_format(path, "%s/new.XXXXXX", to));
    if (to_fd >= 0) {
        sharing |= filesystem_clone(from_fd, to_fd) ? SHARES_BLOCKS : 0;
        fd_close(&to_fd);
        unlink(path);
        sharing |= link(source, path) == 0 ? SHARES_INODES : 0;
        unlink(path);
    }
    fd_close(&from_fd);
    unlink(source);
    return sharing;
}

uint64_t tree_free_bytes(const char *folder)
{
    struct statvfs disk;
    if (statvfs(folder, &disk) < 0 || disk.f_blocks == 0)
        return UINT64_MAX;
    return (uint64_t)disk.f_bavail * disk.f_frsize;
}
