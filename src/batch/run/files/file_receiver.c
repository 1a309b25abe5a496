/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes a draft, and moves it into its place. */
#include "run/files/file_receiver.h"

#include "base/program.h"
#include "run/util/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define DRAFT_PREFIX ".pvm-run."

enum { SECTOR_BYTES = 512 };

int file_receiver_begin(struct file_receiver *receiver, const char *path)
{
    receiver->fd = -1;
    text_addf(&receiver->path, "%s", path);
    if (S_ISDIR(receiver->note.mode))
        return tree_make(path);
    if (make_parents(path) < 0)
        return -1;
    text_addf(&receiver->draft, "%.*s" DRAFT_PREFIX "%lx.%" PRIx64,
              (int)(program_last_name(path) - path), path, (long)getpid(), now_us());
    if (S_ISLNK(receiver->note.mode))
        return 0;
    receiver->fd = open(receiver->draft.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                        receiver->note.mode & 0777);
    return receiver->fd < 0 ? -1 : 0;
}

int file_receiver_add(struct file_receiver *receiver, const void *bytes, size_t length)
{
    if (S_ISLNK(receiver->note.mode))
        text_add(&receiver->target, bytes, length);
    return receiver->fd >= 0 ? write_all(receiver->fd, bytes, length) : 0;
}

int file_receiver_end(struct file_receiver *receiver)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      timespec_of_ns(receiver->note.mtime_ns)};
    const int fd = receiver->fd;
    if (S_ISLNK(receiver->note.mode))
        return symlink(strbuf_text(&receiver->target), strbuf_text(&receiver->draft));
    if (fd < 0)
        return 0;
    receiver->fd = -1;
    futimens(fd, times);
    return close(fd);
}

int file_receiver_replace(struct file_receiver *receiver)
{
    return receiver->draft.length ? rename(receiver->draft.text, receiver->path.text) : 0;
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

static bool is_same_as(const struct file_receiver *receiver, const char *path, bool may_be_longer)
{
    char target[PATH_BYTES] = "";
    struct stat status;
    if (S_ISLNK(receiver->note.mode))
        return readlink(path, target, sizeof(target) - 1) > 0 &&
               str_equal(target, strbuf_text(&receiver->target));
    return stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
           have_same_bytes(receiver->draft.text, path, may_be_longer);
}

bool file_receiver_is_there(const struct file_receiver *receiver, bool may_be_longer)
{
    return is_same_as(receiver, receiver->path.text, may_be_longer);
}

bool file_receiver_extends(const struct file_receiver *receiver)
{
    return S_ISREG(receiver->note.mode) &&
           have_same_bytes(receiver->path.text, receiver->draft.text, true);
}

/* A file that was cut within its first sector does not count as torn, unless it is empty. It is
 * more likely another file that begins alike. */
bool file_receiver_is_torn(const struct file_receiver *receiver, const char *path)
{
    static char found[CHUNK_BYTES], whole[CHUNK_BYTES];
    struct stat ours, theirs;
    if (lstat(path, &ours) < 0 || lstat(strbuf_text(&receiver->draft), &theirs) < 0 ||
        !S_ISREG(ours.st_mode) || !S_ISREG(theirs.st_mode) || ours.st_size > theirs.st_size ||
        (ours.st_size > 0 && ours.st_size < MIN_OF(theirs.st_size, SECTOR_BYTES)))
        return false;
    const int fds[2] = {open(path, O_RDONLY), open(receiver->draft.text, O_RDONLY)};
    bool fits = fds[0] >= 0 && fds[1] >= 0, lacks_any = ours.st_size < theirs.st_size;
    for (ssize_t got; fits && (got = read(fds[0], found, sizeof(found))) != 0;) {
        fits = got > 0 && read(fds[1], whole, (size_t)got) == got;
        for (ssize_t i = 0; fits && i < got; i++) {
            fits = found[i] == whole[i] || !found[i];
            lacks_any |= found[i] != whole[i];
        }
    }
    close(fds[0]);
    close(fds[1]);
    return fits && lacks_any;
}

void file_receiver_touch(const struct file_receiver *receiver)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      timespec_of_ns(receiver->note.mtime_ns)};
    utimensat(AT_FDCWD, receiver->path.text, times, AT_SYMLINK_NOFOLLOW);
}

/* linkat() is the only way that is sure to replace no file. Some file systems have no hard links,
 * so rename() follows if the name is still free. */
int file_receiver_offer(struct file_receiver *receiver, const char *path)
{
    if (receiver->draft.length == 0 ||
        linkat(AT_FDCWD, receiver->draft.text, AT_FDCWD, path, 0) == 0)
        return 0;
    if (!file_mode(path))
        return rename(receiver->draft.text, path);
    if (is_same_as(receiver, path, false))
        return 1;
    errno = EEXIST;
    return -1;
}

bool file_receiver_is_draft(const char *path)
{
    return str_has_prefix(program_last_name(path), DRAFT_PREFIX);
}

void file_receiver_fini(struct file_receiver *receiver)
{
    if (receiver->draft.length > 0 && receiver->fd >= 0)
        close(receiver->fd);
    if (receiver->draft.length > 0)
        unlink(receiver->draft.text);
    strbuf_fini(&receiver->note.name);
    strbuf_fini(&receiver->path);
    strbuf_fini(&receiver->draft);
    strbuf_fini(&receiver->target);
    *receiver = (struct file_receiver){0};
}
