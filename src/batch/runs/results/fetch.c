/* SPDX-License-Identifier: BSD-3-Clause */
/* Renderers of a journal, and their cursors. */
#include "runs/results/fetch.h"

#include "run/protocol/leader_lock.h"
#include "run/protocol/machine.h"
#include "run/storing/write_log.h"
#include "run/util/tree.h"
#include "runs/journal/registry.h"
#include "runs/journal/remarks.h"
#include "runs/results/manifest.h"
#include "runs/results/verify.h"
#include "settings/settings.h"
#include "system/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pvm3.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { LOCK_PAUSE_MS = 50, QUIET_US = 3 * US_PER_S, CURSOR_BYTES = 4 * 8 };

/* Its file has the four numbers and the name of the folder, which earlier releases left out. */
struct cursor {
    int fd;
    const char *folder;
    char manifest[PATH_BYTES], conflicts[PATH_BYTES], write_log[PATH_BYTES];
    uint64_t count;        /* of the results that are stored */
    uint64_t needs;        /* render_needs() */
    uint64_t term_id, end; /* of the journal that was read */
    bool has_moved;        /* since it was written */
};

/* ---- the cursor ---- */

static const char *path_for(const struct locator *locator, const char *name, const char *folder,
                            char path[PATH_BYTES])
{
    char key[ID_BYTES];
    str_format(key, sizeof(key), "%016" PRIx64, path_key(folder));
    return registry_path(locator, name, key, path);
}

static const char *cursor_path(const struct locator *locator, const char *folder,
                               char path[PATH_BYTES])
{
    return path_for(locator, "fetched.", folder, path);
}

static const char *manifest_path(const struct locator *locator, const char *folder,
                                 char path[PATH_BYTES])
{
    return path_for(locator, "files.", folder, path);
}

static int cursor_open(const struct locator *locator, const char *folder)
{
    char path[PATH_BYTES];
    return open(cursor_path(locator, folder, path), O_RDWR | O_CREAT | O_CLOEXEC,
                S_IRUSR | S_IWUSR);
}

int fetch_prepare(const struct locator *locator, const char *folder)
{
    char path[PATH_BYTES];
    const int fd = cursor_open(locator, folder);
    return fd < 0 || close(fd) < 0 ? -1
                                   : mkdir(registry_path(locator, "origin", "", path), S_IRWXU);
}

bool fetch_is_at_origin(const struct locator *locator)
{
    char path[PATH_BYTES];
    return access(registry_path(locator, "origin", "", path), F_OK) == 0;
}

bool fetch_knows(const struct locator *locator, const char *folder)
{
    char path[PATH_BYTES];
    return access(cursor_path(locator, folder, path), F_OK) == 0;
}

static bool is_own_folder(const struct locator *locator, const struct spec *spec,
                          const char *folder)
{
    return fetch_is_at_origin(locator) && str_equal(folder, spec->plan.folders.text);
}

static void cursor_read(struct cursor *cursor)
{
    uint8_t bytes[CURSOR_BYTES];
    struct rd in = rd_init(
        bytes, pread(cursor->fd, bytes, CURSOR_BYTES, 0) == CURSOR_BYTES ? CURSOR_BYTES : 0);
    cursor->count = rd_u64(&in);
    cursor->needs = rd_u64(&in);
    cursor->term_id = rd_u64(&in);
    cursor->end = rd_u64(&in);
}

static int cursor_write(struct cursor *cursor)
{
    struct wr out = {0};
    wr_u64(&out, cursor->count);
    wr_u64(&out, cursor->needs);
    wr_u64(&out, cursor->term_id);
    wr_u64(&out, cursor->end);
    wr_bytes(&out, cursor->folder, strlen(cursor->folder));
    need_memory(!out.bad);
    const bool is_written = pwrite(cursor->fd, out.bytes, out.length, 0) == (ssize_t)out.length &&
                            disk_sync(cursor->fd) == 0;
    cursor->has_moved = false;
    wr_fini(&out);
    return is_written ? 0 : -1;
}

