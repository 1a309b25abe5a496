/* SPDX-License-Identifier: BSD-3-Clause */
/* The verbs of a detached run. */
#include "runs/verbs/verbs.h"

#include "base/json.h"
#include "run/storing/failed_files.h"
#include "run/storing/replaced.h"
#include "run/util/tree.h"
#include "runs/journal/outcome.h"
#include "runs/journal/registry.h"
#include "runs/journal/remarks.h"
#include "runs/results/answer.h"
#include "runs/results/fetch.h"
#include "runs/results/latest_checkpoint.h"
#include "runs/verbs/after.h"
#include "runs/verbs/job_list.h"
#include "runs/verbs/launch.h"
#include "runs/verbs/restart.h"
#include "runs/verbs/steer.h"
#include "runs/verbs/summary.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { END_PAUSE_MS = 100 };

static void warn_if_outdated(const struct run_client *client)
{
    if (run_client_missing(client))
        fprintf(stderr, "pvm run: %s cannot be reached, and may have more of %s than %s\n",
                run_client_missing(client), client->name, run_client_host(client));
}

/* The exit status is that of pvm run. */
static void set_exit_status(struct session *session, const struct catalog *catalog)
{
    const char *name = session->client.name;
    const struct outcome outcome = outcome_of(catalog, &session->spec.options);
    struct strbuf text = {0};
    session->status = outcome.exit_status;
    if (outcome.phase == PHASE_FINISHED)
        return;
    if (!catalog->is_stopped && run_client_unreached(&session->client)) {
        run_client_explain_missing(&session->client, run_client_unreached(&session->client),
                                   session->error);
        return;
    }
    text_addf(&text,
              "%s has stopped with %" PRIu64 " job%s left: %s; `pvm runs %s resume` resumes "
              "it",
              name, catalog->open_count, catalog->open_count == 1 ? "" : "s",
              catalog->is_stopped ? strbuf_text(&catalog->reason) : "it has no controller", name);
    if (outcome.is_halted)
        fprintf(stderr, "pvm run: %s\n", text.text);
    else
        text_fail(session->error, "%s", text.text);
    strbuf_fini(&text);
}

/* ---- results ---- */

static const char *own_folder(const struct session *session)
{
    const char *folder = session->spec.plan.folders.text;
    return fetch_knows(&session->client.found.locator, folder) ? folder : NULL;
}

/* The earlier attempts of a launch have left whole checkpoints, and no half-done work. */
static void remark_on_backups(uint64_t run_us, bool is_launch)
{
    struct strbuf place = {0}, removed = {0}, failed = {0};
    replaced_describe_place(&place);
    replaced_describe_removed(run_us, &removed);
    if (!is_launch)
        failed_files_describe(run_us, &failed);
    remarks_add(strbuf_text(&place));
    remarks_add(strbuf_text(&removed));
    remarks_add(strbuf_text(&failed));
    strbuf_fini(&failed);
    strbuf_fini(&place);
    strbuf_fini(&removed);
}

/* |gone| is as for fetch_tell_missing(). */
static int store_in(struct session *session, const char *wanted, bool wants_all,
                    char folder[PATH_BYTES], struct strbuf *gone)
{
    const struct locator *locator = &session->client.found.locator;
    struct strbuf warnings = {0};
    if (tree_make(wanted) < 0 || chdir(wanted) < 0 || !getcwd(folder, PATH_BYTES))
        return fail_to_write(session->error, wanted);
    const struct catalog *known = &session->replay.catalog;
    int status = fetch_files(&session->client, &session->spec, known, folder,
                             wants_all ? FETCH_ALL : FETCH_NEW, session->error);
    if (status == 0 && !wants_all)
        status = fetch_tell_missing(&session->client, &session->spec, known, folder, gone,
                                    session->error);
    fetch_warnings(locator, folder, &warnings);
    remark_on_backups(known->id, session->spec.options.launch != NULL);
    WORDS_EACH(warning, &warnings)
        if (!str_equal(warning, strbuf_text(session->error)))
            fprintf(stderr, "pvm run: %s\n", warning);
    strbuf_fini(&warnings);
    return status;
}

