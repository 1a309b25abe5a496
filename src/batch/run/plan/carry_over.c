/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the names that each job has written or removed, and sends their present state. */
#include "run/plan/carry_over.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/ignore.h"
#include "os/inventory.h"
#include "run/files/in_place.h"
#include "run/plan/snapshot.h"
#include "run/storing/folder_modes.h"
#include "run/storing/placement.h"
#include "run/util/outward_links.h"
#include "run/util/tree.h"

#include <inttypes.h>
#include <string.h>

enum { KEPT_JOBS_MAX = 10000 };

/* Since 1970; zeros = none. */
struct period {
    uint64_t from_us, until_us;
};

struct attempts {
    struct strbuf names;  /* word list */
    struct strbuf stored; /* the same for the files among them that an attached run has stored */
    struct strbuf copied; /* word list: the withheld files that a copy may have */
    struct map returned;  /* path_key() of those of --return; others in ".." lie behind links */
    /* These maps have the path_key() of names too. */
    struct map empty; /* the files that the attempts on |host| have written empty */
    struct map withheld;
    struct map twins;    /* the user's files with hard links that the next attempt is sent */
    struct map in_place; /* the files that were last written in the folder itself */
    const char *host; /* of the latest attempt; NULL after a cut, for which no host is to blame */
    /* The attempts in the folder itself whose files are not listed yet. */
    struct period unlisted, unlisted_broken;
    struct job_stream changes; /* of the latest attempt */
    bool has_gap;
};