static bool cursor_lock(const struct cursor *cursor)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    return fcntl(cursor->fd, F_SETLK, &lock) == 0 || (errno != EAGAIN && errno != EACCES);
}

static void cursor_unlock(const struct cursor *cursor)
{
    fcntl(cursor->fd, F_SETLK, &(struct flock){.l_type = F_UNLCK, .l_whence = SEEK_SET});
}

/* ---- warnings ---- */

struct message_files {
    char warnings[PATH_BYTES], remarks[PATH_BYTES];
};

static void find_message_files(const struct locator *locator, const char *folder,
                               struct message_files *files)
{
    path_for(locator, "warnings.", folder, files->warnings);
    path_for(locator, "remarks.", folder, files->remarks);
}

static void keep_warning(void *context, const char *text, bool is_remark)
{
    const struct message_files *files = context;
    const char *path = is_remark ? files->remarks : files->warnings;
    if (manifest_append_words(path, text, strlen(text) + 1) < 0)
        fprintf(stderr, "pvm run: %s\n", text);
}

void fetch_warnings(const struct locator *locator, const char *folder, struct strbuf *warnings)
{
    struct message_files files;
    struct strbuf kept = {0};
    find_message_files(locator, folder, &files);
    manifest_read_words(files.remarks, &kept);
    WORDS_EACH(remark, &kept)
        remarks_add(remark);
    strbuf_fini(&kept);
    manifest_read_words(files.warnings, &kept);
    WORDS_EACH(warning, &kept)
        if (!words_have(warnings, warning))
            words_add(warnings, warning);
    strbuf_fini(&kept);
}

int fetch_conflicts(const struct locator *locator, const struct catalog *known, const char *folder,
                    struct strbuf *error)
{
    char path[PATH_BYTES];
    return conflicts_check(path_for(locator, "conflicts.", folder, path), known, error);
}

void fetch_list_returned(const struct locator *locator, const char *folder, struct map *names)
{
    char path[PATH_BYTES];
    manifest_list(manifest_path(locator, folder, path), names);
}

/* ---- renderers ---- */

/* Brings the files to the disk, and then the cursor. A cursor that cannot be written only makes the
 * next fetch longer. */
static void commit_files(struct renderer *renderer, struct cursor *cursor)
{
    if ((cursor &&
         conflicts_commit(&renderer->conflicts, cursor->conflicts, renderer->error) < 0) ||
        renderer->error->length > 0 || committer_flush(&renderer->output.committer) < 0 || !cursor)
        return;
    if (renderer->manifest.length > 0) /* a failure only leaves these files unchecked */
        manifest_append_words(cursor->manifest, renderer->manifest.text, renderer->manifest.length);
    text_cut(&renderer->manifest, 0);
    if (cursor->has_moved)
        cursor_write(cursor);
}

static void cursor_move(struct cursor *cursor, const struct replay *replay,
                        const struct renderer *renderer, bool is_piece_end)
{
    if (replay->catalog.result_count < cursor->count)
        return;
    cursor->has_moved |= replay->catalog.result_count > cursor->count;
    cursor->count = replay->catalog.result_count;
    if (is_piece_end) {
        cursor->has_moved |= cursor->count > 0 && !cursor->end;
        cursor->needs = render_needs(renderer, replay->end);
        cursor->term_id = catalog_last_term(&replay->catalog).id;
        cursor->end = replay->end;
    }
}

static void commit_if_due(struct renderer *renderer, struct cursor *cursor)
{
    if (renderer->kind == RENDER_FILES && renderer->output.committer.due_us <= now_us())
        commit_files(renderer, cursor);
}