static void tell_end(struct session *session, const char *last_sentence)
{
    const struct resend resend = session_resend(session);
    resend_note_added(&resend);
    remarks_print(&session->client.found.locator, last_sentence);
}

/* Call in the folder. The job may end meanwhile, and its result is then stored instead. */
static int store_checkpoint(struct session *session, char folder[PATH_BYTES], struct strbuf *gone)
{
    const uint64_t result_count = session->replay.catalog.result_count;
    if (latest_checkpoint_fetch(&session->replay, &session->spec, session->error) < 0)
        return -1;
    if (session->replay.catalog.result_count == result_count)
        return 0;
    return store_in(session, ".", false, folder, gone);
}

static void fetch_results(struct session *session, struct strbuf *gone)
{
    const struct catalog *catalog = &session->replay.catalog;
    const struct options *options = &session->spec.options;
    struct run_client *client = &session->client;
    char folder[PATH_BYTES] = "", last[PATH_BYTES];
    session->replay.tells_notes = true;
    if (session_read(session) < 0 || session_judge(session) < 0)
        return;
    after_update(session);
    const char *wanted = session->words[0] ? session->words[0] : own_folder(session);
    warn_if_outdated(client);
    if (spec_makes_files(options, catalog) &&
        store_in(session, wanted ? wanted : ".", session->has_flag, folder, gone) < 0)
        return;
    if (options->launch && catalog->open_count > 0 && store_checkpoint(session, folder, gone) < 0)
        return;
    const enum render_kind kind = options->launch ? RENDER_LIVE : RENDER_PRINT;
    if ((!options->results && fetch_output(client, catalog, kind, session->error) < 0) ||
        (*folder && fetch_tell_left(client, &session->spec, catalog, folder, session->error) < 0))
        return;
    path_format(last, "%s: %" PRIu64 " of %zu jobs have ended, %" PRIu64 " failed%s%s",
                client->name, catalog->count - catalog->open_count, catalog->count,
                catalog->failed_count, *folder ? "; their results are in " : "", folder);
    if (options->launch && catalog->open_count > 0)
        path_format(last, "%s has not finished; %s has the files of its latest checkpoint, if any",
                    client->name, folder);
    tell_end(session, last);
    json_addf(answer_members(), "folder:%s", *folder ? folder : NULL);
    fetch_confirm(client, catalog->result_count, session->error);
    fetch_conflicts(&client->found.locator, catalog, folder, session->error);
}

/* Results that a verdict has rejected, or that were dropped and have gone, fail the verb, but only
 * after it has brought the others. */
static void verb_fetch(struct session *session)
{
    struct strbuf gone = {0};
    fetch_results(session, &gone);
    const struct rejection *rejection = outcome_first_rejection(&session->replay.catalog);
    if (rejection)
        text_fail(session->error, "%s; `pvm runs %s %s", strbuf_text(&rejection->text),
                  session->client.name,
                  replay_goes_on(&session->replay) && rejection->kind == REJECTS_HOST
                      ? "wait` waits until such jobs have run on another host"
                      : "retry` repeats such jobs");
    text_fail(session->error, "%s", strbuf_text(&gone));
    strbuf_fini(&gone);
}

/* At the end of a run: the files go to its own folder, if that is on this computer. */
static void finish_run(struct session *session, bool has_printed)
{
    const struct catalog *catalog = &session->replay.catalog;
    const struct options *options = &session->spec.options;
    char folder[PATH_BYTES] = "", last[PATH_BYTES] = "";
    struct strbuf gone = {0};
    bool has_all = has_printed || options->results || catalog->printed_bytes == 0;
    warn_if_outdated(&session->client);
    if (spec_makes_files(options, catalog))
        has_all &= own_folder(session) &&
                   store_in(session, own_folder(session), false, folder, &gone) == 0;
    if (gone.length > 0)
        fprintf(stderr, "pvm run: %s\n", gone.text);
    strbuf_fini(&gone);
    if (has_all)
        fetch_confirm(&session->client, catalog->result_count, session->error);
    else if (session->error->length == 0 && catalog->fetched_count < catalog->result_count)
        path_format(last, "the results are kept on %s; `pvm runs %s fetch` brings them",
                    run_client_host(&session->client), session->client.name);
    tell_end(session, last);
    set_exit_status(session, catalog);
    fetch_conflicts(&session->client.found.locator, catalog, folder, session->error);
}