struct taking {
    const struct carry_over *carry;
    struct attempts *attempts;
    uint64_t job;
    const struct job *attempt;
    struct file_receiver receiver;
    struct map folder_modes;
    bool has_inventory;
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

/* True if a folder of |name|, with which |path| ends, is a link. Below the root that may lead
 * to this host's own files. */
static bool is_behind_link(const char *path, const char *name)
{
    char folder[PATH_BYTES];
    for (const char *slash = path + strlen(path) - strlen(name); (slash = strchr(slash + 1, '/'));)
        if (S_ISLNK(file_mode(path_format(folder, "%.*s", (int)(slash - path), path))))
            return true;
    return false;
}

/* ---- after an attempt ---- */

/* A file counts as empty until its first bytes come. */
static void note_origin(const struct taking *taking)
{
    const struct file_note *note = &taking->receiver.note;
    const uint64_t key = path_key(note->name.text);
    struct attempts *attempts = taking->attempts;
    map_remove(&attempts->empty, key);
    map_remove(&attempts->withheld, key);
    map_remove(&attempts->in_place, key);
    if (S_ISREG(note->mode) &&
        failed_files_is_written(taking->attempt->result.start_us, note->mtime_ns))
        set_add(&attempts->empty, key);
    if (S_ISREG(note->mode) && taking->attempt->is_in_place)
        set_add(&attempts->in_place, key);
}

static int begin_file(struct taking *taking)
{
    const struct plan *plan = taking->carry->plan;
    const struct file_note *note = &taking->receiver.note;
    const char *name = note->name.text;
    char path[PATH_BYTES];
    if (*name == '/' || note->source || note->role == FILE_UNCHANGED || note->role == FILE_USED ||
        ignore_lies_in_version_control(name) || plan_is_log(plan, name))
        return 0;
    words_add(&taking->attempts->names, name);
    note_origin(taking);
    if (note->role == FILE_NAMED)
        set_add(&taking->attempts->returned, path_key(name));
    if (!plan->root && !S_ISDIR(note->mode))
        words_add(&taking->attempts->stored, name);
    if (!plan->root)
        return 0;
    if (is_behind_link(path_of(plan, taking->job, name, path), name))
        return -1;
    if (note->role == FILE_REMOVED) {
        file_remove_tree(path);
        return make_parents(path);
    }
    if (S_ISDIR(file_mode(path)) != S_ISDIR(note->mode))
        file_remove_tree(path);
    if (file_receiver_begin(&taking->receiver, path) < 0)
        return -1;
    folder_modes_take(&taking->folder_modes, path, note, true);
    return 0;
}

/* Only the top of a folder that has gone counts. */
static void remove_if_gone(const struct taking *taking, const struct map *present, const char *name,
                           struct strbuf *gone)
{
    char path[PATH_BYTES];
    const char *slash = strrchr(name, '/');
    if (map_get(present, path_key(name)) ||
        (slash &&
         !map_get(present, path_key(path_format(path, "%.*s", (int)(slash - name), name)))))
        return;
    if (is_behind_link(path_of(taking->carry->plan, taking->job, name, path), name))
        return;
    words_add(gone, name);
    file_remove_tree(path);
    make_parents(path);
}

static void take_inventory(struct taking *taking, const struct record *record)
{
    struct strbuf inventory = record_text(record), gone = {0};
    struct map present = {0};
    need_memory(inventory_index(&inventory, &present) == 0);
    WORDS_EACH(name, &taking->attempts->names)
        remove_if_gone(taking, &present, name, &gone);
    INVENTORY_EACH(entry, &taking->carry->copies->inventory)
        remove_if_gone(taking, &present, entry.name, &gone);
    text_append(&taking->attempts->names, &gone);
    taking->has_inventory = true;
    strbuf_fini(&inventory);
    strbuf_fini(&gone);
    map_fini(&present);
}

static int take_record(void *context, const struct record *record)
{
    struct taking *taking = context;
    struct file_receiver *receiver = &taking->receiver;
    if (record->type == RECORD_FOLDER) {
        take_inventory(taking, record);
        return 0;
    }
    if (record->type == RECORD_FILE_BEGIN) {
        file_receiver_fini(receiver);
        return file_note_read(record->body, &receiver->note) ? begin_file(taking) : 0;
    }
    if (record->type == RECORD_FILE_DATA)
        map_remove(&taking->attempts->empty, path_key(strbuf_text(&receiver->note.name)));
    if (receiver->draft.length == 0)
        return 0;
    if (record->type != RECORD_FILE_END)
        return file_receiver_add(receiver, record);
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
    spool_clear(&carry->changes, &attempts->changes.spool);
    strbuf_fini(&attempts->names);
    strbuf_fini(&attempts->stored);
    strbuf_fini(&attempts->copied);
    map_fini(&attempts->returned);
    map_fini(&attempts->empty);
    map_fini(&attempts->withheld);
    map_fini(&attempts->twins);
    map_fini(&attempts->in_place);
    mem_free(attempts);
}

static struct attempts *attempts_of(struct carry_over *carry, uint64_t job)
{
    return entry_make(&carry->jobs, job, sizeof(struct attempts));
}

void carry_over_add_changes(struct carry_over *carry, uint64_t job, struct rd bytes)
{
    struct job_stream *changes = &attempts_of(carry, job)->changes;
    if (!changes->has_gap)
        changes->has_gap = spool_add(&carry->changes, &changes->spool, bytes.at, rd_left(&bytes)) <
                           0;
}

bool carry_over_has_gap(const struct carry_over *carry, uint64_t job)
{
    const struct attempts *attempts = map_get(&carry->jobs, job);
    return attempts && attempts->has_gap;
}

static bool take_stream(struct taking *taking, const struct spool_file *file,
                        const struct job_stream *stream)
{
    return !stream->has_gap && file_records_read(file, &stream->spool, take_record, taking) == 0;
}

static int fail_at_content(void *start_us, const struct record *record)
{
    struct file_receiver receiver = {.fd = -1};
    const struct file_note *note = &receiver.note;
    bool is_content = record->type == RECORD_FILE_DATA;
    if (record->type == RECORD_FILE_BEGIN && file_note_read(record->body, &receiver.note))
        is_content = note->role == FILE_REMOVED ||
                     (!S_ISDIR(note->mode) &&
                      !failed_files_is_written(*(uint64_t *)start_us, note->mtime_ns));
    file_receiver_fini(&receiver);
    return is_content ? -1 : 0;
}

bool carry_over_has_content(const struct carry_over *carry, const struct job *job)
{
    const struct job_stream *files = &job->streams[STREAM_FILES];
    uint64_t start_us = job->result.start_us;
    return files->has_gap ||
           file_records_read(carry->spools, &files->spool, fail_at_content, &start_us) < 0;
}

/* A part of the files would be a state that the job never had, so then it begins anew. */
void carry_over_take(struct carry_over *carry, const struct job *job)
{
    struct attempts *attempts = attempts_of(carry, job->binding.number);
    struct taking taking = {
        .carry = carry, .attempts = attempts, .job = job->binding.number, .attempt = job};
    const bool is_broken = result_lacks_program(&job->result);
    bool is_whole;
    if (job->is_in_place && !carry->plan->root) {
        struct period *period = is_broken ? &attempts->unlisted_broken : &attempts->unlisted;
        if (!period->from_us)
            period->from_us = job->result.start_us;
        period->until_us = job->result.start_us + job->result.run_us;
    }
    if (is_broken)
        return;
    attempts->host = job->result.is_cut ? NULL : job->host;
    if (job->is_in_place && carry->plan->root)
        is_whole = !attempts->has_gap &&
                   take_stream(&taking, &carry->changes, &attempts->changes) &&
                   taking.has_inventory;
    else
        is_whole = take_stream(&taking, carry->spools, &job->streams[STREAM_FILES]);
    file_receiver_fini(&taking.receiver);
    folder_modes_apply(&taking.folder_modes);
    if (!is_whole)
        forget_job(carry, taking.job);
    attempts_of(carry, taking.job)->has_gap = !is_whole;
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
    spool_file_close(&carry->changes);
}

/* ---- before the next ---- */

/* For a |site| without a copy of the folder: notes the files that the job has left when it failed
 * in an earlier run, if they are unchanged. */
static void recall_earlier_run(struct carry_over *carry, const struct site *site,
                               const struct job *job)
{
    struct failed_files failed;
    if (carry->plan->root || site->has_copy || job->binding.attempt > 1 ||
        !plan_uses_scratch(carry->plan, site))
        return;
    failed_files_open(&failed, carry->plan->options, job, 0);
    for (struct failed_file file = {0}; failed_files_next(&failed.list, &file);)
        if (file.command == failed.command && *file.path != '/' && failed_file_is_unchanged(&file))
            words_add(&attempts_of(carry, job->binding.number)->names, file.path);
    failed_files_close(&failed);
}

bool carry_over_has_files(const struct carry_over *carry, uint64_t job)
{
    const struct attempts *attempts = map_get(&carry->jobs, job);
    return attempts && attempts->names.length > 0;
}

/* True if the folder was listed for the copies when it had the file as it is now. */
static bool is_in_copies(const struct carry_over *carry, const char *name)
{
    struct inventory_entry entry;
    struct stat status;
    return !carry->plan->root &&
           inventory_find(&carry->copies->inventory, &carry->copies->index, name, &entry) &&
           inventory_is_current(&entry, name, &status);
}

/* The job's input may have been written just before its start, and is no trace of it. */
static void list_changes_here(const struct carry_over *carry, struct attempts *attempts,
                              const struct job *job, bool is_broken)
{
    struct period *period = is_broken ? &attempts->unlisted_broken : &attempts->unlisted;
    struct strbuf now = {0}, changed = {0};
    struct stat status;
    snapshot_list_part(carry->plan, "", &now);
    in_place_list(&now, period->from_us, period->until_us, &changed);
    WORDS_EACH(name, &changed) {
        if (lstat(name, &status) < 0 || placement_has_file(&status) ||
            plan_is_log(carry->plan, name))
            continue;
        const bool is_trace = S_ISREG(status.st_mode) &&
                              failed_files_is_written(period->from_us, file_mtime_ns(&status));
        const bool may_be_input = status.st_size > 0 && words_have(&job->binding.values, name);
        map_remove(&attempts->withheld, path_key(name));
        if (is_trace && !may_be_input &&
            (status.st_size == 0 || (is_broken && !is_in_copies(carry, name))))
            set_add(&attempts->withheld, path_key(name));
        if (is_trace)
            set_add(&attempts->in_place, path_key(name));
        if (is_trace && status.st_size == 0 && is_in_copies(carry, name))
            words_add(&attempts->copied, name);
        if (!is_broken || is_trace)
            words_add(&attempts->names, name);
    }
    INVENTORY_EACH(entry, &carry->copies->inventory)
        if (!is_broken && !file_mode(entry.name))
            words_add(&attempts->names, entry.name);
    *period = (struct period){0};
    strbuf_fini(&changed);
    strbuf_fini(&now);
}

static void withhold_empty_files(struct attempts *attempts)
{
    for (size_t i = 0; i < attempts->empty.count; i++)
        set_add(&attempts->withheld, attempts->empty.entries[i].key);
    map_fini(&attempts->empty);
}

static bool is_withheld(const struct attempts *attempts, const char *name)
{
    return map_get_flags(&attempts->withheld, path_key(name)) != 0;
}

bool carry_over_withholds(const struct carry_over *carry, uint64_t job, const char *name)
{
    const struct attempts *attempts = map_get(&carry->jobs, job);
    return attempts && is_withheld(attempts, name);
}

/* Of a folder that has gone, only the top is sent. */
static void send_name(const struct plan *plan, const struct attempts *attempts, struct site *site,
                      uint64_t job, const char *name)
{
    char path[PATH_BYTES], folder[PATH_BYTES], way[PATH_BYTES];
    path_of(plan, job, name, path);
    if (site->has_copy && !map_get_flags(&attempts->returned, path_key(name)))
        name = annex_way(plan->folders.text, name, way);
    path_format(folder, "%.*s.", (int)(program_last_name(path) - path), path);
    if (file_mode(path))
        sender_add_entry(&site->sender, path, job, name);
    else if (site->has_copy && file_mode(folder))
        sender_add_removed(&site->sender, job, name, 0);
}

/* The host would write such a name through the link, and so perhaps outside the job's tree. */
static bool lies_behind_any(const struct map *links, const char *name)
{
    for (const char *slash = name; (slash = strchr(slash + 1, '/'));)
        if (map_get_flags(links, hash_bytes(HASH_BEGIN, name, (size_t)(slash - name))))
            return true;
    return false;
}

/* True if the job would get another job's file. */
static bool has_clash(const struct attempts *attempts, uint64_t job)
{
    WORDS_EACH(name, &attempts->stored)
        if (!is_withheld(attempts, name) && placement_has_clash(job, name))
            return true;
    return false;
}

static void send_names(const struct carry_over *carry, const struct attempts *attempts,
                       struct site *site, uint64_t job, bool has_other_files)
{
    struct map sent = {0}, links = {0};
    char path[PATH_BYTES];
    WORDS_EACH(name, &attempts->names)
        if (S_ISLNK(file_mode(path_of(carry->plan, job, name, path))))
            set_add(&links, path_key(name));
    WORDS_EACH(name, &attempts->names) /* such a folder is made only for other files */
        if (!has_other_files && is_withheld(attempts, name) && strchr(name, '/'))
            set_add(&sent, hash_bytes(HASH_BEGIN, name, (size_t)(strrchr(name, '/') - name)));
    WORDS_EACH(name, &attempts->copied)
        if (site->has_copy && is_withheld(attempts, name))
            sender_add_removed(&site->sender, job, name, 0);
    WORDS_EACH(name, &attempts->names)
        if (set_add(&sent, path_key(name)) && !is_withheld(attempts, name) &&
            !lies_behind_any(&links, name))
            send_name(carry->plan, attempts, site, job, name);
    map_fini(&links);
    map_fini(&sent);
}

static void find_twins(const struct carry_over *carry, struct attempts *attempts)
{
    struct stat status;
    map_fini(&attempts->twins);
    WORDS_EACH(name, &attempts->names)
        if (!carry->plan->root && lstat(name, &status) == 0 && S_ISREG(status.st_mode) &&
            status.st_nlink > 1)
            set_add(&attempts->twins, path_key(name));
}

/* The user hears only of the job's own files, and not of all that were written in its time. */
static bool is_own(const struct carry_over *carry, const struct attempts *attempts,
                   const struct binding *job, const char *name)
{
    return !carry->is_crowded || !map_get_flags(&attempts->in_place, path_key(name)) ||
           in_place_is_named_after(name, job);
}

/* Returns a withheld name if the job gets other files, or else "". */
static const char *find_gap(const struct carry_over *carry, const struct attempts *attempts,
                            const struct binding *job)
{
    char path[PATH_BYTES];
    const char *withheld = "";
    bool has_others = false;
    WORDS_EACH(name, &attempts->names) {
        if (!is_own(carry, attempts, job, name))
            continue;
        if (is_withheld(attempts, name))
            withheld = name;
        else if (!has_others)
            has_others = !S_ISDIR(file_mode(path_of(carry->plan, job->number, name, path)));
    }
    return has_others ? withheld : "";
}

const char *carry_over_send(struct carry_over *carry, struct site *site, const struct job *job)
{
    const uint64_t number = job->binding.number;
    if (job->is_in_place || carry->plan->root) {
        carry->is_crowded |= carry->writer && carry->writer != number;
        carry->writer = number;
    }
    recall_earlier_run(carry, site, job);
    struct attempts *attempts = map_get(&carry->jobs, number);
    site->withheld = site->twins = NULL;
    if (!attempts)
        return "";
    spool_clear(&carry->changes, &attempts->changes.spool);
    if (attempts->host && !str_equal(attempts->host, site->name))
        withhold_empty_files(attempts);
    if (!plan_uses_scratch(carry->plan, site))
        return attempts->stored.length > 0 || job->kept_result
                   ? find_gap(carry, attempts, &job->binding)
                   : "";
    if (has_clash(attempts, number)) {
        forget_job(carry, number);
        return "";
    }
    if (attempts->unlisted.from_us && site->has_copy)
        list_changes_here(carry, attempts, job, false);
    if (attempts->unlisted_broken.from_us && site->has_copy)
        list_changes_here(carry, attempts, job, true);
    const char *gap = find_gap(carry, attempts, &job->binding);
    send_names(carry, attempts, site, number, *gap != '\0');
    find_twins(carry, attempts);
    site->withheld = &attempts->withheld;
    site->twins = &attempts->twins;
    return gap;
}

/* ---- after a success ---- */

static int note_returned(void *keys, const struct record *record)
{
    struct file_receiver receiver = {.fd = -1};
    if (record->type == RECORD_FILE_BEGIN && file_note_read(record->body, &receiver.note) &&
        receiver.note.role != FILE_UNCHANGED)
        set_add(keys, path_key(receiver.note.name.text));
    file_receiver_fini(&receiver);
    return 0;
}

void carry_over_list_unchanged(const struct carry_over *carry, const struct job *job,
                               struct strbuf *names)
{
    const struct attempts *attempts = map_get(&carry->jobs, job->binding.number);
    struct map passed = {0};
    if (!attempts || attempts->in_place.count == 0)
        return;
    file_records_read(carry->spools, &job->streams[STREAM_FILES].spool, note_returned, &passed);
    WORDS_EACH(name, &attempts->names)
        if (map_get_flags(&attempts->in_place, path_key(name)) && !is_withheld(attempts, name) &&
            file_mode(path_of(carry->plan, job->binding.number, name, (char[PATH_BYTES]){0})) &&
            is_own(carry, attempts, &job->binding, name) && set_add(&passed, path_key(name)))
            words_add(names, name);
    map_fini(&passed);
}
