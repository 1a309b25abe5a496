/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes a draft, and moves it into its place. */
#include "run/storing/file_receiver.h"

#include "base/program.h"
#include "run/util/tree.h"
#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define DRAFT_PREFIX ".pvm-run."

enum { SECTOR_BYTES = 512 };

/* How a file compares with a whole one. */
enum likeness {
    DIFFERS,
    HAS_ZEROS, /* in place of some bytes; it may be shorter too */
    IS_SHORTER,
    IS_EQUAL
};

int file_receiver_begin(struct file_receiver *receiver, const char *path)
{
    receiver->fd = -1;
    text_addf(&receiver->path, "%s", path);
    if (make_parents(path) < 0)
        return -1;
    if (S_ISDIR(receiver->note.mode))
        return mkdir(path, (receiver->note.mode & 0777) | S_IRWXU) == 0 ? 0 : tree_make(path);
    text_addf(&receiver->draft, "%.*s" DRAFT_PREFIX "%lx.%" PRIx64,
              (int)(program_last_name(path) - path), path, (long)getpid(), now_us());
    if (S_ISLNK(receiver->note.mode))
        return 0;
    receiver->fd = open(receiver->draft.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                        receiver->note.mode & 0777);
    return receiver->fd < 0 ? -1 : 0;
}

int file_data_append(int fd, const struct record *data)
{
    if (data->number > 0) {
        const off_t end = lseek(fd, (off_t)data->number, SEEK_END);
        if (end < 0 || ftruncate(fd, end) < 0)
            return -1;
    }
    return write_all(fd, data->body.at, rd_left(&data->body));
}

int file_receiver_add(struct file_receiver *receiver, const struct record *data)
{
    if (S_ISLNK(receiver->note.mode))
        text_add_rest(&receiver->target, data->body);
    return receiver->fd >= 0 ? file_data_append(receiver->fd, data) : 0;
}

int file_receiver_end(struct file_receiver *receiver)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      timespec_of_ns(receiver->note.mtime_ns)};
    const int fd = receiver->fd;
    if (S_ISLNK(receiver->note.mode))
        return file_make_link(strbuf_text(&receiver->target), strbuf_text(&receiver->draft),
                              receiver->note.mtime_ns);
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

static enum likeness compare_bytes(const char *path, const char *whole)
{
    static char found[CHUNK_BYTES], wanted[CHUNK_BYTES];
    const int fd = open(path, O_RDONLY), whole_fd = open(whole, O_RDONLY | O_NONBLOCK);
    bool fits = fd >= 0 && whole_fd >= 0;
    enum likeness likeness = IS_EQUAL;
    for (ssize_t got; fits && (got = read(fd, found, CHUNK_BYTES)) != 0;) {
        fits = got > 0 && read(whole_fd, wanted, (size_t)got) == got;
        if (fits && memcmp(found, wanted, (size_t)got) == 0)
            continue;
        likeness = HAS_ZEROS;
        for (ssize_t i = 0; fits && i < got; i++)
            fits = found[i] == wanted[i] || !found[i];
    }
    if (likeness == IS_EQUAL && read(whole_fd, wanted, 1) != 0)
        likeness = IS_SHORTER;
    close(fd);
    close(whole_fd);
    return fits ? likeness : DIFFERS;
}

bool files_join(const char *path, const char *other)
{
    char draft[PATH_BYTES];
    if (compare_bytes(path, other) != IS_EQUAL ||
        linkat(AT_FDCWD, other, AT_FDCWD, spool_draft_of(path, draft), 0) < 0)
        return false;
    const bool is_joined = rename(draft, path) == 0;
    unlink(draft);
    return is_joined;
}

void file_receiver_link(const struct file_receiver *receiver)
{
    const struct file_note *note = &receiver->note;
    char other[PATH_BYTES];
    if (note->linked.length == 0 || !S_ISREG(note->mode) ||
        str_equal(note->linked.text, note->name.text))
        return;
    path_format(other, "%.*s%s", (int)(receiver->path.length - note->name.length),
                receiver->path.text, note->linked.text);
    files_join(receiver->draft.text, other);
}

static bool is_same_as(const struct file_receiver *receiver, const char *path, bool may_be_longer)
{
    char target[PATH_BYTES] = "";
    struct stat status;
    if (S_ISLNK(receiver->note.mode))
        return readlink(path, target, sizeof(target) - 1) > 0 &&
               str_equal(target, strbuf_text(&receiver->target));
    return stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
           compare_bytes(receiver->draft.text, path) >= (may_be_longer ? IS_SHORTER : IS_EQUAL);
}

bool file_receiver_is_there(const struct file_receiver *receiver, bool may_be_longer)
{
    return is_same_as(receiver, receiver->path.text, may_be_longer);
}

bool file_receiver_extends(const struct file_receiver *receiver)
{
    return S_ISREG(receiver->note.mode) &&
           compare_bytes(receiver->path.text, receiver->draft.text) >= IS_SHORTER;
}

/* A file that was cut within its first sector does not count as torn, unless it is empty. It is
 * more likely another file that begins alike. */
bool file_receiver_is_torn(const struct file_receiver *receiver, const char *path)
{
    struct stat ours, theirs;
    if (lstat(path, &ours) < 0 || lstat(strbuf_text(&receiver->draft), &theirs) < 0 ||
        !S_ISREG(ours.st_mode) || !S_ISREG(theirs.st_mode) || ours.st_size > theirs.st_size ||
        (ours.st_size > 0 && ours.st_size < MIN_OF(theirs.st_size, SECTOR_BYTES)))
        return false;
    const enum likeness likeness = compare_bytes(path, receiver->draft.text);
    return likeness == HAS_ZEROS || likeness == IS_SHORTER;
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
    if (receiver->draft.length > 0) {
        fd_close(&receiver->fd);
        unlink(receiver->draft.text);
    }
    strbuf_fini(&receiver->note.name);
    strbuf_fini(&receiver->note.linked);
    strbuf_fini(&receiver->path);
    strbuf_fini(&receiver->draft);
    strbuf_fini(&receiver->target);
    *receiver = (struct file_receiver){0};
}

struct reading {
    int (*take)(void *context, const struct record *record);
    void *context;
    struct strbuf rest; /* the beginning of a record */
};

static int take_piece(void *context, const char *bytes, size_t length)
{
    struct reading *reading = context;
    struct record record;
    text_add(&reading->rest, bytes, length);
    struct rd records = text_reader(&reading->rest);
    while (record_next(&records, &record))
        if (reading->take(reading->context, &record) < 0)
            return -1;
    text_drop(&reading->rest, reading->rest.length - rd_left(&records));
    return 0;
}

int file_records_read(const struct spool_file *file, const struct spool *spool,
                      int (*take)(void *context, const struct record *record), void *context)
{
    struct reading reading = {.take = take, .context = context};
    const int status = spool_read(file, spool, take_piece, &reading);
    strbuf_fini(&reading.rest);
    return status;
}