static void verb_wait(struct session *session)
{
    const struct catalog *catalog = &session->replay.catalog;
    const char *name = session->client.name;
    session->client.is_patient = session->replay.tells_notes = true;
    if (session_read(session) < 0 || session_judge(session) < 0)
        return;
    while (replay_goes_on(&session->replay)) {
        replay_explain(&session->replay, session->error);
        after_attend(session);
        replay_pause(&session->replay);
        if (replay_catch_up(&session->replay, session->error) < 0 || session_judge(session) < 0)
            return;
    }
    if (catalog->failed_count > 0) {
        summary_tell_failures(catalog, &session->spec.options);
        fprintf(stderr,
                "pvm run: %s: %" PRIu64 " of %zu jobs failed; `pvm runs %s retry` repeats them\n",
                name, catalog->failed_count, catalog->count, name);
    }
    finish_run(session, false);
}

static void verb_follow(struct session *session)
{
    struct replay replay = {.client = &session->client, .catalog.keeps_results = true};
    session->client.is_patient = true;
    if (session_read(session) == 0 && session_judge(session) == 0)
        after_update(session);
    if (session->error->length == 0 &&
        fetch_follow(&replay, &session->replay.catalog, session->job, session->error) == 0) {
        const struct catalog_job *job = catalog_job(&replay.catalog, session->job);
        /* The session goes on with the newer catalog. */
        const struct catalog brief = session->replay.catalog;
        session->replay.catalog = replay.catalog;
        replay.catalog = brief;
        if (!job)
            finish_run(session, true);
        else if (job->state == CATALOG_OPEN)
            set_exit_status(session, &session->replay.catalog);
        else
            session->status = job->state == CATALOG_FAILED ? 1 : 0;
    }
    replay_fini(&replay, session->error->length > 0);
}

/* ---- the rest ---- */

static void check_removal(struct session *session)
{
    struct run_client *client = &session->client;
    const struct catalog *catalog = &session->replay.catalog;
    const uint64_t fetched = MAX_OF(catalog->fetched_count, client->found.locator.fetched);
    if (replay_goes_on(&session->replay) || client->found.finding == FOUND_BUSY)
        text_fail(session->error, "%s still runs; cancel it first, or remove it with --force",
                  client->name);
    else if (fetched < catalog->result_count &&
             (spec_makes_files(&session->spec.options, catalog) || catalog->printed_bytes > 0))
        text_fail(session->error,
                  "%s has results that are not fetched, such as the output of its jobs; type "
                  "`pvm runs %s fetch` first, or remove it with --force",
                  client->name, client->name);
    else
        fetch_check(client, &session->spec, catalog, session->error);
}

/* Only when the run has ended are the hosts with its journals visited. */
static void check_copies(const struct session *session)
{
    const struct run_client *client = &session->client;
    const char *missing = run_client_missing_copy(client, &session->replay.catalog);
    missing = missing ? missing : run_client_missing(client);
    if (missing && session->has_flag)
        fprintf(stderr, "pvm run: %s cannot be reached, and keeps its journal of %s\n", missing,
                client->name);
    else if (missing)
        text_fail(session->error,
                  "%s has a journal on %s, which cannot be reached; --force removes the others",
                  client->name, missing);
}

/* Cancels the run until its controller has ended. False if the controller cannot store that order,
 * because its disk is full. */