/* Renders the records so far. |cursor| may be NULL. */
static int render_records(struct replay *replay, struct renderer *renderer, struct cursor *cursor)
{
    const struct catalog *catalog = &replay->catalog;
    struct journal_record record;
    enum replay_step step;
    renderer->dropped_count = replay->client->dropped_count;
    while (renderer->error->length == 0 &&
           (step = replay_next(replay, &record, renderer->error)) < REPLAY_CAUGHT_UP) {
        const bool is_record = step == REPLAY_RECORD;
        if (!is_record)
            judging_submit(&renderer->judging, replay->client, renderer->error);
        else if (record.type == JOURNAL_EVIDENCE &&
                 judging_advance(&renderer->judging, &replay->catalog, renderer->error) < 0)
            break;
        if (is_record && record.type == JOURNAL_SPEC)
            render_open(renderer);
        else if (is_record)
            render_take(renderer, &record, replay->start);
        if (cursor)
            cursor_move(cursor, replay, renderer, !is_record);
        if (is_record)
            continue;
        conflicts_submit(&renderer->conflicts, replay->client);
        commit_if_due(renderer, cursor);
    }
    commit_if_due(renderer, cursor);
    if (catalog_is_over(catalog)) {
        render_flush(renderer);
        commit_files(renderer, cursor);
    }
    return text_status(renderer->error);
}

int fetch_output(struct run_client *client, const struct catalog *known, enum render_kind kind,
                 struct strbuf *error)
{
    struct replay replay = {.client = client};
    struct renderer renderer = {.kind = kind,
                                .catalog = &replay.catalog,
                                .known = known,
                                .error = error,
                                .judging.known = known};
    render_records(&replay, &renderer, NULL);
    render_flush(&renderer);
    render_close(&renderer);
    replay_fini(&replay, error->length > 0);
    return text_status(error);
}

int fetch_follow(struct replay *replay, const struct catalog *known, uint64_t only_job,
                 struct strbuf *error)
{
    struct renderer renderer = {.kind = RENDER_LIVE,
                                .catalog = &replay->catalog,
                                .error = error,
                                .only_job = only_job,
                                .judging.known = known};
    while (render_records(replay, &renderer, NULL) == 0 && replay_goes_on(replay)) {
        const struct catalog_job *job = catalog_job(&replay->catalog, only_job);
        if (only_job && (!job || job->state != CATALOG_OPEN))
            break;
        replay_explain(replay, error);
        replay_pause(replay);
    }
    render_flush(&renderer);
    if (renderer.has_printed_discarded)
        text_fail(error,
                  "some of these lines are wrong, because their jobs have read other files than "
                  "yours; `pvm runs %s fetch` prints only the output that counts",
                  replay->client->name);
    render_close(&renderer);
    return text_status(renderer.error);
}

int fetch_confirm(struct run_client *client, uint64_t count, struct strbuf *error)
{
    struct locator *locator = &client->found.locator;
    if (is_plain_file(STDOUT_FILENO) && disk_sync(STDOUT_FILENO) < 0)
        return fail_to_write(error, "standard output");
    locator->results = MAX_OF(locator->results, count);
    locator->fetched = MAX_OF(locator->fetched, count);
    registry_save(locator);
    if (run_client_is_live(client) && count > 0) {
        struct strbuf ignored = {0}; /* the fetcher may have ended the run already */
        const bool is_local = client->is_local;
        client->is_local = true;
        run_client_order(client, JOURNAL_FETCHED, count, "", &ignored);
        client->is_local = is_local;
        strbuf_fini(&ignored);
    }
    return 0;
}

/* The runs of --after wait for the files, but not until the user has fetched the printed output.
 * So does an attempt in the folder itself, after one in a copy. */
static void report_stored(const struct locator *locator, uint64_t count)
{
    char lock[ENTRY_BYTES];
    struct strbuf request = {0};
    const int controller = leader_lock_holder(live_run_lock(locator, lock));
    request_put(&request, REQUEST_STORED, count, "", 0);
    if (controller > 0)
        batch_send(controller, request.text, request.length);
    strbuf_fini(&request);
}

/* The fetcher's loop, which stores results until the run is over. It then confirms that the user
 * has all. Returns true instead if the jobs have printed output, which only a verb can show. */
