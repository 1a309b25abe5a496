/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and writes the files of a checkpoint, in the order of docs/dev/disk.md. */
#include "console/checkpoint/store.h"

#include "base/mem.h"
#include "console/common/out.h"
#include "health/words.h"
#include "system/clock.h"
#include "system/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define ANEW "; to start from the beginning, remove that file"

static void close_fd(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

/* ---- reading ---- */

static int64_t read_found(void *context, uint64_t place, uint8_t *bytes, size_t length)
{
    const struct checkpoint_store *store = context;
    ssize_t got;
    while ((got = pread(store->found_fd, bytes, length, (off_t)place)) < 0 && errno == EINTR)
        continue;
    return got;
}

static int explain_result(struct checkpoint_store *store, enum checkpoint_result result,
                          uint64_t place)
{
    struct strbuf *error = &store->error;
    switch (result) {
    case CHECKPOINT_OK:
        return 0;
    case CHECKPOINT_FOREIGN:
        return text_fail(error, "%s is not a checkpoint, or its beginning is damaged" ANEW,
                         store->path);
    case CHECKPOINT_NEWER:
        return text_fail(error,
                         "%s has format %u, and this PVM reads %d; use the PVM that wrote it",
                         store->path, (unsigned)store->found.format, CHECKPOINT_FORMAT);
    case CHECKPOINT_DAMAGED:
        return text_fail(error, "%s is damaged or cut short after byte %" PRIu64 ANEW, store->path,
                         place);
    case CHECKPOINT_UNREADABLE:
        return text_fail(error, "cannot read %s: %s; check its permissions and its disk",
                         store->path, strerror(errno));
    case CHECKPOINT_NO_MEMORY:
        break;
    }
    return text_fail(error, "no memory for %s; see `ulimit -a`", store->path);
}

int store_read(struct checkpoint_store *store, uint32_t seat, size_t number,
               struct checkpoint_piece *piece)
{
    const uint64_t place = store->found.seats[seat].places[number];
    return explain_result(store, checkpoint_fetch(read_found, store, place, &store->room, piece),
                          place);
}

void store_forget_found(struct checkpoint_store *store)
{
    close_fd(&store->found_fd);
}

/* ---- the folder ---- */

/* Reads through |lock_fd|, because closing another descriptor would release the lock. */
static void read_end(struct checkpoint_store *store, size_t length)
{
    char *bytes = allocate(length + 1, 1);
    store->has_seen_end = length > 1 && pread(store->lock_fd, bytes, length, 0) == (ssize_t)length;
    if (store->has_seen_end) {
        const size_t head_bytes = MIN_OF(1 + strlen(bytes + 1) + 1, length);
        store->ended_at = (int)strtol(bytes + 1, NULL, 10);
        text_add(&store->tails, bytes + head_bytes, length - head_bytes);
    }
    mem_free(bytes);
}

/* A file system without locks is used all the same. */
static int lock_folder(struct checkpoint_store *store)
{
    char path[PATH_BYTES];
    struct stat status;
    struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    str_format(path, sizeof(path), "%s.lock", store->path);
    if (make_parents(path) < 0 ||
        (store->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600)) < 0 ||
        disk_sync_path(path) < 0)
        return fail_to_write(&store->error, path);
    if (fcntl(store->lock_fd, F_SETLK, &whole) < 0 && (errno == EAGAIN || errno == EACCES))
        return text_fail(&store->error,
                         "another pvm keeps its checkpoints in %s; wait for its end, or "
                         "name another directory",
                         store->folder);
    (void)!pread(store->lock_fd, store->mark, sizeof(store->mark) - 1, 0);
    const bool has_ended = !*store->mark && fstat(store->lock_fd, &status) == 0;
    store->ended_ns = has_ended ? (uint64_t)timespec_ns(status.st_mtim) : UINT64_MAX;
    store->is_copy = has_ended && timespec_ns(status.st_ctim) != timespec_ns(status.st_mtim);
    if (has_ended)
        read_end(store, (size_t)status.st_size);
    return 0;
}

static int write_lock(struct checkpoint_store *store, const char *mark, size_t length)
{
    if (ftruncate(store->lock_fd, 0) < 0 ||
        pwrite(store->lock_fd, mark, length, 0) != (ssize_t)length || disk_sync(store->lock_fd) < 0)
        return fail_to_write(&store->error, store->folder);
    return 0;
}

int store_mark(struct checkpoint_store *store, const char *mark)
{
    return write_lock(store, mark, strlen(mark));
}

/* The number follows an empty mark, at which earlier releases stop reading. */
int store_mark_end(struct checkpoint_store *store, int commit, struct rd tails)
{
    struct strbuf bytes = {0};
    text_addf(&bytes, "%c%d%c", 0, commit, 0);
    text_add_rest(&bytes, tails);
    const int status = write_lock(store, bytes.text, bytes.length);
    strbuf_fini(&bytes);
    return status;
}

