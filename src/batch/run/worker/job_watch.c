/* SPDX-License-Identifier: BSD-3-Clause */
/* Describes a job's surroundings to the witness, and turns its record into messages. */
#include "run/worker/job_watch.h"

#include "base/folder_service.h"
#include "run/options/per_host.h"
#include "run/protocol/used_files.h"
#include "run/software/remedy.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "run/verdict/facts.h"
#include "system/file.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TESTIFY_US = 500 * US_PER_MS };

static void take_brief(struct watcher *watcher, struct rd body)
{
    const uint32_t length = rd_count(&body, 1);
    if (length > 0)
        text_add(&watcher->per_host, rd_bytes(&body, length), length);
    text_add_rest(&watcher->brief, body);
}

static bool allows_unwatched(const struct watcher *watcher)
{
    struct brief brief;
    const bool allows = brief_read(&brief, text_reader(&watcher->brief)) && brief.allows_unwatched;
    brief_fini(&brief);
    return allows;
}

void watcher_take(struct watcher *watcher, const struct record *record)
{
    watcher->watching = record->number <= WATCH_LAUNCH ? (enum watching)record->number
                                                       : WATCH_NOTHING;
    if (watcher->watching >= WATCH_ALL && watcher->brief.length == 0)
        take_brief(watcher, record->body);
    if (!watch_is_supported() && (watcher->watching == WATCH_DIRECTORY ||
                                  (watcher->watching == WATCH_ALL && allows_unwatched(watcher))))
        watcher->watching = WATCH_NOTHING;
}

void watcher_forget(struct watcher *watcher)
{
    witness_close(watcher->witness);
    watcher->witness = nullptr;
}

/* ---- the start ---- */

static bool has_record(const struct job_watch *watch)
{
    return watch->watching == WATCH_DIRECTORY || watch->watching == WATCH_ALL;
}

static const char *directory_of(const struct watched_job *job)
{
    const struct strbuf *folder = &job->collection->folder;
    return folder->length > 0 ? folder->text : job->place->here;
}

/* The jobs of a slot mostly have one directory, and each name in it would cost a system call. */
static const char *find_real_path(struct job_watch *watch, const char *directory)
{
    char real[PATH_BYTES];
    if (str_equal(directory, strbuf_text(&watch->directory)))
        return strbuf_text(&watch->real);
    if (!realpath(directory, real))
        return directory;
    text_cut(&watch->directory, 0);
    text_addf(&watch->directory, "%s", directory);
    text_cut(&watch->real, 0);
    text_addf(&watch->real, "%s", real);
    return watch->real.text;
}

static const char *launch_file(struct workplace *place, const char *name, char path[PATH_BYTES])
{
    return path_format(path, "%s/%s", scratch_top(&place->scratch), name);
}

static void brief_console(const struct watched_job *job)
{
    struct watcher *watcher = job->watcher;
    struct workplace *place = job->place;
    char brief[PATH_BYTES], evidence[PATH_BYTES];
    unlink(launch_file(place, "evidence", evidence));
    launch_file(place, "brief", brief);
    if (watcher->variables.length > 0)
        return;
    if (file_replace(brief, watcher->brief.text, watcher->brief.length, 0) < 0)
        fail_to_write(&place->problem, brief);
    text_addf(&watcher->variables, FOLDER_BRIEF "=%s%c" FOLDER_EVIDENCE "=%s%c", brief, 0, evidence,
              0);
    WORDS_EACH(variable, &watcher->variables)
        workplace_set_variable(place, variable);
}

void job_watch_begin(const struct watched_job *job)
{
    struct job_watch *watch = job->watch;
    struct workplace *place = job->place;
    watch->watching = job->watcher->watching;
    watch->has_testified = false;
    if (watch->watching == WATCH_LAUNCH)
        brief_console(job);
    if (!has_record(watch))
        return;
    if (!watch_is_supported()) {
        watch->watching = WATCH_NOTHING;
        text_fail(&place->problem, "it does not share your files, and only on 64-bit Linux can PVM "
                                   "check that jobs get yours; to run them unchecked there, set "
                                   "PVM_UNWATCHED=1");
        return;
    }
    const struct watch_plan plan = {.directory = find_real_path(watch, directory_of(job)),
                                    .seen = place->mounts_folder ? same_path_pwd(&place->folders)
                                                                 : nullptr};
    const int failure = watch->watch.record ? watch_empty(&watch->watch, plan.directory, plan.seen)
                                            : watch_open(&watch->watch, &plan);
    watch->due_us = now_us() + TESTIFY_US;
    if (!failure)
        return;
    watch->watching = WATCH_NOTHING;
    text_fail(&place->problem,
              "cannot record which files the jobs use: %s; make room in its temporary directory, "
              "or pass --per-host '*' to run them unchecked",
              strerror(failure));
}

