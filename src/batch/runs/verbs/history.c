/* SPDX-License-Identifier: BSD-3-Clause */
/* Notes results and terms, and looks for the results on this computer. */
#include "runs/verbs/history.h"

#include "os/clock.h"
#include "runs/journal/outcome.h"
#include "runs/results/fetch.h"

#include <inttypes.h>

/* ---- reading ---- */

static uint64_t since_start(const struct catalog *catalog, uint64_t wall_us)
{
    return MAX_OF(wall_us, catalog->id) - catalog->id;
}

/* A term of an earlier release has no time, and is put behind the last result before it. */
static void note_term(struct history *history, const struct replay *replay, struct rd body)
{
    const struct catalog *catalog = &replay->catalog;
    char host[LOCATOR_HOST_BYTES];
    rd_u64(&body);
    journal_read_string(&body, host, sizeof(host));
    const uint64_t begin_us = since_start(catalog, rd_u64(&body));
    const bool is_at_origin = str_equal(host, replay->client->found.locator.origin);
    /* The move from the user's host to a server is part of the start. */
    const bool is_start = catalog->term_count == 1 ||
                          (catalog->term_count == 2 && history->began_at_origin && !is_at_origin &&
                           catalog->result_count == 0);
    history->began_at_origin |= catalog->term_count == 1 && is_at_origin;
    if (is_start || history->controller_count == STORED_CONTROLLERS_MAX)
        return;
    const struct run_job controller = {.start_us = MAX_OF(begin_us, history->end_us),
                                       .host = host,
                                       .command = "",
                                       .status = history->is_over ? "started again" : "took over",
                                       .last_lines = ""};
    stored_job_write(&history->controllers, controller);
    history->controller_count++;
}

void history_note(struct history *history, const struct replay *replay,
                  const struct journal_record *record)
{
    const struct catalog *catalog = &replay->catalog;
    struct journal_result result;
    if (record->type == JOURNAL_TERM)
        note_term(history, replay, record->body);
    if (record->type == JOURNAL_RESULT && journal_read_result(record->body, &result) &&
        !result.fate) {
        const size_t index = (size_t)(history->result_count++ % STORED_JOBS_MAX);
        history->results[index].job = record->number;
        history->results[index].kept_offset = catalog_job(catalog, record->number)->kept_offset;
        history->end_us = MAX_OF(history->end_us,
                                 since_start(catalog, result.start_us + result.run_us));
    }
    history->is_over = catalog_is_over(catalog);
}

void history_fini(struct history *history)
{
    strbuf_fini(&history->controllers);
}

/* ---- where the results are ---- */

/* Unlike spec_makes_files(), this is false for a run that only sends files. */
static bool has_files(const struct options *options, const struct catalog *catalog)
{
    return options->results || options->log || options->workdir || options->returns.length > 0 ||
           catalog->file_bytes > 0;
}

/* Appends a sentence on the result files. True if this computer has them all. */
static bool tell_files(const struct replay *replay, const struct spec *spec, struct strbuf *text)
{
    const struct catalog *catalog = &replay->catalog;
    struct run_client *client = replay->client;
    const char *results = spec->options.results;
    struct strbuf place = {0}, ignored = {0};
    const uint64_t count = fetch_find_folder(&client->found.locator, spec, &place);
    if (place.length == 0) {
        text_addf(text, "No results are on this computer; `pvm runs %s fetch DIR` brings them. ",
                  client->name);
        return false;
    }
    if (results && *results == '/')
        text_cut(&place, 0);
    if (results)
        text_addf(&place, "%s%s", place.length > 0 ? "/" : "", results);
    const bool is_whole = count >= catalog->result_count;
    const bool has_lost = is_whole && catalog_is_over(catalog) &&
                          fetch_check(client, spec, catalog, &ignored) < 0;
    strbuf_fini(&ignored);
    if (!catalog_is_over(catalog) || catalog->result_count == 0)
        text_addf(text, "Its results go to %s. ", place.text);
    else if (has_lost)
        text_addf(text, "Results had arrived in %s, but some are missing now. ", place.text);
    else if (is_whole)
        text_addf(text, "All results have arrived in %s. ", place.text);
    else
        text_addf(text, "%" PRIu64 " of %" PRIu64 " results have arrived in %s. ", count,
                  catalog->result_count, place.text);
    strbuf_fini(&place);
    return is_whole && !has_lost;
}

static void tell_delivery(const struct replay *replay, const struct spec *spec,
                          struct stored_history *head, struct strbuf *text)
{
    const struct catalog *catalog = &replay->catalog;
    const struct run_client *client = replay->client;
    const struct locator *locator = &client->found.locator;
    const bool prints = !spec->options.results && catalog->printed_bytes > 0;
    const bool is_fetched = MAX_OF(locator->fetched, catalog->fetched_count) >=
                            catalog->result_count;
    const bool lacks_files = has_files(&spec->options, catalog) && !tell_files(replay, spec, text);
    head->has_arrived = !lacks_files && (!prints || is_fetched);
    head->can_fetch = lacks_files && (!prints || is_fetched) && catalog_is_over(catalog) &&
                      fetch_knows(locator, spec->plan.folders.text);
    if (prints && is_fetched && catalog_is_over(catalog))
        text_addf(text, "Its printed output was fetched. ");
    else if (prints)
        text_addf(text, "Its printed output waits on %s for `pvm runs %s fetch`. ",
                  run_client_host(client), client->name);
    if (run_client_missing(client))
        text_addf(text, "%s cannot be reached, and may have more of it. ",
                  run_client_missing(client));
    if (text->length > 0)
        text_cut(text, text->length - 1); /* the blank behind the last sentence */
}

/* ---- writing ---- */

static void put_job(const struct history *history, size_t index, const struct catalog *catalog,
                    const struct options *options, struct strbuf *out)
{
    struct arena arena = {0};
    struct journal_result result;
    struct rd kept = rd_init(catalog->results.bytes, catalog->results.length);
    rd_bytes(&kept, history->results[index].kept_offset);
    journal_read_result(journal_read_text(&kept), &result);
    result.last_lines.end = result.last_lines.at; /* the list of failures has them */
    struct run_job job = outcome_job(catalog, options, history->results[index].job, &result,
                                     &arena);
    job.command = arena_format(&arena, "%.*s", RUN_TEXT_BYTES_MAX, job.command);
    need_memory(job.command != NULL);
    stored_job_write(out, job);
    arena_fini(&arena);
}

void history_put(const struct history *history, const struct replay *replay,
                 const struct spec *spec, struct strbuf *out)
{
    const struct catalog *catalog = &replay->catalog;
    struct strbuf delivery = {0};
    struct stored_history head = {
        .elapsed_us = replay_goes_on(replay) ? since_start(catalog, clock_wall_us())
                                             : history->end_us,
        .has_logged_in = replay->client->count > 1,
        .controller_count = history->controller_count,
        .job_count = MIN_OF(history->result_count, (uint64_t)STORED_JOBS_MAX)};
    tell_delivery(replay, spec, &head, &delivery);
    head.delivery = strbuf_text(&delivery);
    stored_history_write(out, head);
    text_append(out, &history->controllers);
    for (uint64_t n = history->result_count - head.job_count; n < history->result_count; n++)
        put_job(history, (size_t)(n % STORED_JOBS_MAX), catalog, &spec->options, out);
    need_memory(!out->failed && !history->controllers.failed);
    strbuf_fini(&delivery);
}
