/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides when to list and to read, and runs pvm-run for that. */
#include "web/stored.h"

#include "base/hash.h"
#include "base/mem.h"
#include "runs/verbs/verbs.h"
#include "system/capture.h"
#include "web/actions.h"
#include "web/model.h"
#include "web/runs.h"

#include <math.h>
#include <string.h>

enum {
    LIST_EVERY_S = 2,
    READ_EVERY_S = 2,
    LOGIN_EVERY_S = 60, /* many could get us banned */
    FAILURE_PAUSE_S = 300,
    PAUSE_FACTOR = 10, /* a pause is that much longer than the reading before it */
    NAME_BYTES = RUN_NAME_BYTES_MAX + 1
};
#define TICK_S 0.1

/* Only this file's thread frees a known_run, so that thread may keep a pointer without the lock. */
struct known_run {
    char name[NAME_BYTES];
    uint64_t id;
    uint64_t listed, read; /* digests of its last locator and of its last report; 0 = none */
    bool is_listed;
    bool is_wanted; /* a reading, at once */
    double due_s;   /* of one that nobody has asked for */
    uint64_t readings;
};

static struct map known; /* by id */
static bool has_news;    /* a run has begun or ended since the last list */

static struct known_run *find_or_add_run(uint64_t id, const char *name)
{
    struct known_run *run = need(map_make(&known, id, sizeof(*run)));
    if (!run->id) {
        *run = (struct known_run){.id = id, .due_s = INFINITY};
        str_copy(run->name, sizeof(run->name), name);
    }
    return run;
}

static uint64_t digest_of(const struct stored_run *run)
{
    const struct run_report *report = &run->report;
    const uint64_t facts[] = {report->phase, run->is_fetched, report->done, report->failed,
                              report->total};
    uint64_t hash = HASH_BEGIN;
    for (size_t i = 0; i < ARRAY_LEN(facts); i++)
        hash = hash_number(hash, facts[i]);
    return hash | 1;
}

/* Releases the lock meanwhile. */
static bool call_pvm_run(const char *first, const char *second, struct strbuf *output,
                         struct strbuf *errors)
{
    char path[PROGRAM_PATH_BYTES];
    char *argv[] = {action_find_program("pvm-run", path), VERBS_OPTION, (char *)first,
                    (char *)second, NULL};
    struct capture capture = {
        .argv = argv, .is_detached = true, .output = output, .errors = errors};
    model_unlock();
    const int error = capture_run(&capture);
    model_lock();
    if (error)
        strbuf_addf(errors, "%s cannot be started: %s; install it beside pvmweb", path,
                    strerror(error));
    return !error && capture.wait_status == 0 && !output->failed;
}

/* ---- locators ---- */

static void take_locator(const struct stored_run *seen)
{
    struct known_run *run = find_or_add_run(seen->report.id, seen->name);
    const uint64_t digest = digest_of(seen);
    const bool is_news = digest != run->listed && digest != run->read;
    if (is_news && !runs_has(run->id))
        runs_take_stored(seen);
    if (is_news && (run->listed || seen->report.phase < PHASE_FINISHED))
        run->is_wanted |= !runs_is_reporting(run->id);
    run->listed = digest;
    run->is_listed = true;
}

/* The id of a detached run is the time of its start. */
static bool is_among_last(struct rd all, uint64_t id)
{
    struct stored_run other;
    int later = 0;
    while (later < ENDED_RUNS_MAX && stored_run_read(&all, &other))
        if (other.report.id > id)
            later++;
    return later < ENDED_RUNS_MAX;
}

/* Forgets the runs that were removed, or whose name a later run has taken. A run that was never
 * listed may have its files only on other computers. */
static void forget_unlisted(void)
{
    MAP_EACH_BACKWARDS(struct known_run, run, &known) {
        if (run->is_listed || runs_is_reporting(run->id))
            continue;
        if (run->listed)
            runs_forget(run->id);
        else
            runs_keep_last_report(run->id);
        map_remove(&known, run->id);
        mem_free(run);
    }
}

