/* SPDX-License-Identifier: BSD-3-Clause */
/* Each start from a checkpoint takes three steps: the inputs are compared, a search names the
 * closed files that were written after the commit, and the hosts roll the open ones back. */
#include "console/checkpoint/job_files.h"

#include "base/each.h"
#include "base/folder_service.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "console/checkpoint/rollbacks.h"
#include "console/checkpoint/search.h"
#include "console/common/out.h"
#include "publish/host_table.h"
#include "run/options/per_host.h"
#include "run/util/file.h"
#include "system/clock.h"
#include "system/descriptors.h"
#include "system/filesystem.h"
#include "system/folder_mark.h"
#include "system/open_file.h"
#include "system/own_files.h"

#include <ctype.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    NAMED_MAX = 5,
    GUARDED_MAX = 16, /* of the closed files, since a job may have made thousands of snapshots */
    GUARDED_BYTES_MAX = 64 << 20,
    LOG_AGE_S = 10,                /* at most, since pvm has just printed a line */
    FILE_CLOCK_NS = 10 * NS_PER_MS /* by which the time of a file may lag */
};

struct closed_file {
    char path[PATH_BYTES];
    uint64_t length, mtime_ns;
};

/* The search before a start. Times are since 1970. */
struct review {
    struct job_files *files;
    bool takes_inputs;            /* none are known yet */
    uint64_t commit_ns, ended_ns; /* the work between them is repeated */
    struct map written;           /* the files of that time, by the hash of their names */
    struct strbuf written_names;
    struct closed_file newest[GUARDED_MAX]; /* of the job's files without a record */
};

static bool is_continued; /* by job_files_continue_job() */

static uint64_t wall_ns(void)
{
    return (uint64_t)clock_read_ns(CLOCK_REALTIME);
}

/* Returns false after printing which inputs have changed. */
static bool refuse_changes(const struct job_files *files)
{
    struct strbuf changes = {0}, path = {0};
    inputs_list_changes(&files->inputs, &changes);
    for (const char *at = files->store->path; *at; at++) {
        const bool is_special = *at == ' ' || (ispunct((unsigned char)*at) && !strchr("/._-", *at));
        text_addf(&path, "%s%c", is_special ? "\\" : "", *at);
    }
    const bool is_same = changes.length == 0;
    if (!is_same)
        out_explain("the checkpoint is from before a change of %s; add --checkpoint-force to go on "
                    "with its state, or type `rm -f %s` to start anew",
                    changes.text, strbuf_text(&path));
    strbuf_fini(&changes);
    strbuf_fini(&path);
    return is_same;
}

static void warn_of_other_changes(const struct job_files *files)
{
    struct strbuf names = {0};
    inputs_list_doubts(&files->inputs, &names);
    if (names.length > 0)
        out_explain("warning: PVM could not watch whether the job reads %s, which changed or "
                    "appeared after its start",
                    names.text);
    strbuf_fini(&names);
}

/* ---- the bytes behind a commit ---- */

static uint64_t latest_key(const struct checkpoint_store *store)
{
    return hash_bytes(HASH_BEGIN, strbuf_text(&store->latest_files), store->latest_files.length);
}

/* Reads the outputs of the latest checkpoint, and returns the rest of its end. If the last start
 * has stored no checkpoint, each tail starts where that start has found the file's end. */
static struct rd read_latest_outputs(struct job_files *files)
{
    struct outputs former = files->resumed;
    struct rd end = text_reader(&files->store->latest_files);
    const uint64_t key = latest_key(files->store);
    files->resumed = (struct outputs){0};
    outputs_read(&files->resumed, files->folder, &end);
    for (size_t i = 0; key == files->resumed_key && i < files->resumed.files.count; i++) {
        const struct output_file *same = map_get(&former.files, i);
        struct output_file *file = map_get(&files->resumed.files, i);
        file->tail.start = same->tail.start;
    }
    files->resumed_key = key;
    outputs_fini(&former);
    return end;
}