static bool deliver_continually(struct replay *replay, struct renderer *renderer,
                                struct cursor *cursor)
{
    const struct catalog *catalog = &replay->catalog;
    uint64_t reported_end = 0; /* a new controller lengthens the journal, and so is told again */
    while (run_client_is_live(replay->client)) {
        if (catalog_is_over(catalog)) {
            const bool is_confirmed = catalog->fetched_count == catalog->result_count;
            if (!is_confirmed && !renderer->spec.options.results && catalog->printed_bytes > 0)
                return true;
            /* The locator will be saved, and the run may have moved since the fetcher began. */
            if (run_client_refresh(replay->client, renderer->error) == 0 && !is_confirmed)
                fetch_confirm(replay->client, catalog->result_count, renderer->error);
            return false;
        }
        if (renderer->spec.options.tries > 1 && reported_end != replay->end) {
            report_stored(&replay->client->found.locator, catalog->result_count);
            reported_end = replay->end;
        }
        replay_pause(replay);
        if (render_records(replay, renderer, cursor) < 0)
            return false;
    }
    return false;
}

/* Waits until the user has fetched the printed output of a run whose files are all stored. Returns
 * true if the run goes on before that, as after `retry` or `add`. */
static bool await_reader(struct replay *replay, struct strbuf *error)
{
    const struct catalog *catalog = &replay->catalog;
    const uint64_t stored_count = catalog->result_count;
    uint64_t reported_end = 0;
    while (run_client_is_live(replay->client)) {
        const bool goes_on = !catalog_is_over(catalog) || catalog->result_count > stored_count;
        if (goes_on || catalog->fetched_count == stored_count)
            return run_client_refresh(replay->client, error) == 0 && goes_on;
        if (reported_end != replay->end) {
            report_stored(&replay->client->found.locator, stored_count);
            reported_end = replay->end;
        }
        replay_pause(replay);
        if (replay_catch_up(replay, error) < 0)
            return false;
    }
    return false;
}

static int store_files(struct run_client *client, const struct spec *spec,
                       const struct catalog *known, struct cursor *cursor, enum fetch_mode mode,
                       struct strbuf *error)
{
    const struct locator *locator = &client->found.locator;
    char path[PATH_BYTES];
    struct message_files messages;
    find_message_files(locator, cursor->folder, &messages);
    cursor_read(cursor);
    if (mode == FETCH_ALL || !cursor->end ||
        !replay_has(client, cursor->term_id, cursor->end, error)) {
        /* All files are written again. Reset the cursor first, or after a crash it would vouch for
         * files that are half written. */
        const bool has_counted = cursor->count > 0;
        cursor->count = cursor->needs = cursor->term_id = cursor->end = 0;
        if (has_counted && error->length == 0 && cursor_write(cursor) < 0)
            return fail_to_write(error, cursor_path(locator, cursor->folder, path));
        if (error->length == 0)
            unlink(cursor->manifest);
        if (error->length == 0 && mode == FETCH_ALL)
            unlink(cursor->conflicts);
    }
    struct replay replay = {.client = client, .brief_until = cursor->needs};
    struct renderer renderer = {.kind = RENDER_FILES,
                                .catalog = &replay.catalog,
                                .error = error,
                                .known = known,
                                .judging.known = known,
                                .stored_count = cursor->count,
                                .is_own_computer = fetch_is_at_origin(locator),
                                .is_own_folder = is_own_folder(locator, spec, cursor->folder),
                                .say = keep_warning,
                                .context = &messages};
    bool has_unread_output = false;
    struct strbuf doubts = {0};
    write_log_open((struct write_log_setup){.path = cursor->write_log,
                                            .continues = true,
                                            .has_all_changes = true},
                   &doubts);
    conflicts_add(&renderer.conflicts, 0, 0, &doubts);
    if (render_records(&replay, &renderer, cursor) == 0 && mode == FETCH_CONTINUALLY) {
        output_cut_rest(&renderer.output);
        has_unread_output = deliver_continually(&replay, &renderer, cursor);
    }
    render_flush(&renderer);
    cursor->has_moved = true;
    commit_files(&renderer, cursor);
    if (error->length == 0)
        output_cut_rest(&renderer.output);
    render_close(&renderer);
    write_log_close(false);
    cursor_unlock(cursor); /* the wait may last for days, and `fetch --all` needs the lock */
    const bool goes_on = has_unread_output && error->length == 0 && await_reader(&replay, error);
    replay_fini(&replay, error->length > 0);
    return goes_on ? FETCH_AGAIN : text_status(error);
}

