/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks each order against the state of the run, and appends its records. */
#include "runs/verbs/steer.h"

#include "base/json.h"
#include "base/mem.h"
#include "runs/journal/drop.h"
#include "runs/results/answer.h"
#include "runs/results/fetch.h"
#include "runs/verbs/after.h"
#include "runs/verbs/launch.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { APPEND_BYTES = 1 << 20, PAUSE_MS = 20 };

struct order {
    enum journal_type type;
    const char *text;      /* of its record */
    bool *chosen;          /* by job; NULL = it is for the whole run */
    uint64_t count;        /* of the jobs that it concerns */
    struct strbuf effects; /* word list of sentences */
};

/* ---- giving an order ---- */

/* Reading on keeps the locator on this computer from going stale. */
static void note_effect(struct session *session, uint64_t count)
{
    struct strbuf ignored = {0};
    json_addf(answer_members(), "count:%" PRIu64, count);
    replay_catch_up(&session->replay, &ignored);
    strbuf_fini(&ignored);
}

static int append_order(struct session *session, const struct order *order)
{
    const uint64_t last = session->replay.catalog.count;
    struct wr records = {0};
    int status = 0;
    const uint64_t number = order->type == JOURNAL_STOP ? REASON_RUN_CANCELLED : 0;
    if (!order->chosen)
        return run_client_order(&session->client, order->type, number, order->text, session->error);
    for (uint64_t job = 1; job <= last && status == 0; job++) {
        if (order->chosen[job])
            journal_put(&records, order->type, job, "", 0);
        need_memory(!records.bad);
        if (records.length >= APPEND_BYTES || (job == last && records.length > 0)) {
            status = session_append(session, written_reader(&records));
            records.length = 0;
        }
    }
    wr_fini(&records);
    return status;
}

static void give_order(struct session *session, const struct order *order)
{
    const bool was_over = !replay_goes_on(&session->replay);
    struct resend resend = session_resend(session);
    resend.is_forced = order->type == JOURNAL_RESUME && session->has_flag;
    resend.retries = order->type == JOURNAL_RETRY;
    resend.retried = order->chosen;
    if (((order->type == JOURNAL_RESUME || resend.retries) && resend_changed(&resend) < 0) ||
        launch_again(&session->client, resend.is_forced, false, session->error) < 0 ||
        append_order(session, order) < 0)
        return;
    WORDS_EACH(effect, &order->effects)
        answer_say("%s: %s\n", session->client.name, effect);
    note_effect(session, order->count);
    if (order->type == JOURNAL_RESUME)
        after_update(session);
    if (was_over)
        launch_settle(&session->client, NULL, session->error);
    else if (order->type == JOURNAL_STOP || order->type == JOURNAL_PAUSE)
        replay_catch_up(&session->replay, session->error); /* for the list of runs */
}

static void give_to_all(struct session *session, enum journal_type type, const char *text,
                        const char *effect)
{
    struct order order = {.type = type, .text = text, .count = session->replay.catalog.open_count};
    words_add(&order.effects, effect);
    give_order(session, &order);
    strbuf_fini(&order.effects);
}

/* ---- orders about jobs ---- */

static void add_effect(struct order *order, uint64_t count, bool is_single)
{
    if (order->type == JOURNAL_RETRY)
        text_addf(&order->effects, "%" PRIu64 " job%s again%c", count,
                  count == 1 ? " runs" : "s run", 0);
    else if (is_single)
        words_add(&order->effects, "the job is cancelled");
    else
        text_addf(&order->effects, "%" PRIu64 " job%s cancelled%c", count,
                  count == 1 ? " is" : "s are", 0);
    order->count += count;
}

static void refuse_range(const struct session *session, const struct order *order,
                         const struct job_range *range, struct strbuf *refusal)
{
    if (order->type == JOURNAL_RETRY)
        text_fail(refusal, "%s; `pvm runs %s` lists the failed jobs",
                  range->is_single ? "that job has not failed" : "none of those jobs has failed",
                  session->client.name);
    else if (range->is_single)
        text_fail(refusal, "job %" PRIu64 " has ended already", range->first);
    else
        text_fail(refusal, "those jobs have ended already");
}