/* The hosts may be gone by now, so a file on another host's own disk is judged by its time. */
static void measure_tail(const struct job_files *files, struct output_file *file)
{
    const struct written_file *record = &file->record;
    struct written_tail *tail = &file->tail;
    char mark[FOLDER_MARK_BYTES];
    struct stat status;
    uint64_t digest = HASH_BEGIN;
    folder_mark(record->path, mark);
    if (record->kind != WRITTEN_AT_END ||
        (!str_equal(file->host, files->host) && folder_marks_differ(mark, record->mark)))
        return;
    int fd = open(record->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &status) == 0 && tail->start <= (uint64_t)status.st_size &&
        own_files_hash(fd, tail->start, (uint64_t)status.st_size, &digest))
        *tail = (struct written_tail){tail->start, (uint64_t)status.st_size, digest};
    fd_close(&fd);
}

void job_files_write_tails(struct job_files *files, struct wr *out)
{
    read_latest_outputs(files);
    wr_u64(out, files->resumed_key);
    MAP_EACH(struct output_file, file, &files->resumed.files) {
        measure_tail(files, file);
        written_tail_put(out, &file->tail);
    }
}

/* Returns false if no pvm has seen the end of this checkpoint's job. The lock may tell of another
 * job, if the user has put an older checkpoint back. PVM 4.3.0 has left only the time. */
static bool read_tails(struct job_files *files)
{
    struct rd tails = text_reader(&files->store->tails), none = {0};
    if (files->store->has_seen_end && rd_left(&tails) == 0)
        return true;
    const bool is_seen = rd_u64(&tails) == files->resumed_key;
    MAP_EACH(struct output_file, file, &files->resumed.files)
        file->tail = written_tail_next(is_seen ? &tails : &none);
    return is_seen;
}

static void note_doubts(struct job_files *files)
{
    MAP_EACH(const struct output_file, file, &files->resumed.files) {
        char words[PATH_BYTES], place[PATH_BYTES] = "";
        const char *name = outputs_name_in(files->folder, file->record.path);
        if (files->per_host && per_host_matches(files->per_host, name))
            continue;
        if (!str_equal(file->host, files->host))
            path_format(place, " on %s", file->host);
        path_format(words, "bytes %" PRIu64 " to %" PRIu64 " of %s%s", file->record.length + 1,
                    file->tail.start, name, place);
        if (file->is_doubtful && !words_have(&files->doubts, words))
            words_add(&files->doubts, words);
    }
}

static void explain_doubts(const struct job_files *files)
{
    struct strbuf line = {0};
    size_t count = 0;
    WORDS_EACH(words, &files->doubts)
        if (count++ < NAMED_MAX)
            text_addf(&line, "%s%s", count > 1 ? ", " : "", words);
    if (count > NAMED_MAX)
        text_addf(&line, " and %zu more parts, which are named above", count - NAMED_MAX);
    if (count > 0)
        out_explain("the job counts as failed because of %s; remove them if they are lines of this "
                    "job, which may be torn or have come twice. If others append to such a file, "
                    "name it with --per-host when you resume",
                    line.text);
    strbuf_fini(&line);
}

/* ---- starts ---- */

/* True for a file that gets the output of pvm, perhaps through a pipe and `tee`. */
static bool is_log_of_pvm(const char *name, const struct stat *status)
{
    struct stat stream;
    bool has_pipe = false;
    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO && fstat(fd, &stream) == 0; fd++) {
        if (stream.st_dev == status->st_dev && stream.st_ino == status->st_ino)
            return true;
        has_pipe |= S_ISFIFO(stream.st_mode);
    }
    return has_pipe && status->st_mtime + LOG_AGE_S > time(NULL) && status->st_uid == geteuid() &&
           filesystem_kind(name) == FILESYSTEM_LOCAL && open_file_is_written(name);
}

/* False for a file that may be an input, which the user has edited while a member had it open. */
static bool is_output(const struct written_file *record)
{
    return !record->is_read_too || record->kind == WRITTEN_AT_END;
}

/* The record of |path| at the commit of the last start, or NULL. */
static const struct written_file *find_record(const struct job_files *files, const char *path)
{
    const struct output_file *file = outputs_namesake(&files->resumed, path);
    while (file && !str_equal(file->record.path, path))
        file = file->namesake;
    return file ? &file->record : NULL;
}

static bool is_of_editor(const char *name)
{
    return *program_last_name(name) == '.' || strchr("~#", name[strlen(name) - 1]);
}

/* An earlier start from this commit was ended before it could remove its NAME.commitN. */
static bool is_guard_copy(const struct job_files *files, const char *name)
{
    char ending[PATH_BYTES];
    const char *dot = strrchr(name, '.');
    return dot && str_equal(dot, path_format(ending, ".commit%u", files->resumed.commit));
}