static void tell_holder(const struct run_client *client, const struct cursor *cursor)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    if (fcntl(cursor->fd, F_GETLK, &lock) < 0 || lock.l_type == F_UNLCK)
        return;
    fprintf(stderr, "pvm run: waiting for process %ld, which brings the results to %s%s\n",
            (long)lock.l_pid, cursor->folder,
            run_client_is_cut_off(client)
                ? "; it is stopped while this computer reaches no majority, and `pvm halt` ends it"
                : "; if it hangs, kill it");
}

/* Locks the cursor, and returns true if the caller is to store results. While another process has
 * the lock, FETCH_NEW waits until the known results are there. FETCH_ALL waits only if the run is
 * over, since the fetcher then is about to let go. */
static bool take_cursor(const struct run_client *client, struct cursor *cursor,
                        const struct catalog *known, enum fetch_mode mode)
{
    const uint64_t quiet_us = QUIET_US * (uint64_t)settings_number_or(SETTING_PVM_PATIENCE, 1);
    uint64_t tell_us = now_us() + quiet_us;
    uint64_t give_up_us = tell_us;
    while (!cursor_lock(cursor)) {
        cursor_read(cursor);
        const bool is_behind = cursor->count < known->result_count;
        if (is_behind)
            give_up_us = now_us() + quiet_us;
        if ((mode == FETCH_NEW && !is_behind) ||
            (mode == FETCH_ALL && (!catalog_is_over(known) || now_us() >= give_up_us)))
            return false;
        if (mode != FETCH_CONTINUALLY && now_us() >= tell_us) {
            tell_holder(client, cursor);
            tell_us = NEVER;
        }
        poll(NULL, 0, LOCK_PAUSE_MS);
    }
    return true;
}

int fetch_files(struct run_client *client, const struct spec *spec, const struct catalog *known,
                const char *folder, enum fetch_mode mode, struct strbuf *error)
{
    char path[PATH_BYTES];
    struct cursor cursor = {.fd = cursor_open(&client->found.locator, folder), .folder = folder};
    if (cursor.fd < 0)
        return fail_to_write(error, cursor_path(&client->found.locator, folder, path));
    manifest_path(&client->found.locator, folder, cursor.manifest);
    path_for(&client->found.locator, "conflicts.", folder, cursor.conflicts);
    path_for(&client->found.locator, "writes.", folder, cursor.write_log);
    int status = 0;
    cursor_read(&cursor);
    /* Log and table are written whole, and would replace those of a later run. With -k the rows of
     * a table may lag behind the cursor. */
    const uint64_t confirmed = MAX_OF(known->fetched_count, client->found.locator.fetched);
    const bool has_all = mode == FETCH_NEW && cursor.count >= MAX_OF(known->result_count, 1) &&
                         (confirmed >= known->result_count ||
                          !results_table_is_named(&spec->options));
    if (!has_all && take_cursor(client, &cursor, known, mode))
        status = store_files(client, spec, known, &cursor, mode, error);
    else if (mode == FETCH_ALL)
        text_fail(error, "another process is storing results in %s; name another directory, or %s",
                  folder, catalog_is_over(known) ? "try again" : "wait until the run has ended");
    close(cursor.fd);
    return error->length > 0 ? -1 : status;
}

/* ---- results that have gone ---- */

/* Appends the names of the results that had arrived in the working directory and are gone to the
 * word lists: to |dropped| if the journal cannot bring them again. */
