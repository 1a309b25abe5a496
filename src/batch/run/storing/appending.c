/* SPDX-License-Identifier: BSD-3-Clause */
/* The draft is the job's whole file, or its end from |start_bytes| on. */
#include "run/storing/appending.h"

#include "run/storing/result_log.h"
#include "run/storing/write_log.h"
#include "run/storing/writers.h"
#include "run/util/tree.h"
#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <unistd.h>

struct append {
    const struct unpacking *unpacking;
    const char *path;
    uint64_t key;
    struct logged_change change;
    const char *bytes;
    bool is_whole_draft, is_absent;
    struct stat ours;
};

/* A job runs again if a crash came between its append and its line in the job log. */
static bool is_made_already(const struct append *append, const struct logged_change *earlier)
{
    const struct unpacking *unpacking = append->unpacking;
    const uint64_t end = earlier->offset + earlier->length;
    const bool is_same_attempt = earlier->start_us == append->change.start_us;
    if (append->is_absent || earlier->generation != append->change.generation)
        return false;
    if (!is_same_attempt && !digest_equal(earlier->digest, append->change.digest)) {
        if (!unpacking->has_succeeded)
            return false;
        text_addf(unpacking->to->conflicts,
                  "job %" PRIu64 " has run twice, and has appended "
                  "different lines to %s; remove the first ones, bytes %" PRIu64 " to %" PRIu64
                  "%c",
                  unpacking->number, append->path, earlier->offset + 1, end, 0);
        return false;
    }
    if ((uint64_t)append->ours.st_size < end)
        text_addf(unpacking->to->conflicts,
                  "%s has become shorter since job %" PRIu64 " appended to it, so it may lack "
                  "those lines; to get all lines again, move it away and %s%c",
                  append->path, unpacking->number,
                  unpacking->to->detached_us ? "use `fetch --all`" : "start a new run", 0);
    return true;
}

/* A full disk leaves no part of a line. */
static int write_at_end(struct append *append, int fd)
{
    struct logged_change *change = &append->change;
    struct stat status;
    if (fstat(fd, &status) < 0)
        return -1;
    const off_t before = status.st_size;
    const int outcome = write_all(fd, append->bytes, (size_t)change->length);
    const int failure = errno;
    const off_t end = lseek(fd, 0, SEEK_CUR);
    if (outcome == 0 && change->length > 0)
        change->offset = (uint64_t)end - change->length;
    if (outcome < 0 && end > before && fstat(fd, &status) == 0 && status.st_size == end &&
        (uint64_t)(end - before) < change->length)
        (void)!ftruncate(fd, before);
    errno = failure;
    return outcome;
}

/* True if ours was the job's file before this append, and nobody else has added to it. */
static bool is_alone(const struct append *append, int fd)
{
    const struct file_note *note = &append->unpacking->receiver.note;
    const uint64_t size_bytes = note->start_bytes + (uint64_t)append->unpacking->theirs.st_size;
    struct stat status;
    return (append->is_absent || file_mtime_ns(&append->ours) == note->sent_mtime_ns) &&
           fstat(fd, &status) == 0 && (uint64_t)status.st_size == size_bytes;
}

static enum appended write_bytes(struct append *append)
{
    const struct file_receiver *receiver = &append->unpacking->receiver;
    const struct file_note *note = &receiver->note;
    if (append->is_absent && append->is_whole_draft &&
        linkat(AT_FDCWD, receiver->draft.text, AT_FDCWD, append->path, 0) == 0)
        return APPENDED_ALONE;
    int fd = open(append->path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, note->mode & 0777);
    if (fd < 0 || write_at_end(append, fd) < 0) {
        fd_close(&fd);
        return APPENDED_NOT;
    }
    const bool has_no_others = is_alone(append, fd);
    if (has_no_others)
        (void)file_set_looks(fd, note->mode, note->mtime_ns);
    if (close(fd) < 0)
        return APPENDED_NOT;
    return has_no_others ? APPENDED_ALONE : APPENDED_AMONG_OTHERS;
}

static enum appended make_append(struct append *append)
{
    struct file_writers writers = write_log_writers(append->path);
    if (append->is_absent) {
        append->change.generation = ++writers.generation;
        write_log_put_writers(append->path, writers, true);
    }
    append->change.offset = append->is_absent ? 0 : (uint64_t)append->ours.st_size;
    result_log_add_name(append->path);
    if (append->change.length == 0)
        return write_bytes(append);
    if (write_log_begin_append(append->key, append->change, append->path, append->bytes,
                               append->unpacking->to->error) < 0)
        return APPENDED_NOT;
    const enum appended outcome = write_bytes(append);
    if (outcome == APPENDED_NOT ||
        write_log_end_append(append->key, append->change, append->path) < 0)
        return APPENDED_NOT;
    return outcome;
}

/* A file that is fetched again, or into another directory, gets the job's old contents too. */
static enum appended join_draft(const struct unpacking *unpacking, const char *draft)
{
    const struct file_note *note = &unpacking->receiver.note;
    const uint64_t size_bytes = (uint64_t)unpacking->theirs.st_size;
    const uint64_t old_bytes = MIN_OF(note->sent_bytes - note->start_bytes, size_bytes);
    struct append append = {.unpacking = unpacking,
                            .path = unpacking->receiver.path.text,
                            .key = writers_change_key(unpacking)};
    const struct logged_change *earlier = write_log_find(append.key);
    append.is_absent = lstat(append.path, &append.ours) < 0;
    append.is_whole_draft = old_bytes == 0 ||
                            (append.is_absent && (earlier || !writers_is_at_home(unpacking)));
    const uint64_t skipped_bytes = append.is_whole_draft ? 0 : old_bytes;
    append.bytes = draft + skipped_bytes;
    append.change = (struct logged_change){.start_us = unpacking->job->result.start_us,
                                           .generation = write_log_writers(append.path).generation,
                                           .length = size_bytes - skipped_bytes};
    append.change.digest = digest_of_bytes(append.bytes, (size_t)append.change.length);
    if (earlier && earlier->length > 0 && is_made_already(&append, earlier))
        return APPENDED_AMONG_OTHERS;
    return make_append(&append);
}

enum appended appending_join(const struct unpacking *unpacking)
{
    const size_t size_bytes = (size_t)unpacking->theirs.st_size;
    if (size_bytes == 0)
        return join_draft(unpacking, "");
    int fd = open(unpacking->receiver.draft.text, O_RDONLY | O_CLOEXEC);
    char *draft = fd < 0 ? MAP_FAILED : mmap(nullptr, size_bytes, PROT_READ, MAP_PRIVATE, fd, 0);
    fd_close(&fd);
    if (draft == MAP_FAILED)
        return APPENDED_NOT;
    const enum appended outcome = join_draft(unpacking, draft);
    munmap(draft, size_bytes);
    return outcome;
}