static void note_closed_file(struct review *review, const char *name, const struct stat *status)
{
    struct closed_file *oldest = review->newest;
    struct closed_file file = {.length = (uint64_t)status->st_size,
                               .mtime_ns = (uint64_t)timespec_ns(status->st_mtim)};
    ARRAY_EACH(other, &review->newest[0], GUARDED_MAX)
        if (other->mtime_ns < oldest->mtime_ns)
            oldest = other;
    if (file.mtime_ns > oldest->mtime_ns && file.length > 0 && file.length <= GUARDED_BYTES_MAX &&
        realpath(name, file.path))
        *oldest = file;
    if (file.mtime_ns > review->commit_ns &&
        set_add(&review->written, hash_text(HASH_BEGIN, name)) &&
        review->written.count <= NAMED_MAX)
        text_addf(&review->written_names, "%s%s", review->written.count > 1 ? ", " : "", name);
}

/* Many programs write a heading with "w", and open the file again for each line. */
static void guard_closed_files(const struct review *review)
{
    char mark[FOLDER_MARK_BYTES];
    ARRAY_EACH(file, &review->newest[0], GUARDED_MAX) {
        if (file->length == 0)
            continue;
        folder_mark(file->path, mark);
        const struct written_file record = {.path = file->path,
                                            .mark = mark,
                                            .kind = WRITTEN_ANYWHERE,
                                            .is_read_too = true,
                                            .length = file->length,
                                            .mtime_ns = file->mtime_ns};
        outputs_add(&review->files->resumed, &record, host_table_name(pvm_mytid()))->is_closed =
            true;
    }
}

/* A checkpoint names its build, and a restart keeps the first. */
static bool is_build(const struct job_files *files, const char *name, const struct stat *status)
{
    struct stat program;
    return stat(files->program, &program) == 0 && program.st_ino == status->st_ino &&
           program.st_dev == status->st_dev && !is_text_file(name);
}

static void review_file(void *context, const char *name, const struct stat *status)
{
    struct review *review = context;
    struct inputs *inputs = &review->files->inputs;
    char path[PATH_BYTES];
    const bool has_records = review->files->resumed.files.count > 0;
    const struct written_file *record = has_records && realpath(name, path)
                                            ? find_record(review->files, path)
                                            : NULL;
    if ((record && is_output(record)) || is_log_of_pvm(name, status) ||
        is_build(review->files, name, status)) {
        inputs_add(inputs, name, status, true);
        inputs_note_output(inputs, name);
        return;
    }
    /* `mv` and `tar` bring a file with its old mtime. */
    const struct timespec came = review->files->store->is_copy ? status->st_mtim : status->st_ctim;
    const bool is_new = (uint64_t)timespec_ns(came) > review->ended_ns && !is_of_editor(name);
    const bool is_same = inputs_is_same(inputs, name, status);
    if (review->takes_inputs || is_new)
        inputs_add(inputs, name, status, is_new);
    if (!record && !is_new && !is_of_editor(name) && !is_same &&
        !is_guard_copy(review->files, name))
        note_closed_file(review, name, status);
}

static void explain_written(struct review *review)
{
    if (review->written.count > NAMED_MAX)
        text_addf(&review->written_names, " and %zu more", review->written.count - NAMED_MAX);
    if (review->written.count > 0)
        out_explain("written during the work that is repeated, and left as found: %s; lines that "
                    "the job appends there may come twice",
                    review->written_names.text);
}

/* Reads the outputs of the found checkpoint. Returns the rest of its end. */
static struct rd read_outputs(struct job_files *files)
{
    const struct checkpoint *found = &files->store->found;
    const struct rd end = read_latest_outputs(files);
    files->resumed.commit = (uint32_t)found->version;
    if (!files->resumed.commit_ns)
        files->resumed.commit_ns = found->version ? found->time_s * NS_PER_S : files->started_ns;
    return end;
}

