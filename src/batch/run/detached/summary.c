/* SPDX-License-Identifier: BSD-3-Clause */
/* The lines of `pvm runs` for detached runs that the virtual machine does not report. */
#include "run/detached/summary.h"

#include "base/mem.h"
#include "run/detached/query_server.h"
#include "run/detached/fetch.h"
#include "run/journal/registry.h"
#include "run/journal/spec.h"

#include <inttypes.h>
#include <pvm3.h>
#include <stdio.h>

enum { FAILURES_SHOWN_MAX = 10, LINES_SHOWN_MAX = 5, NOTES_SHOWN_MAX = 5 };

static const char *state_of(const struct locator *locator, const char *otherwise)
{
    if (locator->done == locator->total)
        return "finished";
    return locator->is_stopped ? "stopped" : locator->is_paused ? "paused" : otherwise;
}

bool summary_list(char *const *others)
{
    struct strbuf names = {0}, known = {0};
    bool is_first = true;
    const bool has_machine = query_server_join();
    registry_list(&names, has_machine);
    for (; *others; others++)
        words_add(&known, *others);
    WORDS_EACH(name, &names) {
        struct locator locator;
        char done[48];
        if (words_have(&known, name) ||
            !((has_machine && registry_get(name, 0, &locator)) || registry_load(name, 0, &locator)))
            continue;
        if (is_first)
            printf("Detached runs that have ended or are out of sight, as last seen; "
                   "`pvm runs NAME` looks again:\n%-16s %-9s %13s %7s  %s\n",
                   "NAME", "STATE", "DONE", "FAILED", "RESULTS");
        is_first = false;
        str_format(done, sizeof(done), "%" PRIu64 "/%" PRIu64, locator.done, locator.total);
        printf("%-16s %-9s %13s %7" PRIu64 "  %s %s%s%s\n", name, state_of(&locator, "unknown"),
               done, locator.failed,
               locator_is_over(&locator) && locator.fetched == locator.results
                   ? "fetched, and kept on"
                   : "kept on",
               locator.holders[0], *locator.holders[1] ? " and " : "", locator.holders[1]);
        locator_fini(&locator);
    }
    strbuf_fini(&names);
    strbuf_fini(&known);
    pvm_exit();
    return !is_first;
}

/* ---- one run ---- */

/* A job's bytes must not steer the terminal. */
static void add_plain(struct strbuf *text, const uint8_t *at, const uint8_t *end)
{
    for (; at < end; at++)
        text_add(text, (*at < ' ' && *at != '\t') || *at == 0x7f ? (const uint8_t *)" " : at, 1);
}

static void add_last_lines(struct strbuf *text, struct rd lines)
{
    const uint8_t *at = lines.end - (rd_left(&lines) > 0);
    for (int count = 0; at > lines.at && (at[-1] != '\n' || ++count < LINES_SHOWN_MAX);)
        at--;
    while (at < lines.end) {
        const uint8_t *end = at;
        while (end < lines.end && *end != '\n')
            end++;
        text_addf(text, "    ");
        add_plain(text, at, end);
        text_addf(text, "\n");
        at = end + 1;
    }
}

static void print_failure(const struct catalog *catalog, const struct spec *spec, uint64_t number,
                          const struct strbuf *body, FILE *stream)
{
    const struct rd values = catalog_values(catalog, number);
    struct binding binding = {.number = number};
    struct strbuf text = {0}, command = {0};
    struct journal_result result;
    journal_read_result(rd_init(body->text, body->length), &result);
    binding.slot = result.slot;
    text_add(&binding.values, values.at, rd_left(&values));
    template_show(&spec->options.template, &binding, &command);
    text_addf(&text, "job %" PRIu64 " failed%s%.*s (", number, rd_left(&result.host) ? " on " : "",
              (int)rd_left(&result.host), (const char *)result.host.at);
    if (rd_left(&result.reason) > 0)
        add_plain(&text, result.reason.at, result.reason.end);
    else if (result.signal)
        text_addf(&text, "signal %u", result.signal);
    else
        text_addf(&text, "exit status %d", result.exit_status);
    text_addf(&text, "): %.200s\n", strbuf_text(&command));
    add_last_lines(&text, result.last_lines);
    fputs(text.text, stream);
    strbuf_fini(&text);
    strbuf_fini(&command);
    strbuf_fini(&binding.values);
}