void job_watch_fini(struct job_watch *watch)
{
    watch_close(&watch->watch);
    strbuf_fini(&watch->directory);
    strbuf_fini(&watch->real);
}

void job_watch_attach(struct job_watch *watch, struct spawn_plan *plan)
{
    if (has_record(watch))
        watch_attach(&watch->watch, plan);
}

/* ---- evidence ---- */

static enum scene_kind kind_of(const struct workplace *place)
{
    const struct setup *setup = &place->setup;
    if (place->copy.scratch)
        return inventory_is_bare(&place->copy.inventory) ? SCENE_BARE : SCENE_COPY;
    if (setup->uses_scratch)
        return setup->has_workdir ? SCENE_WAIVED : SCENE_BARE;
    return setup->sees_folder && setup->workdir.length == 0 ? SCENE_SHARED : SCENE_WAIVED;
}

/* Appends the absolute paths that --return names for the job to the word list. */
static void list_returned(const struct watched_job *job, struct strbuf *paths)
{
    const struct template *template = &job->place->setup.template;
    const struct binding *binding = job->collection->job;
    char path[PATH_BYTES];
    struct strbuf names = {};
    WORDS_EACH(word, &job->place->setup.returns) {
        template_expand_for(template, word, binding, nullptr, &names);
        text_add(&names, "", 1);
        if (!template_names_many(template, word, binding))
            continue;
        WORDS_EACH(value, &binding->values) {
            template_expand_for(template, word, binding, value, &names);
            text_add(&names, "", 1);
        }
    }
    WORDS_EACH(name, &names) {
        const char *rest = path_after_dot(name);
        if (*name == '/' && rest)
            path_format(path, "%.*s%s", (int)(rest - name - strlen("./")), name, rest);
        else
            path_reached(job->watch->watch.record->seen, name, path);
        words_add(paths, path);
    }
    strbuf_fini(&names);
}

static void gather_evidence(const struct watched_job *job, const struct open_record *record,
                            bool has_ended, struct strbuf *evidence)
{
    const struct workplace *place = job->place;
    const struct setup *setup = &place->setup;
    char own_project[PATH_BYTES];
    struct strbuf returned = {}, shared = {}, shown = {}, command = {};
    const bool has_own = place->has_folder && setup->uses_scratch && !setup->sees_folder &&
                         folder_find(&place->folders, own_project);
    list_returned(job, &returned);
    template_command(&setup->template, job->collection->job, &command);
    outside_places_list_mounts(&place->outside, job->collection->job->number, &shown);
    if (setup->shares_home && getenv("HOME"))
        words_add(&shared, getenv("HOME"));
    if (setup->sees_folder && folder_find(&place->folders, own_project))
        words_add(&shared, own_project);
    const struct scene scene = {.kind = kind_of(place),
                                .directory = record->seen,
                                .own_project = has_own ? own_project : nullptr,
                                .shared = &shared,
                                .software = &place->software.roots,
                                .returned = &returned,
                                .shown = &shown,
                                .programs = &place->programs,
                                .shadow = place->outside.shadow,
                                .withheld = &place->outside.withheld,
                                .returns_neighbours = setup->uses_scratch &&
                                                      setup->returns_new_files &&
                                                      !place->mounts_folder,
                                .environment = (const char *const *)place->environment,
                                .command = strbuf_text(&command)};
    witness_testify(job->watcher->witness, &scene, record, has_ended, evidence);
    if (job->has_failed && remedy_may_help(&place->software))
        witness_explain(job->watcher->witness, &scene, record, evidence);
    strbuf_fini(&returned);
    strbuf_fini(&shared);
    strbuf_fini(&shown);
    strbuf_fini(&command);
}

/* Frees |evidence|. */
static void put_evidence(const struct watched_job *job, struct strbuf *evidence, bool has_ended)
{
    struct strbuf *batch = job->place->batch;
    const uint8_t is_running = has_ended ? 0 : 1;
    remedy_add(&job->place->software, job->has_failed, evidence);
    if (evidence->length > 0) {
        record_put_header(batch, RECORD_EVIDENCE, job->collection->job->number,
                          sizeof(is_running) + evidence->length);
        text_add(batch, &is_running, sizeof(is_running));
        text_append(batch, evidence);
    }
    strbuf_fini(evidence);
}