static void list_locators(void)
{
    struct strbuf output = {0}, errors = {0};
    struct stored_run seen;
    has_news = false;
    if (call_pvm_run(VERBS_STORED, NULL, &output, &errors)) {
        const struct rd all = rd_init(output.text, output.length);
        MAP_EACH(struct known_run, run, &known)
            run->is_listed = false;
        for (struct rd in = all; stored_run_read(&in, &seen);)
            if (seen.report.phase < PHASE_FINISHED || is_among_last(all, seen.report.id))
                take_locator(&seen);
        forget_unlisted();
    }
    strbuf_fini(&output);
    strbuf_fini(&errors);
}

/* ---- journals ---- */

/* Returns the pause before the next reading. */
static double take_journal(struct known_run *run, struct rd in, const char *errors)
{
    struct stored_run seen;
    struct stored_history history;
    if (!stored_run_read(&in, &seen) || !stored_history_read(&in, &history) ||
        seen.report.id != run->id) {
        runs_note_trouble(run->id, *errors ? errors : "its journal was not found");
        return FAILURE_PAUSE_S;
    }
    run->read = digest_of(&seen);
    runs_take_history(&seen, &history, in);
    if (seen.source != STORED_LIVE || history.has_logged_in)
        return seen.report.phase < PHASE_FINISHED ? LOGIN_EVERY_S : INFINITY;
    return seen.report.phase < PHASE_FINISHED || history.can_fetch ? READ_EVERY_S : INFINITY;
}

/* Drops the result if another reading was wanted meanwhile, because it may be out of date. */
static void read_journal(struct known_run *run)
{
    struct strbuf output = {0}, errors = {0};
    const double begin_s = now_s();
    run->is_wanted = false;
    call_pvm_run(run->name, VERBS_HISTORY, &output, &errors);
    if (!run->is_wanted) {
        const double pause_s = take_journal(run, rd_init(output.text, output.length),
                                            strbuf_text(&errors));
        run->due_s = now_s() + MAX_OF(pause_s, (now_s() - begin_s) * PAUSE_FACTOR);
        run->readings++;
    }
    strbuf_fini(&output);
    strbuf_fini(&errors);
}

/* The newest first. */
static struct known_run *next_to_read(void)
{
    struct known_run *next = NULL;
    MAP_EACH(struct known_run, run, &known) {
        const bool is_due = run->due_s <= now_s() && !runs_is_reporting(run->id);
        if ((run->is_wanted || is_due) && runs_has(run->id) && (!next || run->id > next->id))
            next = run;
    }
    return next;
}

static void *follow_stored_runs(void *unused)
{
    double list_s = now_s() + LIST_EVERY_S;
    model_lock();
    for (;;) {
        struct known_run *run = next_to_read();
        const bool is_watched = now_s() < model.request_s + WATCHED_S;
        if (!is_watched && !has_news) {
            model_await_watcher();
        } else if (now_s() >= list_s) {
            list_locators();
            list_s = now_s() + LIST_EVERY_S;
        } else if (run && is_watched) {
            read_journal(run);
        } else {
            model_sleep(TICK_S);
        }
    }
    return unused;
}

/* ---- the calls ---- */

bool stored_start(void)
{
    model_lock();
    list_locators();
    const bool has_any = known.count > 0;
    model_unlock();
    thread_start(follow_stored_runs, NULL);
    return has_any;
}

void stored_expect(uint64_t id, const char *name)
{
    find_or_add_run(id, name)->is_wanted = true;
    has_news = true;
    model_wake();
}

void stored_expect_named(const char *name)
{
    MAP_EACH(struct known_run, run, &known)
        run->is_wanted |= str_has_prefix(name, run->name) && strchr("@", name[strlen(run->name)]) &&
                          !runs_is_reporting(run->id);
}

bool stored_look(uint64_t id)
{
    struct known_run *run = map_get(&known, id);
    if (!run || !runs_has(id))
        return false;
    run->is_wanted = true;
    for (const uint64_t before = run->readings; run && run->readings == before && runs_has(id);) {
        model_watch();
        model_sleep(TICK_S);
        run = map_get(&known, id);
    }
    return true;
}
