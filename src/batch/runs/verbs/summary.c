/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes reports of locators and journals. */
#include "runs/verbs/summary.h"

#include "base/mem.h"
#include "jobs/stored_run.h"
#include "runs/journal/known_runs.h"
#include "runs/journal/outcome.h"
#include "runs/journal/registry.h"
#include "runs/journal/spec.h"
#include "runs/query/query_server.h"
#include "runs/results/fetch.h"
#include "runs/verbs/history.h"

#include <stdio.h>

enum { NOTES_SHOWN_MAX = 5 };

static void take_locator(struct stored_run *run, const struct locator *locator)
{
    *run = (struct stored_run){.name = locator->name,
                               .host = locator->holders[0],
                               .is_stopped = locator->is_stopped,
                               .is_fetched = locator->fetched >= locator->results,
                               .trouble = "",
                               .notes = ""};
    run->report = (struct run_report){.id = locator->id,
                                      .command = locator->command,
                                      .phase = outcome_phase(locator),
                                      .remark = "",
                                      .home = {true, locator->holders[1], ""},
                                      .done = locator->done,
                                      .failed = locator->failed,
                                      .total = locator->total,
                                      .failures = {run->failures, 0}};
}

void summary_list(bool asks_machines)
{
    struct map runs = {0};
    struct strbuf out = {0};
    if (asks_machines)
        query_server_list(&runs);
    else
        known_runs_add_stored(&runs);
    MAP_EACH(const struct found, known, &runs) {
        struct stored_run run;
        take_locator(&run, &known->locator);
        if (known_runs_is_named(&runs, known))
            stored_run_write(&out, &run);
    }
    need_memory(!out.failed);
    fwrite(strbuf_text(&out), 1, out.length, stdout);
    strbuf_fini(&out);
    known_runs_fini(&runs);
}

/* ---- a journal ---- */

static const char *need_text(const char *text)
{
    need_memory(text != NULL);
    return text;
}

/* A job's bytes must not steer the terminal. */
static const char *escape_text(const char *raw, bool has_lines, struct arena *arena)
{
    struct strbuf safe = {0};
    run_text_escape(&safe, raw, has_lines);
    const char *text = need_text(safe.failed ? NULL : arena_strdup(arena, strbuf_text(&safe)));
    strbuf_fini(&safe);
    return text;
}

static void list_failures(struct stored_run *run, const struct catalog *catalog,
                          const struct options *options, struct arena *arena)
{
    struct run_jobs *list = &run->report.failures;
    struct journal_result result;
    *list = (struct run_jobs){run->failures, 0};
    for (uint64_t id = catalog_find_last_failures(catalog, RUN_FAILURES_MAX); id <= catalog->count;
         id++) {
        if (catalog_job(catalog, id)->state != CATALOG_FAILED ||
            !catalog_result(catalog, id, &result))
            continue;
        struct run_job *job = &list->items[list->count++];
        *job = outcome_job(catalog, options, id, &result, arena);
        job->host = escape_text(job->host, false, arena);
        job->command = escape_text(job->command, false, arena);
        job->status = escape_text(job->status, false, arena);
        job->last_lines = escape_text(job->last_lines, true, arena);
    }
}

void summary_tell_failures(const struct catalog *catalog, const struct options *options)
{
    struct stored_run run = {.report.failed = catalog->failed_count};
    struct strbuf text = {0};
    struct arena arena = {0};
    list_failures(&run, catalog, options, &arena);
    stored_run_tell_failures(&text, &run.report);
    fputs(strbuf_text(&text), stderr);
    strbuf_fini(&text);
    arena_fini(&arena);
}

/* The last of the journal's |notes|, and all warnings about the files. */
static void tell_notes(struct strbuf *text, const struct run_client *client,
                       const struct spec *spec, struct strbuf *notes)
{
    size_t left = words_count(notes);
    if (left > NOTES_SHOWN_MAX)
        text_addf(text, "note: %zu earlier ones are left out; `pvm runs %s wait` prints all\n",
                  left - NOTES_SHOWN_MAX, client->name);
    fetch_warnings(&client->found.locator, spec->plan.folders.text, notes);
    WORDS_EACH(note, notes) {
        if (left > NOTES_SHOWN_MAX)
            left--;
        else
            text_addf(text, "note: %s\n", note);
    }
}

