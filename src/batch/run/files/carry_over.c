/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the names that each job has written or removed, and sends their present state. */
#include "run/files/carry_over.h"

#include "base/mem.h"
#include "base/program.h"
#include "os/ignore.h"
#include "os/inventory.h"
#include "run/files/folder_modes.h"
#include "run/files/placement.h"
#include "run/util/tree.h"

#include <inttypes.h>
#include <unistd.h>

enum { KEPT_JOBS_MAX = 10000, TICK_US = 10 * US_PER_MS };

struct attempts {
    struct strbuf names;  /* word list */
    struct strbuf stored; /* the same for the files among them that an attached run has stored */
    /* Since 1970: the span of those in the folder itself whose files are not listed yet; or 0. */
    uint64_t from_us, until_us;
};

struct taking {
    const struct carry_over *carry;
    struct attempts *attempts;
    uint64_t job;
    struct file_receiver receiver;
    struct map folder_modes;
};

/* The path repeats that of the folder, so that a name with ".." stays below the job's top. */
static const char *path_of(const struct plan *plan, uint64_t job, const char *name,
                           char path[PATH_BYTES])
{
    if (!plan->root)
        return path_format(path, "%s", name);
    return path_format(path, "%s/.pvm-attempts/%" PRIu64 "%s/%s", plan->root, job,
                       plan->folders.text, name);
}

/* ---- after an attempt ---- */

static int begin_file(struct taking *taking)
{
    const struct plan *plan = taking->carry->plan;
    const struct file_note *note = &taking->receiver.note;
    const char *name = note->name.text;
    char path[PATH_BYTES];
    if (*name == '/' || note->source || note->role == FILE_UNCHANGED ||
        ignore_lies_in_version_control(name))
        return 0;
    words_add(&taking->attempts->names, name);
    if (!plan->root && !S_ISDIR(note->mode))
        words_add(&taking->attempts->stored, name);
    if (!plan->root)
        return 0;
    path_of(plan, taking->job, name, path);
    if (note->role == FILE_REMOVED) {
        file_remove_tree(path);
        return make_parents(path);
    }
    if (file_receiver_begin(&taking->receiver, path) < 0)
        return -1;
    folder_modes_take(&taking->folder_modes, path, note, true);
    return 0;
}

static int take_record(void *context, const struct record *record)
{
    struct taking *taking = context;
    struct file_receiver *receiver = &taking->receiver;
    if (record->type == RECORD_FILE_BEGIN) {
        file_receiver_fini(receiver);
        return file_note_read(record->body, &receiver->note) ? begin_file(taking) : 0;
    }
    if (receiver->draft.length == 0)
        return 0;
    if (record->type != RECORD_FILE_END)
        return file_receiver_add(receiver, record->body.at, rd_left(&record->body));
    if (file_receiver_end(receiver) < 0)
        return -1;
    file_receiver_link(receiver);
    return file_receiver_replace(receiver);
}

static void forget_job(struct carry_over *carry, uint64_t job)
{
    char path[PATH_BYTES];
    struct attempts *attempts = map_remove(&carry->jobs, job);
    if (!attempts)
        return;
    if (carry->plan->root)
        file_remove_tree(path_format(path, "%s/.pvm-attempts/%" PRIu64, carry->plan->root, job));
    strbuf_fini(&attempts->names);
    strbuf_fini(&attempts->stored);
    mem_free(attempts);
}

/* A part of the files would be a state that the job never had, so then it begins anew. */
void carry_over_take(struct carry_over *carry, const struct job *job)
{
    const struct job_stream *files = &job->streams[STREAM_FILES];
    struct attempts *attempts = entry_make(&carry->jobs, job->binding.number, sizeof(*attempts));
    struct taking taking = {carry, attempts, .job = job->binding.number};
    if (job->is_in_place && !carry->plan->root) {
        if (!attempts->from_us)
            attempts->from_us = job->result.start_us - TICK_US;
        attempts->until_us = job->result.start_us + job->result.run_us + TICK_US;
    }
    if (files->has_gap || file_records_read(carry->spools, &files->spool, take_record, &taking) < 0)
        forget_job(carry, taking.job);
    file_receiver_fini(&taking.receiver);
    folder_modes_apply(&taking.folder_modes);
}

void carry_over_end(struct carry_over *carry, const struct job *job)
{
    if (result_is_success(&job->result) || carry->plan->root || carry->jobs.count >= KEPT_JOBS_MAX)
        forget_job(carry, job->binding.number);
    else if (job->result.slot)
        carry_over_take(carry, job);
}

void carry_over_fini(struct carry_over *carry)
{
    while (carry->jobs.count > 0)
        forget_job(carry, carry->jobs.entries[carry->jobs.count - 1].key);
    map_fini(&carry->jobs);
}

/* ---- before the next ---- */

/* Nobody tells what a job has done in the folder itself, so all changes of its time are taken. */
static void list_changes_here(const struct carry_over *carry, struct attempts *attempts)
{
    struct strbuf now = {0};
    struct stat status;
    plan_list_part(carry->plan, "", &now);
    INVENTORY_EACH(entry, &now) {
        const uint64_t changed_us = lstat(entry.name, &status) == 0
                                        ? file_ctime_ns(&status) / NS_PER_US
                                        : 0;
        if (changed_us >= attempts->from_us && changed_us <= attempts->until_us &&
            !placement_has_file(&status) && !plan_is_log(carry->plan, entry.name))
            words_add(&attempts->names, entry.name);
    }
    INVENTORY_EACH(entry, &carry->copies->inventory)
        if (!file_mode(entry.name))
            words_add(&attempts->names, entry.name);
    attempts->from_us = 0;
    strbuf_fini(&now);
}

/* Of a folder that has gone, only the top is sent. */
static void send_name(const struct plan *plan, struct site *site, uint64_t job, const char *name,
                      struct map *first_names)
{
    char path[PATH_BYTES], folder[PATH_BYTES];
    struct stat status;
    path_of(plan, job, name, path);
    path_format(folder, "%.*s.", (int)(program_last_name(path) - path), path);
    if (lstat(path, &status) < 0) {
        if (site->has_copy && file_mode(folder))
            sender_add_removed(&site->sender, job, name, 0);
    } else if (S_ISLNK(status.st_mode) || access(path, R_OK) == 0) {
        struct file_note note = {.role = FILE_INPUT, .may_vanish = true};
        if (S_ISREG(status.st_mode) && status.st_nlink > 1)
            text_addf(&note.linked, "%s", inode_first_name(first_names, &status, name));
        sender_add_file(&site->sender, path, &status, job, name, note);
    }
}

void carry_over_send(struct carry_over *carry, struct site *site, uint64_t job)
{
    struct attempts *attempts = map_get(&carry->jobs, job);
    struct map sent = {0}, first_names = {0};
    if (!attempts || !plan_uses_scratch(carry->plan, site) || !(site->abilities & ABLE_RENEWAL))
        return;
    WORDS_EACH(name, &attempts->stored) {
        if (placement_has_clash(job, name)) { /* it would get another job's file */
            forget_job(carry, job);
            return;
        }
    }
    if (attempts->from_us && site->has_copy)
        list_changes_here(carry, attempts);
    WORDS_EACH(name, &attempts->names)
        if (set_add(&sent, path_key(name)))
            send_name(carry->plan, site, job, name, &first_names);
    map_free_values(&first_names);
    map_fini(&sent);
}