static void print_failures(const struct catalog *catalog, const struct spec *spec,
                           const struct map *failures, FILE *stream)
{
    size_t shown = 0;
    for (uint64_t job = 1; job <= catalog->count && shown < FAILURES_SHOWN_MAX; job++) {
        if (catalog_job(catalog, job)->state == CATALOG_FAILED) {
            print_failure(catalog, spec, job, map_get(failures, job), stream);
            shown++;
        }
    }
    if (shown < catalog->failed_count)
        fprintf(stream, "and %" PRIu64 " more\n", catalog->failed_count - shown);
}

static void print_notes(const struct run_client *client, const struct spec *spec,
                        struct strbuf *notes)
{
    size_t left = words_count(notes);
    if (left > NOTES_SHOWN_MAX)
        printf("note: %zu earlier ones are left out; `pvm runs %s wait` prints all\n",
               left - NOTES_SHOWN_MAX, client->name);
    fetch_warnings(&client->found.locator, spec->plan.folders.text, notes);
    WORDS_EACH(note, notes) {
        if (left <= NOTES_SHOWN_MAX)
            printf("note: %s\n", note);
        left -= left > 0;
    }
}

static void print_state(const struct run_client *client, const struct catalog *catalog)
{
    const struct found *found = &client->found;
    struct locator locator = found->locator;
    const bool is_live = found->finding == FOUND_LIVE;
    locator_update(&locator, catalog);
    locator.is_paused &= is_live;
    printf("%s: %s\n", locator.name, locator.command);
    printf("%s%s%s: %" PRIu64 " of %" PRIu64 " done, %" PRIu64 " failed\n",
           state_of(&locator, is_live ? "running" : "interrupted"),
           locator.is_stopped ? ", because " : "",
           locator.is_stopped ? strbuf_text(&catalog->reason) : "", locator.done, locator.total,
           locator.failed);
    if (found->remark.length > 0)
        printf("%s\n", found->remark.text);
    if (found->finding == FOUND_BUSY)
        printf("its virtual machine waits for most of its hosts; `pvm runs %s resume --force` "
               "starts a new one\n",
               locator.name);
    else if (is_live)
        printf("the controller is on %s, %s%s\n", locator.holders[0],
               *locator.holders[1] ? "its standby on " : "without a standby", locator.holders[1]);
    if (locator.done < locator.total && found->finding != FOUND_BUSY &&
        (!is_live || locator.is_stopped))
        printf("`pvm runs %s resume` goes on\n", locator.name);
    printf("the results are kept in %s:%s", run_client_host(client), strbuf_text(&found->path));
    if (locator.fetched < locator.results)
        printf("; `pvm runs %s fetch` brings them", locator.name);
    printf("\n");
}

/* Keeps the bodies of failed results by job, and all notes in a word list. */
static void gather(struct replay *replay, struct map *failures, struct strbuf *notes)
{
    struct journal_record record;
    for (enum replay_step step; (step = replay_next(replay, &record)) < REPLAY_CAUGHT_UP;) {
        if (step == REPLAY_RECORD && record.type == JOURNAL_NOTE)
            words_add(notes, strbuf_text(&replay->catalog.note));
        if (step != REPLAY_RECORD || record.type != JOURNAL_RESULT ||
            catalog_job(&replay->catalog, record.number)->state != CATALOG_FAILED)
            continue;
        struct strbuf *body = entry_make(failures, record.number, sizeof(*body));
        text_cut(body, 0);
        text_add(body, record.body.at, rd_left(&record.body));
    }
}

static int report(struct replay *replay, bool is_whole)
{
    const struct catalog *catalog = &replay->catalog;
    struct strbuf notes = {0}, *error = replay->client->error;
    struct map failures = {0};
    struct spec spec = {0};
    gather(replay, &failures, &notes);
    if (error->length == 0 && spec_read(&catalog->spec, &spec, error) == 0) {
        if (is_whole) {
            print_state(replay->client, catalog);
            print_notes(replay->client, &spec, &notes);
        }
        print_failures(catalog, &spec, &failures, is_whole ? stdout : stderr);
    }
    for (size_t i = 0; i < failures.count; i++)
        strbuf_fini(failures.entries[i].value);
    map_free_values(&failures);
    spec_fini(&spec);
    strbuf_fini(&notes);
    return error->length > 0 ? -1 : 0;
}

int summary_show(struct replay *replay)
{
    return report(replay, true);
}

void summary_complain(struct run_client *client)
{
    struct replay replay = {.client = client, .brief_until = NEVER};
    report(&replay, false);
    replay_fini(&replay);
}
