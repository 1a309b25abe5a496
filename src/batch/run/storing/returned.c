/* SPDX-License-Identifier: BSD-3-Clause */
/* Unpacks the stream of a job's files, each first into a draft. Removals, and drafts whose names
 * are taken, wait for the end of the stream. So all that the job has written is on the disk before
 * any file of the user's moves. */
#include "run/storing/returned.h"

#include "base/mem.h"
#include "os/clock.h"
#include "run/storing/backup_expiry.h"
#include "run/storing/folder_modes.h"
#include "run/storing/placement_facts.h"
#include "run/storing/write_log.h"
#include "run/storing/writers.h"
#include "run/util/tree.h"

#include <errno.h>

static int fail_to_store(const struct unpacking *unpacking)
{
    const int failure = errno;
    struct strbuf *error = unpacking->to->error;
    if (error->length == 0) {
        fail_to_write(error, unpacking->receiver.path.text);
        replaced_blame_backups(failure, error);
    }
    return -1;
}

static void defer_file(struct unpacking *unpacking)
{
    need_memory(MEM_GROW(&unpacking->waiting, &unpacking->waiting_capacity,
                         unpacking->waiting_count + 1) == 0);
    unpacking->waiting[unpacking->waiting_count++] = unpacking->receiver;
    unpacking->receiver = (struct file_receiver){0};
}

/* A journal goes behind its database. After a failure it only removes the drafts. */
static void store_waiting(struct unpacking *unpacking)
{
    struct file_receiver *receiver = &unpacking->receiver;
    const struct file_receiver current = *receiver;
    struct strbuf *error = unpacking->to->error;
    char database[PATH_BYTES];
    for (size_t i = 0, count = unpacking->waiting_count; i < unpacking->waiting_count; i++) {
        *receiver = unpacking->waiting[i];
        if (i < count && placement_is_journal(receiver, database)) {
            defer_file(unpacking);
            continue;
        }
        if (error->length == 0 && receiver->note.role == FILE_REMOVED)
            placement_remove(unpacking);
        else if (error->length == 0 && placement_store(unpacking) < 0)
            fail_to_store(unpacking);
        file_receiver_fini(receiver);
    }
    unpacking->waiting_count = 0;
    *receiver = current;
}

static int begin_file(struct unpacking *unpacking)
{
    struct file_receiver *receiver = &unpacking->receiver;
    char path[PATH_BYTES];
    if (receiver->note.role == FILE_USED) {
        writers_judge_in_place(unpacking);
        return 0;
    }
    if (receiver->note.role == FILE_REMOVED && unpacking->to->fate != FATE_SUPERSEDED) {
        defer_file(unpacking);
        return 0;
    }
    if (!placement_find(unpacking, path))
        return 0;
    words_add(&unpacking->to->syncs->paths, path);
    if (!S_ISDIR(receiver->note.mode))
        return file_receiver_begin(receiver, path);
    text_addf(&receiver->path, "%s", path);
    if (lstat(path, &unpacking->ours) == 0 && !S_ISDIR(unpacking->ours.st_mode))
        store_waiting(unpacking); /* the job may have removed that file */
    const bool is_new = !file_mode(path);
    if (placement_make_folder(unpacking, path) < 0)
        return -1;
    folder_modes_take(&unpacking->folder_modes, path, &receiver->note, is_new);
    return 0;
}

static int end_draft(struct unpacking *unpacking)
{
    struct file_receiver *receiver = &unpacking->receiver;
    struct draft_clock clock = {.before_us = clock_wall_us()};
    if (file_receiver_end(receiver) < 0 ||
        lstat(strbuf_text(&receiver->draft), &unpacking->theirs) < 0)
        return -1;
    if (receiver->note.role == FILE_NEW && S_ISREG(receiver->note.mode))
        chmod(receiver->draft.text, receiver->note.mode & 0777); /* it had the umask on its host */
    clock.run_us = now_us() - unpacking->to->display->started_us;
    clock.after_us = clock_wall_us();
    clock.disk_ns = file_ctime_ns(&unpacking->theirs);
    placement_set_clock(unpacking, clock);
    return 0;
}

static int end_file(struct unpacking *unpacking)
{
    struct file_receiver *receiver = &unpacking->receiver;
    char database[PATH_BYTES];
    if (end_draft(unpacking) < 0)
        return -1;
    if (unpacking->is_diverted)
        return file_receiver_offer(receiver, receiver->path.text) < 0 && errno != EEXIST ? -1 : 0;
    if (receiver->note.linked.length > 0) {
        words_add(&unpacking->links, receiver->path.text);
        words_add(&unpacking->links, receiver->note.linked.text);
    }
    if (file_mode(receiver->path.text) || placement_is_journal(receiver, database)) {
        words_add(&unpacking->unsynced, receiver->draft.text);
        defer_file(unpacking);
        return 0;
    }
    const int status = placement_store(unpacking);
    words_add(&unpacking->unsynced,
              unpacking->other.length > 0 ? unpacking->other.text : receiver->path.text);
    return status;
}

static int take_record(struct unpacking *unpacking, const struct record *record)
{
    struct file_receiver *receiver = &unpacking->receiver;
    if (record->type == RECORD_FILE_BEGIN) {
        file_receiver_fini(receiver);
        return file_note_read(record->body, &receiver->note) ? begin_file(unpacking) : 0;
    }
    if (receiver->draft.length == 0)
        return 0;
    if (record->type == RECORD_FILE_END)
        return end_file(unpacking);
    return file_receiver_add(receiver, record);
}

static void make_links(const struct unpacking *unpacking)
{
    const struct strbuf *links = &unpacking->links;
    for (const char *path, *other = NULL; (path = words_next(links, other));) {
        other = words_next(links, path);
        placement_link(unpacking, path, other);
    }
}

static int take_or_fail(void *context, const struct record *record)
{
    struct unpacking *unpacking = context;
    return take_record(unpacking, record) < 0 ? fail_to_store(unpacking) : 0;
}

bool returned_store(const struct destination *to, const struct job *job)
{
    struct unpacking unpacking = {.job = job,
                                  .to = to,
                                  .options = to->display->options,
                                  .number = job->binding.number,
                                  .has_succeeded = result_is_success(&job->result) &&
                                                   to->fate != FATE_SUPERSEDED};
    if (to->error->length > 0)
        return false;
    backup_expiry_run_daily();
    failed_files_open(&unpacking.failed, unpacking.options, job, to->detached_us);
    placement_begin(&unpacking);
    if (file_records_read(to->spools, &job->streams[STREAM_FILES].spool, take_or_fail, &unpacking) <
        0)
        spool_fail_to_read(to->error);
    store_waiting(&unpacking);
    make_links(&unpacking);
    placement_end(&unpacking);
    if (write_log_path())
        words_add(&to->syncs->paths, write_log_path());
    failed_files_store(&unpacking.failed, unpacking.has_succeeded);
    failed_files_close(&unpacking.failed);
    file_receiver_fini(&unpacking.receiver);
    folder_modes_apply(&unpacking.folder_modes);
    strbuf_fini(&unpacking.links);
    mem_free(unpacking.waiting);
    strbuf_fini(&unpacking.diverted);
    strbuf_fini(&unpacking.diversion);
    strbuf_fini(&unpacking.other);
    strbuf_fini(&unpacking.unsynced);
    return unpacking.has_conflict;
}