static void find_missing(struct run_client *client, const struct options *options,
                         const struct catalog *known, const char *folder, struct strbuf *missing,
                         struct strbuf *dropped, struct strbuf *error)
{
    char path[PATH_BYTES];
    struct map jobs = {0};
    manifest_find_missing(manifest_path(&client->found.locator, folder, path), known, missing,
                          dropped);
    verify_results(client, options, known, &jobs, error);
    for (size_t i = 0; i < jobs.count; i++) {
        const uint64_t number = jobs.entries[i].key;
        const struct catalog_job *job = catalog_job(known, number);
        if (!job)
            words_add(missing, options->results);
        else
            text_addf(job->result_number <= known->dropped_count ? dropped : missing,
                      "the directory of job %" PRIu64 "%c", number, 0);
    }
    map_fini(&jobs);
}

int fetch_tell_missing(struct run_client *client, const struct spec *spec,
                       const struct catalog *known, const char *folder, struct strbuf *gone,
                       struct strbuf *error)
{
    struct strbuf missing = {0}, dropped = {0};
    find_missing(client, &spec->options, known, folder, &missing, &dropped, error);
    if (dropped.length > 0)
        text_addf(gone,
                  "%zu of the results, such as %s, are gone from %s or cut short, and were dropped "
                  "from the journal; if you need them there, put them back or start a new run",
                  words_count(&dropped), dropped.text, folder);
    if (missing.length > 0)
        fprintf(stderr,
                "pvm run: %zu of the results that had arrived, such as %s, are gone or cut short; "
                "`pvm runs %s fetch --all` brings them again\n",
                words_count(&missing), missing.text, client->name);
    strbuf_fini(&missing);
    strbuf_fini(&dropped);
    return text_status(error);
}

int fetch_tell_left(struct run_client *client, const struct spec *spec, const struct catalog *known,
                    const char *folder, struct strbuf *error)
{
    const struct locator *locator = &client->found.locator;
    if (is_own_folder(locator, spec, folder))
        return 0;
    const struct left left = verify_left(known, locator, &spec->options);
    if (left.count > 0 && spec->options.returns.length > 0)
        return text_fail(error,
                         "the files of %" PRIu64 " of the jobs, first job %" PRIu64 ", are only in "
                         "%s on %s, because an earlier release left them out of the journal; copy "
                         "them from there",
                         left.count, left.first_job, spec->plan.folders.text, locator->origin);
    if (left.count > 0)
        fprintf(stderr,
                "pvm run: %" PRIu64 " of the jobs, first job %" PRIu64 ", ran in %s on %s, and "
                "their files are only there; next time name them with --return\n",
                left.count, left.first_job, spec->plan.folders.text, locator->origin);
    return 0;
}

/* True if |folder| has lost results that were fetched there. */
static bool has_lost(struct run_client *client, const struct options *options,
                     const struct catalog *known, const char *folder, struct strbuf *error)
{
    char path[PATH_BYTES];
    struct strbuf missing = {0}, dropped = {0};
    if (chdir(folder) < 0)
        return options->results ||
               access(manifest_path(&client->found.locator, folder, path), F_OK) == 0;
    find_missing(client, options, known, folder, &missing, &dropped, error);
    const bool has_any = missing.length > 0;
    strbuf_fini(&missing);
    strbuf_fini(&dropped);
    return has_any;
}

/* Reads the cursor at |path| into |bytes|. Returns its folder, or NULL if that is not known. */
static const char *read_folder(const struct locator *locator, const struct spec *spec,
                               const char *path, struct strbuf *bytes)
{
    char own_path[PATH_BYTES];
    const char *own = spec->plan.folders.text;
    read_file(path, bytes);
    if (bytes->length > CURSOR_BYTES)
        return bytes->text + CURSOR_BYTES;
    return str_equal(path, cursor_path(locator, own, own_path)) ? own : NULL;
}

