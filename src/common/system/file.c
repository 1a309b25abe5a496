/* SPDX-License-Identifier: BSD-3-Clause */
/* Whole files and folders, by the calls of POSIX. */
#include "system/file.h"

#include "base/utf8.h"
#include "system/clock.h"
#include "system/disk.h"
#include "system/walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PIECE_BYTES = 8192 };

static int read_to_end(int fd, size_t bytes_max, struct strbuf *text)
{
    char piece[PIECE_BYTES];
    while (text->length <= bytes_max) {
        const ssize_t got = read(fd, piece, sizeof(piece));
        if (got <= 0)
            return got < 0 ? errno : 0;
        strbuf_add(text, piece, (size_t)got);
        if (text->failed)
            return ENOMEM;
    }
    return EFBIG;
}

int file_read(const char *path, size_t bytes_max, struct strbuf *text)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno;
    const int failure = read_to_end(fd, bytes_max, text);
    close(fd);
    return failure;
}

const char *file_read_text(const char *path, size_t bytes_max, struct strbuf *text)
{
    strbuf_add(text, "", 0);
    errno = text->failed ? ENOMEM : file_read(path, bytes_max, text);
    if (errno)
        return strerror(errno);
    const size_t mark_bytes = (size_t)(utf8_skip_mark(text->text) - text->text);
    text->length -= mark_bytes;
    memmove(text->text, text->text + mark_bytes, text->length + 1);
    return utf8_text_problem(text->text, text->length);
}

/* A regular file takes a write in part only if it has no more room. A file server may report that
 * only at close(). */
int file_replace(const char *path, const void *bytes, size_t length, unsigned flags)
{
    char draft[PATH_MAX];
    str_format(draft, sizeof(draft), "%s.XXXXXX", path);
    const int fd = mkstemp(draft);
    if (fd < 0)
        return -1;
    const bool is_written = write(fd, bytes, length) == (ssize_t)length &&
                            (!(flags & FILE_EXECUTABLE) || fchmod(fd, S_IRWXU) == 0) &&
                            (!(flags & FILE_SYNCED) || disk_sync(fd) == 0);
    if (close(fd) == 0 && is_written && rename(draft, path) == 0)
        return 0;
    unlink(draft);
    return -1;
}

bool path_lies_in(const char *path, const char *folder)
{
    return str_equal(folder, "/") ||
           (str_has_prefix(path, folder) && strchr("/", path[strlen(folder)]));
}

int file_make_parents(const char *path, mode_t mode)
{
    char folder[PATH_MAX];
    struct stat status;
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
        str_format(folder, sizeof(folder), "%.*s", (int)(slash - path) + 1, path);
        if (stat(folder, &status) < 0 && mkdir(folder, mode) < 0 && errno != EEXIST)
            return -1;
    }
    return 0;
}

uint64_t file_birth_us(const char *path, const struct stat *status)
{
    int64_t birth_ns = timespec_ns(status->st_ctim);
#if defined(PLATFORM_LINUX) && defined(STATX_BTIME)
    struct statx more;
    if (statx(AT_FDCWD, path, 0, STATX_BTIME, &more) == 0 && more.stx_mask & STATX_BTIME)
        birth_ns = timespec_ns((struct timespec){more.stx_btime.tv_sec, more.stx_btime.tv_nsec});
#endif
    struct stat link;
    if (lstat(path, &link) == 0 && S_ISLNK(link.st_mode))
        birth_ns = MAX_OF(birth_ns, timespec_ns(link.st_ctim));
    return (uint64_t)birth_ns / NS_PER_US;
}

bool file_exists_in(const char *folder, const char *name)
{
    char path[PATH_MAX];
    str_format(path, sizeof(path), "%s/%s", folder, name);
    return access(path, F_OK) == 0;
}

bool file_is_executable(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, X_OK) == 0;
}

void file_each(const char *folder, file_visit_f visit, void *context)
{
    char path[PATH_MAX];
    struct stat status;
    DIR *listing = opendir(folder);
    if (!listing)
        return;
    for (const struct dirent *entry; (entry = readdir(listing));) {
        const char *name = entry->d_name;
        if (!str_equal(name, ".") && !str_equal(name, "..") &&
            str_format(path, sizeof(path), "%s/%s", folder, name) < sizeof(path) - 1 &&
            lstat(path, &status) == 0)
            visit(context, path, name, &status);
    }
    closedir(listing);
}

static bool is_on_device(void *device, const char *path, const char *name,
                         const struct stat *status)
{
    if (!*name)
        *(dev_t *)device = status->st_dev;
    return !S_ISDIR(status->st_mode) || status->st_dev == *(dev_t *)device;
}

/* A job may leave folders that even their owner may not change. */
static void remove_file(void *device, const char *path, const char *name, const struct stat *status)
{
    if (!S_ISDIR(status->st_mode))
        unlink(path);
    else if ((status->st_mode & S_IRWXU) != S_IRWXU)
        chmod(path, S_IRWXU);
}

static void remove_folder(void *device, const char *path, const char *name,
                          const struct stat *status)
{
    rmdir(path);
}

void file_remove_tree(const char *path)
{
    dev_t device = 0;
    walk_tree(&(struct walk){.visit = remove_file,
                             .context = &device,
                             .admits = is_on_device,
                             .leave = remove_folder},
              path);
}