static bool end_controller(struct run_client *client)
{
    while (run_client_is_live(client) && client->found.remark.length == 0) {
        struct strbuf in_orders = {0}, in_search = {0}; /* the controller may end at any moment */
        run_client_order(client, JOURNAL_STOP, REASON_OTHER, "it was removed", &in_orders);
        run_client_order(client, JOURNAL_FETCHED, UINT64_MAX, "", &in_orders);
        poll(NULL, 0, END_PAUSE_MS);
        run_client_refresh(client, &in_search);
        strbuf_fini(&in_orders);
        strbuf_fini(&in_search);
    }
    return !run_client_is_live(client);
}

/* With --force even a run is removed whose journal cannot be read. */
static void verb_remove(struct session *session)
{
    struct run_client *client = &session->client;
    struct strbuf failure = {0}; /* with --force it is never told */
    struct locator here;
    const bool has_locator = registry_load(client->name, 0, &here);
    if (session_read_into(session, &failure) == 0 && has_locator && here.id == client->id)
        client->found.locator.fetched = MAX_OF(client->found.locator.fetched, here.fetched);
    if (has_locator)
        locator_fini(&here);
    if (failure.length > 0 && !(session->has_flag && client->found.locator.id))
        text_fail(session->error, "%s", failure.text);
    else if (!session->has_flag && session->error->length == 0 &&
             run_client_outwait(client, false, session->error) == 0)
        check_removal(session);
    if (session->error->length == 0 && !end_controller(client))
        text_fail(session->error, "%s; or end the run by `pvm halt`, and remove it then",
                  client->found.remark.text);
    if (session->error->length == 0)
        run_client_outwait(client, session->has_flag, &failure);
    strbuf_fini(&failure);
    if (session->error->length > 0)
        return;
    check_copies(session);
    if (session->error->length == 0)
        run_client_tell_all(client, REQUEST_ERASE, session->error);
    catalog_fini(&session->replay.catalog); /* so that session_close() saves no locator again */
}

static void verb_show(struct session *session)
{
    if (run_client_find(&session->client, session->error) == 0)
        warn_if_outdated(&session->client);
}

/* ---- the command line ---- */

enum words { TAKES_NOTHING, TAKES_JOB, TAKES_JOBS, TAKES_WORD, TAKES_ANY };

static const struct verb {
    const char *name;
    void (*function)(struct session *session);
    enum words words;
    enum restart_aim aim;
    bool reports; /* the state of the run in JSON */
    const char *flag, *usage;
} verbs[] = {
    {"", verb_show, TAKES_NOTHING, RESTART_NOTHING, true, "", ""},
    {"add", steer_add, TAKES_ANY, RESTART_RETURN, false, "", " [INPUT ...]"},
    {"cancel", steer_cancel, TAKES_JOBS, RESTART_PAUSED, false, "", " [JOB ...]"},
    {"drop", steer_drop, TAKES_NOTHING, RESTART_RETURN, false, "", ""},
    {"fetch", verb_fetch, TAKES_WORD, RESTART_JOBS, true, "--all", " [--all] [DIR]"},
    {"follow", verb_follow, TAKES_JOB, RESTART_JOBS, true, "", " [JOB]"},
    {VERBS_HISTORY, verb_show, TAKES_NOTHING, RESTART_NOTHING, true, "", ""},
    {"jobs", job_list_show, TAKES_JOBS, RESTART_NOTHING, false, "", " [JOB ...]"},
    {"pause", steer_pause, TAKES_NOTHING, RESTART_PAUSED, false, "", ""},
    {"remove", verb_remove, TAKES_NOTHING, RESTART_CLEAR, false, "--force", " [--force]"},
    {"resume", steer_resume, TAKES_NOTHING, RESTART_RETURN, false, "--force", " [--force]"},
    {"retry", steer_retry, TAKES_JOBS, RESTART_RETURN, false, "", " [JOB ...]"},
    {"set", steer_set, TAKES_ANY, RESTART_RETURN, false, "", " [OPTION ...]"},
    {"wait", verb_wait, TAKES_NOTHING, RESTART_JOBS, true, "", ""}};