uint64_t fetch_find_folder(const struct locator *locator, const struct spec *spec,
                           struct strbuf *folder)
{
    char pattern[PATH_BYTES];
    struct strbuf paths = {0};
    uint64_t most = 0;
    tree_match(registry_path(locator, "fetched.", "*", pattern), &paths);
    WORDS_EACH(path, &paths) {
        struct strbuf bytes = {0};
        const char *name = read_folder(locator, spec, path, &bytes);
        const uint64_t count = rd_u64((struct rd[]){text_reader(&bytes)});
        if (name && (folder->length == 0 || count > most ||
                     (count == most && str_equal(name, spec->plan.folders.text)))) {
            text_cut(folder, 0);
            text_addf(folder, "%s", name);
            most = count;
        }
        strbuf_fini(&bytes);
    }
    strbuf_fini(&paths);
    return most;
}

/* A cursor of an earlier release may not name its folder, and is believed. */
int fetch_check(struct run_client *client, const struct spec *spec, const struct catalog *known,
                struct strbuf *error)
{
    char pattern[PATH_BYTES];
    struct strbuf paths = {0}, lacking = {0};
    bool has_all = known->result_count <= known->dropped_count;
    /* An earlier release has counted such results as fetched without storing their files. */
    const bool needs_cursor = known->file_bytes > 0 && !spec_names_files(&spec->options);
    tree_match(registry_path(&client->found.locator, "fetched.", "*", pattern), &paths);
    WORDS_EACH(path, &paths) {
        struct strbuf bytes = {0};
        const char *folder = read_folder(&client->found.locator, spec, path, &bytes);
        struct rd in = text_reader(&bytes);
        const bool is_behind = rd_u64(&in) < known->result_count;
        if (!has_all && folder &&
            ((needs_cursor && is_behind) || has_lost(client, &spec->options, known, folder, error)))
            text_fail(&lacking, "%s", folder);
        else
            has_all |= (folder && spec->options.results) || !is_behind;
        strbuf_fini(&bytes);
    }
    if (!has_all && lacking.length > 0)
        text_fail(error,
                  "results of %s are missing or cut short in %s; `pvm runs %s fetch --all` brings "
                  "them again, and --force removes the run without them",
                  client->name, lacking.text, client->name);
    strbuf_fini(&paths);
    strbuf_fini(&lacking);
    return text_status(error);
}

/* ---- the fetcher ---- */

static void note_failure(struct run_client *client, const char *failure)
{
    struct strbuf text = {0}, ignored = {0};
    text_addf(&text,
              "the results do not arrive on %s: %s; they are kept, and `pvm runs %s fetch` "
              "brings them",
              client->found.locator.origin, failure, client->name);
    run_client_order(client, JOURNAL_NOTE, 0, text.text, &ignored);
    strbuf_fini(&ignored);
    strbuf_fini(&text);
}

int fetcher_main(const char *name, uint64_t id)
{
    struct strbuf error = {0};
    struct run_client client = {.name = name, .id = id, .is_local = true};
    struct replay replay = {.client = &client, .brief_until = NEVER};
    struct spec spec = {0};
    char leader_lock[ENTRY_BYTES];
    if (leader_lock_claim(live_run_fetcher(&(struct locator){.id = id}, leader_lock),
                          pvm_initsend(PvmDataDefault)) != 1)
        return 0;
    if (run_client_find(&client, &error) == 0 && replay_catch_up(&replay, &error) == 0 &&
        spec_read(&replay.catalog.spec, &spec, &error) == 0) {
        const char *folder = spec.plan.folders.text;
        if (chdir(folder) < 0)
            text_fail(&error, "%s: %s", folder, strerror(errno));
        while (error.length == 0 && fetch_files(&client, &spec, &replay.catalog, folder,
                                                FETCH_CONTINUALLY, &error) == FETCH_AGAIN)
            replay_catch_up(&replay, &error);
        if (error.length > 0 && client.found.finding == FOUND_LIVE)
            note_failure(&client, error.text);
    }
    spec_fini(&spec);
    catalog_fini(&replay.catalog); /* so that replay_fini() saves no outdated locator */
    replay_fini(&replay, error.length > 0);
    run_client_close(&client);
    strbuf_fini(&error);
    return 0;
}