/* Returns false after printing why the job must not go on. */
static bool review_files(struct job_files *files, bool takes_inputs, uint64_t ended_ns)
{
    struct review *review = files->review = allocate(1, sizeof(*review));
    *review = (struct review){.files = files,
                              .takes_inputs = takes_inputs,
                              .commit_ns = files->resumed.commit_ns,
                              .ended_ns = ended_ns};
    if (files->resumed.commit)
        inputs_compare(&files->inputs, ended_ns, is_continued);
    if (!search_files(files->folder, files->arguments, review_file, review) &&
        files->resumed.commit && !files->inputs.knows_uses)
        out_explain("warning: only the first %d files of this directory are compared with the "
                    "checkpoint; list the directories of results in .pvmignore",
                    SEARCH_ENTRIES_MAX);
    inputs_accept(&files->inputs, files->is_forced);
    return refuse_changes(files);
}

static void end_review(struct job_files *files)
{
    if (!files->review)
        return;
    map_fini(&files->review->written);
    strbuf_fini(&files->review->written_names);
    mem_free(files->review);
    files->review = NULL;
}

void job_files_begin(struct job_files *files)
{
    warn_of_other_changes(files);
    explain_written(files->review);
    if (files->resumed.commit)
        guard_closed_files(files->review);
    files->resumed.ended_ns = files->review->ended_ns;
    end_review(files);
    rollbacks_begin(&files->resumed, files->folder);
    note_doubts(files);
    files->started_ns = wall_ns();
    files->knew_uses = files->inputs.knows_uses || !files->resumed.commit;
}

void job_files_continue_job(void)
{
    is_continued = true;
}

bool job_files_open(struct job_files *files, const struct checkpoint_store *store,
                    const char *program, char **arguments, bool is_forced)
{
    *files = (struct job_files){.store = store,
                                .program = program,
                                .arguments = arguments,
                                .is_forced = is_forced,
                                .started_ns = UINT64_MAX};
    if (!getcwd(files->folder, sizeof(files->folder)))
        *files->folder = '\0';
    str_copy(files->host, sizeof(files->host), host_table_name(pvm_mytid()));
    inputs_init(&files->inputs);
    struct rd rest = read_outputs(files);
    const bool is_last_step = store->found.version == (uint64_t)store->ended_at;
    const bool is_restart = is_continued && *store->mark;
    files->resumed.is_uncut = !is_restart && (!read_tails(files) || is_last_step);
    if (is_last_step)
        files->resumed.commit_ns = UINT64_MAX; /* no work is repeated */
    const bool knows_inputs = rd_left(&rest) > 0;
    if (knows_inputs)
        inputs_read(&files->inputs, &rest);
    while (rd_ok(&rest) && rd_left(&rest) > 0)
        words_add(&files->doubts, written_next_string(&rest));
    return review_files(files, !knows_inputs, store->found.version ? store->ended_ns : UINT64_MAX);
}

/* The daemons keep the program of the |build|. A script that they keep would run from their cache,
 * and so miss the files beside it. */
bool job_files_restart(struct job_files *files, const struct strbuf *build)
{
    struct program program;
    if (program_read(&program, build->text, build->length) && *program.kind)
        inputs_note_kept(&files->inputs, program.files->name);
    job_files_finish(files);
    read_outputs(files);
    if (!review_files(files, false, UINT64_MAX))
        return false;
    job_files_begin(files);
    return true;
}

void job_files_list_outputs(const struct job_files *files, struct strbuf *names)
{
    struct outputs latest = {0};
    struct rd end = text_reader(&files->store->latest_files);
    outputs_read(&latest, files->folder, &end);
    MAP_EACH(const struct output_file, file, &latest.files)
        if (file->record.kind != WRITTEN_NEVER)
            words_add(names, outputs_name_in(files->folder, file->record.path));
    outputs_fini(&latest);
}

bool job_files_take_input(struct job_files *files, const void *bytes, size_t length)
{
    return !files || !inputs_take_stream(&files->inputs, bytes, length) || refuse_changes(files);
}

void job_files_begin_record(struct job_files *files)
{
    if (files)
        files->seen_count = files->seen_before = 0;
}

void job_files_keep_record(struct job_files *files)
{
    files->seen_before = files->seen_count;
}

void job_files_take_uses(struct job_files *files, const struct strbuf *answer)
{
    if (!files)
        return;
    WORDS_EACH(word, answer) {
        if (*word == FOLDER_INPUT)
            inputs_note_use(&files->inputs, word + 1);
        else if (*word == FOLDER_TOUCHED)
            inputs_note_touch(&files->inputs, word + 1);
        else if (*word == FOLDER_OUTPUT)
            inputs_note_output(&files->inputs, word + 1);
        else if (*word == FOLDER_OLD_OUTPUT || *word == FOLDER_REPLACED)
            inputs_note_old_output(&files->inputs, word + 1, *word == FOLDER_OLD_OUTPUT);
        else if (*word == FOLDER_SEEN)
            files->seen_count = (uint32_t)strtoul(word + 1, NULL, 10);
    }
}