/* A range passes over the jobs in another state. The first number that is refused ends the list. */
static void choose_jobs(const struct session *session, struct order *order, struct strbuf *refusal)
{
    const enum catalog_state fit = order->type == JOURNAL_RETRY ? CATALOG_FAILED : CATALOG_OPEN;
    struct job_ranges ranges = {.words = session->words};
    struct job_range range;
    while (refusal->length == 0 && job_ranges_next(&ranges, &range) &&
           session_fit(session, &range, refusal) == 0) {
        uint64_t count = 0;
        bool has_any = false;
        for (uint64_t job = range.first; job <= range.last; job++) {
            const bool fits = catalog_job(&session->replay.catalog, job)->state == fit;
            has_any |= fits;
            if (fits && !order->chosen[job])
                count++;
            order->chosen[job] = fits;
        }
        if (count > 0)
            add_effect(order, count, range.is_single);
        else if (!has_any && range.is_single)
            refuse_range(session, order, &range, refusal);
    }
    if (order->count == 0)
        refuse_range(session, order, &(struct job_range){0}, refusal);
}

/* The jobs that were named before a refused one still get the order. */
static void give_to_jobs(struct session *session, enum journal_type type)
{
    struct strbuf refusal = {0};
    struct order order = {
        .type = type, .text = "", .chosen = allocate(session->replay.catalog.count + 1, 1)};
    choose_jobs(session, &order, &refusal);
    if (order.count > 0)
        give_order(session, &order);
    text_fail(session->error, "%s", strbuf_text(&refusal));
    mem_free(order.chosen);
    strbuf_fini(&order.effects);
    strbuf_fini(&refusal);
}

/* ---- the verbs ---- */

static bool is_working(struct session *session)
{
    if (session_read(session) == 0 && !replay_goes_on(&session->replay))
        text_fail(session->error, "%s does not run; `pvm runs %s` shows its state",
                  session->client.name, session->client.name);
    return session->error->length == 0;
}

void steer_pause(struct session *session)
{
    if (is_working(session))
        give_to_all(session, JOURNAL_PAUSE, "", "no further job starts; the running jobs continue");
}

void steer_cancel(struct session *session)
{
    if (!is_working(session))
        return;
    if (*session->words)
        give_to_jobs(session, JOURNAL_CANCEL);
    else
        give_to_all(session, JOURNAL_STOP, JOURNAL_CANCELLED,
                    "cancelled; its results so far are kept");
}

/* A command that resumes from its own files would otherwise start over without a word. */
static void warn_of_stranded_files(const struct session *session)
{
    const struct launch_description *launch = &session->spec.options.description;
    const struct catalog *catalog = &session->replay.catalog;
    if (launch->has_ranks && !launch->has_checkpoints && catalog->is_stopped &&
        *catalog->first_host.name && !catalog->first_host.shares_folder)
        fprintf(stderr,
                "pvm run: the command starts again, without any files that a loss has left in "
                "~/pvm-work/copies on the hosts. If it needs them to resume, cancel the run, copy "
                "them into your directory, and resume it\n");
}

void steer_resume(struct session *session)
{
    struct run_client *client = &session->client;
    struct strbuf failure = {0};
    if (session->has_flag && run_client_find(client, &failure) < 0) {
        client->wants_stored = client->found.finding == FOUND_LEADERLESS;
        if (!client->wants_stored)
            text_fail(session->error, "%s", failure.text);
    }
    strbuf_fini(&failure);
    if (session->error->length > 0 || session_read(session) < 0 || session_judge(session) < 0)
        return;
    if (session->replay.catalog.open_count == 0)
        text_fail(session->error,
                  "all jobs of %s have ended; `pvm runs %s retry` repeats those that failed",
                  client->name, client->name);
    if (session->error->length > 0 || after_check(session) != 0)
        return;
    warn_of_stranded_files(session);
    give_to_all(session, JOURNAL_RESUME, "", "the jobs continue");
}

