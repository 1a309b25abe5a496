/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes a draft, and moves it into its place. */
#include "run/files/arrival.h"

#include "run/util/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { NS_PER_S = 1000000000 };

int arrival_begin(struct arrival *arrival, const char *path)
{
    const char *slash = strrchr(path, '/');
    text_addf(&arrival->path, "%s", path);
    if (S_ISDIR(arrival->note.mode))
        return tree_make(path);
    if (make_parents(path) < 0)
        return -1;
    text_addf(&arrival->draft, "%.*s.pvm-run.%lx.%" PRIx64, slash ? (int)(slash - path) + 1 : 0,
              path, (long)getpid(), now_us());
    if (S_ISLNK(arrival->note.mode))
        return 0;
    const int fd = open(arrival->draft.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                        arrival->note.mode & 0777);
    arrival->fd = MAX_OF(fd, 0);
    return fd < 0 ? -1 : 0;
}

int arrival_add(struct arrival *arrival, const void *bytes, size_t length)
{
    if (S_ISLNK(arrival->note.mode))
        text_add(&arrival->target, bytes, length);
    return arrival->fd ? write_all(arrival->fd, bytes, length) : 0;
}

static struct timespec mtime_of(const struct arrival *arrival)
{
    const uint64_t mtime_ns = arrival->note.mtime_ns;
    return (struct timespec){(time_t)(mtime_ns / NS_PER_S), (long)(mtime_ns % NS_PER_S)};
}

int arrival_end(struct arrival *arrival)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, mtime_of(arrival)};
    const int fd = arrival->fd;
    if (S_ISLNK(arrival->note.mode))
        return symlink(strbuf_text(&arrival->target), strbuf_text(&arrival->draft));
    if (!fd)
        return 0;
    arrival->fd = 0;
    futimens(fd, times);
    return close(fd);
}

int arrival_replace(struct arrival *arrival)
{
    return arrival->draft.length ? rename(arrival->draft.text, arrival->path.text) : 0;
}

static bool have_same_bytes(const char *one, const char *other, bool may_be_longer)
{
    static char bytes[2][CHUNK_BYTES];
    const int fds[2] = {open(one, O_RDONLY), open(other, O_RDONLY | O_NONBLOCK)};
    ssize_t got = -1;
    bool is_same = fds[0] >= 0 && fds[1] >= 0;
    while (is_same && got != 0) {
        got = read(fds[0], bytes[0], CHUNK_BYTES);
        const size_t wanted = may_be_longer ? (size_t)got : CHUNK_BYTES;
        is_same = got >= 0 && read(fds[1], bytes[1], wanted) == got &&
                  memcmp(bytes[0], bytes[1], (size_t)got) == 0;
    }
    close(fds[0]);
    close(fds[1]);
    return is_same;
}

static bool is_same_as(const struct arrival *arrival, const char *path, bool may_be_longer)
{
    char target[PATH_BYTES] = "";
    struct stat status;
    if (S_ISLNK(arrival->note.mode))
        return readlink(path, target, sizeof(target) - 1) > 0 &&
               str_equal(target, strbuf_text(&arrival->target));
    return stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
           have_same_bytes(arrival->draft.text, path, may_be_longer);
}

bool arrival_is_there(const struct arrival *arrival, bool may_be_longer)
{
    return is_same_as(arrival, arrival->path.text, may_be_longer);
}

void arrival_touch(const struct arrival *arrival)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, mtime_of(arrival)};
    utimensat(AT_FDCWD, arrival->path.text, times, AT_SYMLINK_NOFOLLOW);
}

/* Only a link is sure to replace nothing, but some file systems have none. */
int arrival_offer(struct arrival *arrival, const char *path)
{
    struct stat status;
    if (arrival->draft.length == 0 || linkat(AT_FDCWD, arrival->draft.text, AT_FDCWD, path, 0) == 0)
        return 0;
    if (lstat(path, &status) < 0)
        return rename(arrival->draft.text, path);
    if (is_same_as(arrival, path, false))
        return 1;
    errno = EEXIST;
    return -1;
}

void arrival_fini(struct arrival *arrival)
{
    if (arrival->fd)
        close(arrival->fd);
    if (arrival->draft.length > 0)
        unlink(arrival->draft.text);
    strbuf_fini(&arrival->note.name);
    strbuf_fini(&arrival->path);
    strbuf_fini(&arrival->draft);
    strbuf_fini(&arrival->target);
    *arrival = (struct arrival){0};
}