/* Reads the journal, and keeps the notes that hold in a word list. |history| may be NULL. */
static void gather_notes(struct replay *replay, struct strbuf *notes, struct history *history,
                         struct strbuf *error)
{
    struct journal_record record;
    for (enum replay_step step; (step = replay_next(replay, &record, error)) < REPLAY_CAUGHT_UP;) {
        if (step == REPLAY_RECORD && record.type == JOURNAL_NOTE && !replay_notes_wait(replay))
            words_add(notes, strbuf_text(&replay->catalog.note));
        if (step == REPLAY_RECORD && history)
            history_note(history, replay, &record);
    }
    replay_add_wait(replay, notes);
}

/* Without a controller a fetch is noted only on this computer. */
static void recall_fetches(struct locator *locator)
{
    struct locator here;
    if (!registry_load(locator->name, locator->id, &here))
        return;
    locator->fetched = MAX_OF(locator->fetched, here.fetched);
    locator_fini(&here);
}

static void put_journal(const struct replay *replay, const struct spec *spec, const char *notes,
                        struct strbuf *out)
{
    const struct catalog *catalog = &replay->catalog;
    const struct found *found = &replay->client->found;
    struct locator locator = found->locator;
    struct arena arena = {0};
    struct stored_run run;
    locator_update(&locator, catalog);
    const bool is_foreign = run_client_is_foreign(replay->client);
    locator.is_paused &= found->finding == FOUND_LIVE || is_foreign;
    take_locator(&run, &locator);
    run.source = found->finding == FOUND_BUSY ? STORED_BUSY : STORED_JOURNAL;
    run.source = found->finding == FOUND_LIVE ? STORED_LIVE : run.source;
    struct strbuf trouble = {0};
    const char *unreached = locator_is_over(&locator) ? NULL : run_client_unreached(replay->client);
    if (is_foreign) {
        run.source = STORED_FOREIGN;
        run_client_explain_foreign(replay->client, &trouble);
    } else if (unreached) {
        run.source = STORED_BUSY;
        run_client_explain_missing(replay->client, unreached, &trouble);
    }
    run.trouble = strbuf_text(trouble.length > 0 ? &trouble : &found->remark);
    run.notes = escape_text(notes, true, &arena);
    run.report.command = escape_text(locator.command, false, &arena);
    run.report.remark = run.is_stopped ? strbuf_text(&catalog->reason) : "";
    run.report.home.results = need_text(
        arena_format(&arena, "%s:%s", run_client_host(replay->client), strbuf_text(&found->path)));
    list_failures(&run, catalog, &spec->options, &arena);
    stored_run_write(out, &run);
    need_memory(!out->failed);
    strbuf_fini(&trouble);
    arena_fini(&arena);
}

void summary_put(struct run_client *client, bool wants_history, struct strbuf *out,
                 struct strbuf *error)
{
    struct replay replay = {.client = client, .brief_until = NEVER, .catalog.keeps_results = true};
    struct strbuf notes = {0}, told = {0};
    struct spec spec = {0};
    struct history *history = wants_history ? allocate(1, sizeof(*history)) : NULL;
    gather_notes(&replay, &notes, history, error);
    if (error->length == 0 && spec_read(&replay.catalog.spec, &spec, error) == 0) {
        recall_fetches(&client->found.locator);
        tell_notes(&told, client, &spec, &notes);
        put_journal(&replay, &spec, strbuf_text(&told), out);
        if (history)
            history_put(history, &replay, &spec, out);
    }
    if (history)
        history_fini(history);
    mem_free(history);
    spec_fini(&spec);
    strbuf_fini(&notes);
    strbuf_fini(&told);
    replay_fini(&replay, error->length > 0);
}