static void send_evidence(const struct watched_job *job, const struct open_record *record,
                          bool has_ended)
{
    struct watcher *watcher = job->watcher;
    struct strbuf evidence = {};
    if (scratch_is_damaged(&job->place->scratch)) /* the job runs again in a whole copy */
        return;
    if (!watcher->witness)
        watcher->witness = witness_open(text_reader(&watcher->brief));
    need_memory(watcher->witness != nullptr); /* the controller has made the brief, or read it */
    gather_evidence(job, record, has_ended, &evidence);
    put_evidence(job, &evidence, has_ended);
}

uint64_t job_watch_due_us(const struct job_watch *watch)
{
    return watch->watching == WATCH_ALL ? watch->due_us : NEVER;
}

void job_watch_testify(const struct watched_job *job)
{
    struct job_watch *watch = job->watch;
    if (watch->watching != WATCH_ALL)
        return;
    const struct open_record *record = watch_read(&watch->watch);
    const uint32_t change_count = record->change_count;
    if (!watch->has_testified || change_count != watch->change_count)
        send_evidence(job, record, false);
    watch->has_testified = true;
    watch->change_count = change_count;
    watch->due_us = now_us() + TESTIFY_US;
}

/* ---- the end ---- */

static void send_console_evidence(const struct watched_job *job)
{
    char path[PATH_BYTES];
    struct strbuf evidence = {};
    file_read(launch_file(job->place, "evidence", path), SIZE_MAX, &evidence);
    need_memory(!evidence.failed);
    put_evidence(job, &evidence, true);
}

/* A script may take such a file for the mark of a finished step. */
static bool is_marker(const struct open_record *record, const struct open_entry *entry)
{
    char path[PATH_BYTES];
    struct stat status;
    if (!(entry->flags & OPEN_HAS_MISSED) || !(entry->flags & OPEN_ANY_CHANGE))
        return false;
    path_format(path, "%s/%s", record->directory, open_entry_name(record, entry));
    return lstat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_size == 0;
}

static void send_used(const struct watched_job *job, const struct open_record *record,
                      uint64_t started_us)
{
    struct used_files files = {.has_gap = record->gap != OPEN_GAP_NONE};
    struct wr list = {};
    for (const struct open_entry *entry = nullptr; (entry = open_record_next(record, entry));) {
        const uint32_t flags = entry->flags;
        struct used_file file = {.name = open_entry_name(record, entry),
                                 .is_changed = (flags & OPEN_ANY_CHANGE) != 0,
                                 .size_bytes = entry->first.size_bytes,
                                 .mtime_ns = entry->first.mtime_ns};
        const bool is_file = !(flags & (OPEN_WAS_DIRECTORY | OPEN_HAS_MADE_DIRECTORY)) &&
                             (flags & (OPEN_ANY_CHANGE | OPEN_HAS_READ | OPEN_HAS_LOOKED));
        if (*file.name == '/' || !(is_file || (flags & OPEN_HAS_LISTED)))
            continue;
        file.is_marker = is_marker(record, entry);
        used_files_add(&list, &file);
    }
    files.rest = written_reader(&list);
    files.age_us = now_us() - started_us;
    used_files_put(job->place->batch, job->collection->job->number, &files);
    wr_fini(&list);
}

const struct open_record *job_watch_end(const struct watched_job *job, uint64_t started_us)
{
    struct job_watch *watch = job->watch;
    if (watch->watching == WATCH_LAUNCH)
        send_console_evidence(job);
    else if (watch->watching != WATCH_ALL && job->has_failed)
        put_evidence(job, &(struct strbuf){}, true);
    if (!has_record(watch))
        return nullptr;
    const struct open_record *record = watch_read(&watch->watch);
    if (watch->watching == WATCH_ALL)
        send_evidence(job, record, true);
    send_used(job, record, started_us);
    watch->due_us = NEVER;
    return record;
}

/* A job that has looked at the file may have found it up to date, as make does. */
void job_watch_check_returns(const struct watched_job *job, struct strbuf *error)
{
    const struct workplace *place = job->place;
    const char *name = strbuf_text(&job->collection->untouched), *home = getenv("HOME");
    if (str_has_prefix(name, "./"))
        name += strlen("./");
    const bool is_users = *name == '/'
                              ? place->setup.shares_home && home && path_lies_in(name, home)
                              : kind_of(place) == SCENE_SHARED;
    if (!*name || job->watch->watching != WATCH_ALL || is_users ||
        open_record_lookup(job->watch->watch.record, name) ||
        per_host_matches(&job->watcher->per_host, name))
        return;
    text_fail(error,
              "it has not written %.200s, so --return finds only the host's old file; pass "
              "--per-host '%.200s' if you want that one",
              name, name);
}