static bool read_words(const struct verb *verb, char **words, struct session *session)
{
    int64_t job = 0;
    session->has_flag = *words && *verb->flag && str_equal(*words, verb->flag);
    if (session->has_flag)
        words++;
    session->words = words;
    if (!*words || verb->words == TAKES_ANY)
        return true;
    if (verb->words == TAKES_JOBS)
        return !job_ranges_check(words);
    if (verb->words == TAKES_NOTHING || words[1] || **words == '-')
        return false;
    if (verb->words == TAKES_WORD)
        return true;
    session->job = str_to_i64(*words, &job) == 0 && **words != '0' ? (uint64_t)job : 0;
    return session->job > 0;
}

/* A run that has stopped is an error of wait, and has a state all the same. */
static void write_answer(struct session *session, const struct verb *verb, struct strbuf *error)
{
    struct run_client *client = &session->client;
    struct strbuf ignored = {0};
    const bool is_found = client->found.finding != FOUND_NOTHING &&
                          client->found.finding != FOUND_LEADERLESS;
    const bool is_wanted = verb->function == verb_show ? error->length == 0 : answer_is_json();
    struct strbuf summary = {0};
    client->recover = NULL;
    client->is_patient = false;
    if (verb->reports && is_wanted && is_found && !signal_to_end())
        summary_put(client, str_equal(verb->name, VERBS_HISTORY), &summary,
                    verb->function == verb_show ? error : &ignored);
    answer_end(error);
    fwrite(strbuf_text(&summary), 1, summary.length, stdout);
    strbuf_fini(&summary);
    strbuf_fini(&ignored);
}

static void relaunch_run(struct run_client *client, struct strbuf *error)
{
    launch_again(client, false, false, error);
}

static int run_verb(const struct verb *verb, const char *name, char **words, struct strbuf *error)
{
    struct session session;
    struct strbuf failure = {0};
    session_open(&session, name, 0, verb->aim, &failure);
    session.is_order = verb->aim != RESTART_NOTHING && verb->aim != RESTART_JOBS;
    if (verb->aim == RESTART_RETURN) /* these are the orders that a run takes after its end */
        session.client.relaunch = relaunch_run;
    if (verb->aim == RESTART_PAUSED && *words) /* cancelling one job must not hold up the others */
        session.restart.aim = RESTART_JOBS;
    if (read_words(verb, words, &session))
        verb->function(&session);
    else
        text_fail(&failure, "usage: pvm runs NAME %s%s%s", verb->name, verb->usage,
                  verb->words == TAKES_JOBS ? "; " JOB_RANGES_FORM : "");
    if (!session.client.id && session.client.count > 0)
        session.status =
            VERBS_NO_RUN; /* the console words this, since it knows attached runs too */
    else
        text_fail(error, "%s", strbuf_text(&failure));
    remarks_print(&session.client.found.locator, "");
    write_answer(&session, verb, error);
    session_close(&session);
    strbuf_fini(&failure);
    return session.status;
}

int verbs_main(char **argv, struct strbuf *error)
{
    int64_t user_fd;
    if (!argv[0] || str_equal(argv[0], VERBS_STORED)) {
        summary_list(!argv[0]);
        return 0;
    }
    if (str_equal(argv[0], VERBS_JSON) && argv[1] && argv[2]) {
        if (str_to_i64(argv[1], &user_fd) < 0 || answer_begin_json((int)user_fd) < 0) {
            fail_to_write(error, "standard output");
            return EXIT_TROUBLE;
        }
        argv += 2;
    }
    const char *name = argv[1] ? argv[1] : "";
    const struct verb *verb = verbs;
    while (verb < verbs + ARRAY_LEN(verbs) && !str_equal(verb->name, name))
        verb++;
    if (verb == verbs + ARRAY_LEN(verbs) || !locator_name_is_valid(argv[0]))
        return VERBS_NO_RUN;
    return run_verb(verb, argv[0], argv[1] ? argv + 2 : argv + 1, error);
}