/* The jobs of a host that a verdict has taken from the run are open, and need no retry. But if that
 * was the only host, the run stops, or is about to. */
static void retry_rejected(struct session *session)
{
    struct order order = {.type = JOURNAL_RESUME, .text = ""};
    order.count = session->replay.catalog.open_count;
    text_addf(&order.effects, "%" PRIu64 " job%s again%c", order.count,
              order.count == 1 ? " runs" : "s run", 0);
    give_order(session, &order);
    strbuf_fini(&order.effects);
}

void steer_retry(struct session *session)
{
    struct order order = {.type = JOURNAL_RETRY, .text = ""};
    const struct catalog *catalog = &session->replay.catalog;
    if (session_read(session) < 0 || session_judge(session) < 0)
        return;
    if (*session->words) {
        give_to_jobs(session, JOURNAL_RETRY);
    } else if (catalog->failed_count == 0 && catalog->open_count > 0 &&
               catalog->rejections.lost_hosts.count > 0) {
        retry_rejected(session);
    } else if (session->replay.catalog.failed_count == 0) {
        text_fail(session->error, "no job has failed; `pvm runs %s` lists the failed jobs",
                  session->client.name);
    } else {
        add_effect(&order, session->replay.catalog.failed_count, false);
        give_order(session, &order);
        strbuf_fini(&order.effects);
    }
}

/* A run that was interrupted needs a controller to store the limits. That begins paused, so that
 * `set` starts no job. */
static void set_limits(struct session *session, const char *words)
{
    const struct catalog *catalog = &session->replay.catalog;
    const struct options *options = &session->spec.options;
    struct run_client *client = &session->client;
    struct limits limits = spec_limits(options, &catalog->limits);
    struct strbuf text = {0};
    const bool changes = *words || session->has_flag;
    const bool pauses = changes && !replay_goes_on(&session->replay) && !catalog_is_over(catalog);
    if (limits_change(&limits, options, words, session->error) < 0 ||
        (changes && launch_again(client, false, pauses, session->error) < 0) ||
        (*words && run_client_order(client, JOURNAL_LIMITS, 0, words, session->error) < 0) ||
        (session->has_flag && after_waive(session) < 0))
        return;
    limits_describe(&limits, options, &text);
    answer_say("%s: %s%s%s\n", client->name, text.text,
               session->has_flag ? "; it waits for no other run" : "",
               pauses ? "; it is paused until resume" : "");
    strbuf_fini(&text);
}

void steer_set(struct session *session)
{
    struct strbuf words = {0};
    for (char **word = session->words; *word; word++) {
        if (str_equal(*word, "--no-after"))
            session->has_flag = true;
        else
            text_addf(&words, "%s ", *word);
    }
    if (session_read(session) == 0)
        set_limits(session, strbuf_text(&words));
    strbuf_fini(&words);
}

static int append_jobs(void *context, struct rd records)
{
    struct session *session = context;
    const struct resend resend = session_resend(session);
    if (!session->has_renewed && resend_changed(&resend) < 0)
        return -1;
    session->has_renewed = true;
    if (launch_again(&session->client, false, false, session->error) < 0)
        return -1;
    return session_append(session, records);
}