/* ---- ends ---- */

void job_files_tick(struct job_files *files)
{
    if (files->stored.commit_ns)
        rollbacks_finish_reopened(&files->resumed, &files->stored, files->folder);
    outputs_fini(&files->stored);
}

void job_files_finish(struct job_files *files)
{
    job_files_tick(files);
    rollbacks_finish(&files->resumed, files->folder);
}

void job_files_close(struct job_files *files)
{
    explain_doubts(files);
    job_files_free(files);
}

void job_files_free(struct job_files *files)
{
    end_review(files);
    strbuf_fini(&files->doubts);
    inputs_fini(&files->inputs);
    outputs_fini(&files->resumed);
    outputs_fini(&files->stored);
    outputs_fini(&files->draft);
}

/* ---- drafts ---- */

void job_files_begin_draft(struct job_files *files)
{
    outputs_fini(&files->draft);
    files->list_count = 0;
}

/* Fortran opens its inputs for writing too, and a line that the user adds there must not be cut. */
void job_files_take_list(struct job_files *files, const char *host, uint64_t sent_ns,
                         struct rd list)
{
    /* The time of the message's way makes it too large, so the earliest commit is the best. */
    const uint64_t clock_difference_ns = wall_ns() - sent_ns;
    const uint64_t commit_ns = rd_u64(&list) + clock_difference_ns;
    if (files->list_count++ == 0 || commit_ns < files->draft.commit_ns)
        files->draft.commit_ns = commit_ns;
    for (struct written_file record; written_file_next(&list, &record);) {
        char path[PATH_BYTES];
        const char *rest = folder_address_rest(getenv(FOLDER_VARIABLE), record.path);
        if (rest)
            record.path = path_format(path, "%s%s", files->folder, rest);
        const char *name = outputs_name_in(files->folder, record.path);
        const struct written_file *former = find_record(files, record.path);
        if (record.is_read_too && !(former && is_output(former))) {
            if (inputs_has(&files->inputs, name, record.length, record.mtime_ns))
                continue;
            if (record.mtime_ns + clock_difference_ns + FILE_CLOCK_NS < files->started_ns)
                record.kind = former ? former->kind : WRITTEN_NEVER;
        }
        if (is_output(&record))
            inputs_note_output(&files->inputs, name);
        outputs_add(&files->draft, &record, host);
    }
}

void job_files_note_hold(struct job_files *files)
{
    files->draft.commit_ns = wall_ns();
}

void job_files_bring_home(struct job_files *files, const struct strbuf *returned,
                          const struct strbuf *waived)
{
    struct outputs away = files->draft;
    char mark[FOLDER_MARK_BYTES];
    files->draft = (struct outputs){.commit_ns = away.commit_ns};
    MAP_EACH(const struct output_file, file, &away.files) {
        struct written_file record = file->record;
        const bool is_inside = outputs_name_in(files->folder, record.path) != record.path &&
                               !words_have(waived, file->host);
        if (is_inside)
            folder_mark(record.path, mark);
        if (is_inside && *mark)
            record.mark = mark;
        outputs_add(&files->draft, &record, is_inside ? files->host : file->host);
    }
    outputs_fini(&away);
    WORDS_EACH(name, returned)
        inputs_note_output(&files->inputs, name);
}

void job_files_end_draft(struct job_files *files, uint32_t size, struct wr *out)
{
    /* A member without a list may have appended to any file after the others had looked. */
    MAP_EACH(struct output_file, file, &files->draft.files)
        if (files->list_count < size && file->record.kind == WRITTEN_AT_END)
            file->record.kind = WRITTEN_ANYWHERE;
    files->inputs.knows_uses = files->knew_uses && files->seen_count >= files->seen_before + size;
    outputs_write(&files->draft, files->folder, out);
    inputs_write(&files->inputs, out);
    WORDS_EACH(words, &files->doubts)
        written_put_string(out, words);
    outputs_fini(&files->stored);
    files->stored = files->draft;
    files->draft = (struct outputs){0};
}
