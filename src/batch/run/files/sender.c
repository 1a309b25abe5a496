/* SPDX-License-Identifier: BSD-3-Clause */
/* A queue of files to send, each with the records that follow it. */
#include "run/files/sender.h"

#include "base/mem.h"
#include "os/inventory.h"
#include "os/ssh_keys.h"
#include "run/util/tree.h"
#include "system/filesystem.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum { STAT_BLOCK_BYTES = 512 };

struct upload {
    struct list link;
    struct strbuf path, following;
    struct file_note note;
    uint64_t job;
    uint64_t offset;
    bool is_sparse;
};

void sender_init(struct sender *sender)
{
    *sender = (struct sender){0};
    list_init(&sender->files);
}

static void free_upload(struct upload *upload)
{
    list_remove(&upload->link);
    strbuf_fini(&upload->path);
    strbuf_fini(&upload->note.name);
    strbuf_fini(&upload->note.linked);
    strbuf_fini(&upload->note.target);
    strbuf_fini(&upload->following);
    mem_free(upload);
}

void sender_fini(struct sender *sender)
{
    LIST_EACH_ENTRY(struct upload, upload, &sender->files, link)
        free_upload(upload);
    strbuf_fini(&sender->batch);
    map_free_values(&sender->first_names);
}

struct strbuf *sender_tail(struct sender *sender)
{
    map_free_values(&sender->first_names);
    if (list_is_empty(&sender->files))
        return &sender->batch;
    return &LIST_ENTRY(sender->files.prev, struct upload, link)->following;
}

void sender_add_file(struct sender *sender, const char *path, const struct stat *status,
                     uint64_t job, const char *name, struct file_note note)
{
    if (!S_ISREG(status->st_mode) && !S_ISDIR(status->st_mode) && !S_ISLNK(status->st_mode))
        return;
    struct upload *upload = allocate(1, sizeof(*upload));
    note.mode = status->st_mode;
    note.mtime_ns = file_mtime_ns(status);
    note.inode = status->st_ino;
    text_addf(&note.name, "%s", name);
    upload->note = note;
    upload->job = job;
    upload->is_sparse = status->st_blocks * STAT_BLOCK_BYTES < status->st_size;
    text_addf(&upload->path, "%s", path);
    list_push_back(&sender->files, &upload->link);
}

void sender_add_entry(struct sender *sender, const char *path, uint64_t job, const char *name)
{
    struct file_note note = {.role = FILE_INPUT, .may_vanish = true};
    struct stat status;
    if (lstat(path, &status) < 0 || (!S_ISLNK(status.st_mode) && access(path, R_OK) < 0))
        return;
    if (S_ISREG(status.st_mode) && status.st_nlink > 1)
        text_addf(&note.linked, "%s", inode_first_name(&sender->first_names, &status, name));
    sender_add_file(sender, path, &status, job, name, note);
}

void sender_add_removed(struct sender *sender, uint64_t job, const char *name,
                        uint64_t sent_mtime_ns)
{
    sender_add_file(sender, "", &(struct stat){.st_mode = S_IFDIR}, job, name,
                    (struct file_note){.role = FILE_REMOVED, .sent_mtime_ns = sent_mtime_ns});
}

void sender_take_over(struct sender *sender, struct sender *other)
{
    list_splice_back(&sender->files, &other->files);
}

struct source {
    struct sender *sender;
    uint64_t job;
    const char *name;
    enum file_role role;
    uint64_t total_bytes;
    struct ssh_keys keys;
    struct strbuf failure, *error;
};

static void add_entry(void *context, const char *path, const char *below, const struct stat *status)
{
    const struct source *source = context;
    struct strbuf name = {0};
    text_addf(&name, "%s%s", source->name, below);
    struct file_note note = {.role = source->role};
    if (note.role == FILE_INPUT && *name.text != '/' && status->st_nlink > 1 &&
        S_ISREG(file_mode(path)))
        text_addf(&note.linked, "%s",
                  inode_first_name(&source->sender->first_names, status, name.text));
    sender_add_file(source->sender, path, status, source->job, name.text, note);
    strbuf_fini(&name);
}