/* The new inputs are read by the run's options. */
void steer_add(struct session *session)
{
    struct options *options = &session->spec.options;
    struct strbuf words = {0}, *error = session->error;
    struct display display;
    struct feed feed = {0};
    if (!session->words[0] && isatty(STDIN_FILENO))
        text_fail(error, "no inputs; list them after add, or give them by < FILE or a pipe");
    if (error->length > 0 || session_read(session) < 0)
        return;
    if (options->is_once) {
        text_fail(error, "%s is one job without inputs; start another run", session->client.name);
        return;
    }
    if (session->words[0] && !is_source_mark(session->words[0]))
        words_add(&words, ":::");
    for (char **word = session->words; *word; word++)
        words_add(&words, *word);
    struct strbuf names = options->template.names;
    struct packing packing = {.folder = session->spec.plan.folders.text,
                              .take = append_jobs,
                              .context = session,
                              .error = error,
                              .catalog = &session->replay.catalog,
                              .added_paths = &session->added_paths};
    options->sources = words_array(&words);
    options->template.names = (struct strbuf){0};
    strbuf_fini(&options->arg_files);
    display_init(&display, options);
    if (feed_open(&feed, options, &display, NULL, error) == 0 &&
        (names.length != options->template.names.length ||
         memcmp(strbuf_text(&names), strbuf_text(&options->template.names), names.length) != 0))
        text_fail(error, "the header differs from the run's; give the same columns in their order");
    const uint64_t count = error->length == 0
                               ? launch_pack_jobs(&session->spec.plan, &feed, &packing)
                               : 0;
    if (error->length == 0) {
        answer_say("%s: %" PRIu64 " job%s added%s\n", session->client.name, count,
                   count == 1 ? " is" : "s are",
                   session->replay.catalog.is_stopped || session->replay.catalog.is_paused
                       ? ", and will start after resume"
                       : "");
        note_effect(session, count);
    }
    feed_close(&feed);
    mem_free((void *)options->sources);
    strbuf_fini(&session->added_paths);
    strbuf_fini(&names);
    strbuf_fini(&words);
}

/* ---- dropping output ---- */

/* |fetched| is the catalog, with only the results that the user has. */
static int check_drop(struct session *session, const struct catalog *fetched)
{
    struct run_client *client = &session->client;
    if (results_table_is_named(&session->spec.options))
        return text_fail(session->error,
                         "each fetch writes the whole table of %s from its output; `pvm runs %s "
                         "remove` frees the disk space at the end",
                         client->name, client->name);
    if (!run_client_is_live(client) && !catalog_is_over(fetched))
        return text_fail(session->error, "%s has no controller; `pvm runs %s resume` starts one",
                         client->name, client->name);
    if (fetched->result_count == 0)
        return text_fail(session->error, "nothing of %s is fetched; begin with `pvm runs %s fetch`",
                         client->name, client->name);
    return fetch_check(client, &session->spec, fetched, session->error);
}

/* The controller drops after it has stored JOURNAL_DROP, and notes a failure behind it. So a
 * further append follows, whose answer comes only when such a note can be read. */
static int order_drop(struct run_client *client, uint64_t count, struct strbuf *error)
{
    if (launch_again(client, false, false, error) < 0 ||
        run_client_order(client, JOURNAL_FETCHED, count, "", error) < 0)
        return -1;
    while (run_client_refresh(client, error) == 0 && run_client_is_live(client) &&
           !client->found.is_settled && client->found.remark.length == 0 &&
           locator_is_over(&client->found.locator) &&
           replay_has(client, 0, JOURNAL_HEADER_BYTES, error))
        poll(NULL, 0, PAUSE_MS); /* for its standby; a reader keeps the controller from ending */
    if (run_client_order(client, JOURNAL_DROP, count, "", error) < 0)
        return -1;
    return run_client_order(client, JOURNAL_FETCHED, count, "", error);
}

void steer_drop(struct session *session)
{
    const struct catalog *catalog = &session->replay.catalog;
    struct run_client *client = &session->client;
    if (session_read(session) < 0)
        return;
    struct catalog fetched = *catalog;
    fetched.result_count = MIN_OF(catalog->result_count,
                                  MAX_OF(catalog->fetched_count, client->found.locator.fetched));
    if (check_drop(session, &fetched) < 0 ||
        order_drop(client, fetched.result_count, session->error) < 0 ||
        replay_catch_up(&session->replay, session->error) < 0)
        return;
    if (catalog->has_drop_failed)
        text_fail(session->error, "%s", catalog->note.text);
    if (session->error->length > 0)
        return;
    answer_say("%s: the output of %" PRIu64 " fetched result%s is dropped\n", client->name,
               catalog->dropped_count, catalog->dropped_count == 1 ? "" : "s");
    json_addf(answer_members(), "count:%" PRIu64, catalog->dropped_count);
}