int store_open(struct checkpoint_store *store, const char *folder)
{
    *store = (struct checkpoint_store){
        .folder = folder, .lock_fd = -1, .found_fd = -1, .draft_fd = -1};
    if (strlen(folder) + sizeof("/" STORE_NAME ".draft") > PATH_BYTES)
        return text_fail(&store->error, "the path of --checkpoint is too long; give a shorter one");
    const char *slash = folder[strlen(folder) - 1] == '/' ? "" : "/";
    str_format(store->path, PATH_BYTES, "%s%s" STORE_NAME, folder, slash);
    str_format(store->draft_path, PATH_BYTES, "%s.draft", store->path);
    str_format(store->ended_path, PATH_BYTES, "%s.ended", store->path);
    if (lock_folder(store) < 0)
        return -1;
    (void)unlink(store->draft_path);
    return store_find(store);
}

int store_find(struct checkpoint_store *store)
{
    store_forget_found(store);
    checkpoint_fini(&store->found);
    strbuf_fini(&store->latest_files);
    store->found_fd = open(store->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (store->found_fd < 0)
        return errno == ENOENT ? 0 : explain_result(store, CHECKPOINT_UNREADABLE, 0);
    const enum checkpoint_result result = checkpoint_load(&store->found, read_found, store);
    text_append(&store->latest_files, &store->found.files);
    return explain_result(store, result, store->found.length);
}

void store_close(struct checkpoint_store *store)
{
    store_drop_draft(store);
    store_forget_found(store);
    checkpoint_fini(&store->found);
    wr_fini(&store->room);
    strbuf_fini(&store->tails);
    strbuf_fini(&store->latest_files);
    strbuf_fini(&store->error);
    close_fd(&store->lock_fd);
}

bool store_explain(struct checkpoint_store *store, const char *prefix)
{
    const bool has_failed = store->error.length > 0;
    if (has_failed)
        out_explain("%s%s", prefix, store->error.text);
    strbuf_fini(&store->error);
    return has_failed;
}

void store_explain_start(const struct checkpoint_store *store)
{
    char age[DURATION_BYTES];
    duration_text(MAX_OF((double)time(NULL) - (double)store->found.time_s, 0), age);
    if (store->found.version)
        out_explain("the job resumes from commit %d in %s, which is %s old",
                    (int)store->found.version, store->folder, age);
    else if (access(store->ended_path, F_OK) == 0)
        out_explain("the last job in %s has succeeded, so this job starts from the beginning",
                    store->folder);
    else
        out_explain("%s has no checkpoint yet, so the job starts from the beginning",
                    store->folder);
}

int store_retire(struct checkpoint_store *store)
{
    if (rename(store->path, store->ended_path) < 0 || disk_sync_name(store->ended_path) < 0)
        return fail_to_write(&store->error, store->ended_path);
    return 0;
}

/* ---- writing ---- */

void store_drop_draft(struct checkpoint_store *store)
{
    if (store->draft_fd >= 0)
        (void)unlink(store->draft_path);
    close_fd(&store->draft_fd);
    checkpoint_fini(&store->draft);
}

static int write_room(const struct checkpoint_store *store)
{
    for (size_t done = 0; done < store->room.length;) {
        const ssize_t wrote = write(store->draft_fd, store->room.bytes + done,
                                    store->room.length - done);
        if (wrote < 0 && errno != EINTR)
            return -1;
        if (wrote > 0)
            done += (size_t)wrote;
    }
    return 0;
}

/* As store_add(), but with errno. */
static int add_piece(struct checkpoint_store *store, const struct checkpoint_job *job,
                     uint64_t version, const struct checkpoint_piece *piece)
{
    enum checkpoint_result result = CHECKPOINT_OK;
    store->room.length = 0;
    store->room.bad = false;
    if (store->draft_fd < 0) {
        store->draft_fd = open(store->draft_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (store->draft_fd < 0)
            return -1;
        result = checkpoint_begin(&store->draft, job, version, (uint64_t)time(NULL), &store->room);
    }
    if (result != CHECKPOINT_OK ||
        (result = checkpoint_add(&store->draft, piece, &store->room)) != CHECKPOINT_OK) {
        errno = result == CHECKPOINT_NO_MEMORY ? ENOMEM : EBADMSG;
        return -1;
    }
    if (write_room(store) < 0)
        return -1;
    return checkpoint_is_whole(&store->draft) ? 1 : 0;
}

/* As store_complete(), but with errno. */
static int complete_draft(struct checkpoint_store *store, struct rd files)
{
    store->room.length = 0;
    if (checkpoint_end(&store->draft, files, &store->room) != CHECKPOINT_OK) {
        errno = ENOMEM;
        return -1;
    }
    if (write_room(store) < 0 || disk_sync(store->draft_fd) < 0 ||
        rename(store->draft_path, store->path) < 0)
        return -1;
    close_fd(&store->draft_fd);
    strbuf_fini(&store->latest_files);
    text_add_rest(&store->latest_files, files);
    return disk_sync_name(store->path);
}

int store_add(struct checkpoint_store *store, const struct checkpoint_job *job, uint64_t version,
              const struct checkpoint_piece *piece)
{
    const int status = add_piece(store, job, version, piece);
    if (status < 0) {
        fail_to_write(&store->error, store->draft_path);
        store_drop_draft(store);
    }
    return status;
}

int store_sync_draft(struct checkpoint_store *store)
{
    return disk_sync(store->draft_fd) < 0 ? fail_to_write(&store->error, store->draft_path) : 0;
}

int store_complete(struct checkpoint_store *store, struct rd files)
{
    const int status = complete_draft(store, files);
    if (status < 0)
        fail_to_write(&store->error, store->draft_path);
    store_drop_draft(store);
    return status;
}