static void check_entry(void *context, const char *path, const char *below,
                        const struct stat *status)
{
    struct source *source = context;
    if (S_ISREG(status->st_mode) && access(path, R_OK) < 0)
        text_fail(&source->failure, "%s: %s", path, strerror(errno));
    else if (ssh_keys_include(&source->keys, path, status))
        text_fail(source->error,
                  "cannot send %s: it is your key for ssh; if it is not, remove its link in "
                  "~/.local/state/pvm/" SSH_KEYS,
                  path);
    else if (S_ISREG(status->st_mode))
        source->total_bytes += (uint64_t)status->st_size;
    else if (!*below && !S_ISDIR(status->st_mode))
        text_fail(&source->failure, "%s: it is neither a plain file nor a directory", path);
}

static void walk_source(const char *path, struct source *source, struct strbuf *error)
{
    tree_follow(path, source->sender ? add_entry : check_entry, source, &source->failure);
    if (source->failure.length > 0)
        text_fail(error, "cannot send %s; check the path", source->failure.text);
    strbuf_fini(&source->failure);
}

void sender_add_tree(struct sender *sender, const char *path, uint64_t job, const char *name,
                     enum file_role role, struct strbuf *error)
{
    walk_source(path, &(struct source){.sender = sender, .job = job, .name = name, .role = role},
                error);
}

uint64_t sender_check(const char *path, struct strbuf *error)
{
    struct source source = {.error = error};
    ssh_keys_load(&source.keys);
    need_memory(!source.keys.failed);
    walk_source(path, &source, error);
    ssh_keys_fini(&source.keys);
    return source.total_bytes;
}

/* The file is opened for each chunk, so that a thousand hosts need no thousand descriptors. */
static ssize_t read_chunk(const struct upload *upload, char bytes[CHUNK_BYTES],
                          uint64_t *hole_bytes)
{
    if (S_ISLNK(upload->note.mode) && upload->offset == 0) {
        const struct strbuf *target = &upload->note.target;
        if (target->length == 0)
            return readlink(upload->path.text, bytes, CHUNK_BYTES);
        memcpy(bytes, target->text, target->length);
        return (ssize_t)target->length;
    }
    if (!S_ISREG(upload->note.mode))
        return 0;
    const int fd = open(upload->path.text, O_RDONLY | O_NONBLOCK);
    if (fd < 0)
        return -1;
    const uint64_t at = upload->note.start_bytes + upload->offset;
    const uint64_t left = upload->note.has_end ? upload->note.end_bytes - at : UINT64_MAX;
    uint64_t wanted = CHUNK_BYTES;
    if (upload->is_sparse)
        *hole_bytes = filesystem_measure_hole(fd, at, &wanted);
    *hole_bytes = MIN_OF(*hole_bytes, left);
    wanted = MIN_OF(wanted, left - *hole_bytes);
    const ssize_t got = pread(fd, bytes, (size_t)MIN_OF(wanted, CHUNK_BYTES),
                              (off_t)(at + *hole_bytes));
    close(fd);
    return got;
}

static void send_chunk(struct sender *sender, struct upload *upload, struct strbuf *error)
{
    char bytes[CHUNK_BYTES];
    uint64_t hole_bytes = 0;
    const ssize_t got = read_chunk(upload, bytes, &hole_bytes);
    if (got >= 0 && upload->offset == 0)
        file_note_put(&sender->batch, upload->job, &upload->note);
    if (got > 0 || (got == 0 && hole_bytes > 0)) {
        record_put(&sender->batch, RECORD_FILE_DATA, hole_bytes, bytes, (size_t)got);
        sender->unacknowledged_bytes += (size_t)got;
        upload->offset += hole_bytes + (uint64_t)got;
        return;
    }
    const bool may_vanish = upload->note.role == FILE_MATCHED || upload->note.may_vanish;
    if (got == 0)
        record_put(&sender->batch, RECORD_FILE_END, 0, NULL, 0);
    if (got == 0 || (may_vanish && errno == ENOENT))
        text_append(&sender->batch, &upload->following);
    else
        text_fail(error, "cannot send %s: %s; check the path", upload->path.text, strerror(errno));
    free_upload(upload);
}

void sender_fill(struct sender *sender, struct strbuf *error)
{
    while (!list_is_empty(&sender->files) && sender->unacknowledged_bytes < WINDOW_BYTES &&
           error->length == 0)
        send_chunk(sender, LIST_ENTRY(sender->files.next, struct upload, link), error);
}
