/* SPDX-License-Identifier: BSD-3-Clause */
/* A queue of files to send, each with the records that follow it. */
#include "run/sender.h"

#include "base/mem.h"
#include "run/system.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct upload {
    struct list link;
    struct strbuf path, name, following;
    off_t offset;
};

void sender_init(struct sender *sender)
{
    *sender = (struct sender){0};
    list_init(&sender->files);
}

static void upload_free(struct upload *upload)
{
    list_remove(&upload->link);
    strbuf_fini(&upload->path);
    strbuf_fini(&upload->name);
    strbuf_fini(&upload->following);
    mem_free(upload);
}

void sender_fini(struct sender *sender)
{
    LIST_EACH(at, next, &sender->files)
        upload_free(LIST_ENTRY(at, struct upload, link));
    strbuf_fini(&sender->batch);
}

struct strbuf *sender_tail(struct sender *sender)
{
    if (list_is_empty(&sender->files))
        return &sender->batch;
    return &LIST_ENTRY(sender->files.prev, struct upload, link)->following;
}

void sender_add_file(struct sender *sender, const char *path, const char *name)
{
    struct upload *upload = allocate(1, sizeof(*upload));
    text_addf(&upload->path, "%s", path);
    text_addf(&upload->name, "%s", name);
    list_push_back(&sender->files, &upload->link);
}

static int fail_to_send(struct strbuf *error, const char *path)
{
    return text_fail(error, "cannot send %s: %s; check the path", path, strerror(errno));
}

/* The file is opened for each chunk, so that a thousand hosts need no thousand descriptors. */
static void upload_step(struct sender *sender, struct upload *upload, struct strbuf *error)
{
    char bytes[CHUNK_BYTES];
    struct stat status;
    const int fd = open(upload->path.text, O_RDONLY);
    const ssize_t got = fd < 0 ? -1 : pread(fd, bytes, sizeof(bytes), upload->offset);
    if (got > 0) {
        record_put(&sender->batch, RECORD_FILE_DATA, 0, bytes, (size_t)got);
        sender->unacknowledged_bytes += (size_t)got;
        upload->offset += got;
    } else if (got == 0 && fstat(fd, &status) == 0) {
        record_put(&sender->batch, RECORD_FILE_END, status.st_mode, upload->name.text,
                   upload->name.length);
        text_add(&sender->batch, upload->following.text, upload->following.length);
        upload_free(upload);
    } else {
        fail_to_send(error, upload->path.text);
    }
    close(fd);
}

void sender_fill(struct sender *sender, struct strbuf *error)
{
    while (!list_is_empty(&sender->files) && sender->unacknowledged_bytes < WINDOW_BYTES &&
           error->length == 0)
        upload_step(sender, LIST_ENTRY(sender->files.next, struct upload, link), error);
}

int64_t sender_check_file(const char *path, const char *name, struct strbuf *error)
{
    struct stat status;
    if (stat(path, &status) < 0 || access(path, R_OK) < 0)
        return fail_to_send(error, path);
    if (!S_ISREG(status.st_mode))
        return text_fail(error, "cannot send %s: it is no plain file; name the files in it", path);
    if (*name && !path_is_inside(name))
        return text_fail(error, "cannot send %s: the path must be relative and without \"..\"; "
                         "start pvm run in a folder above it", path);
    return status.st_size;
}
