/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of runs, the page of one run, and their JSON. */
#include "console/common/run_text.h"

#include "base/each.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/units.h"
#include "console/common/out.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { FAILURES_SHOWN_MAX = 10, DATE_BYTES = 32 };

static const char *const order_names[] = {"", "pause", "resume", "cancel", "retry"};
static const char *const phases[PHASE_COUNT] = {"running", "paused", "stopping", "finished",
                                                "stopped"};

static double seconds(uint64_t us)
{
    return (double)us / 1e6;
}

/* The start of the run, since 1970; 0 = unknown. The id of a detached run is its start. */
static uint64_t started_us(const struct seen_run *run)
{
    if (!run->has_report)
        return 0;
    return run->report.home.is_detached && str_equal(run->entry.kind, "run") ? run->report.id
                                                                             : run->started_us;
}

static const char *date_of(uint64_t us, char text[DATE_BYTES])
{
    const time_t time = (time_t)(us / 1000000);
    struct tm parts;
    if (!us || !localtime_r(&time, &parts) || !strftime(text, DATE_BYTES, "%Y-%m-%d %H:%M", &parts))
        return "-";
    return text;
}

const char *run_state(const struct seen_run *run)
{
    const struct run_report *report = &run->report;
    if (run->contact == CONTACT_FOREIGN)
        return "foreign";
    if (run->contact == CONTACT_SILENT)
        return "silent";
    if (run->contact == CONTACT_GONE && report->phase < PHASE_FINISHED)
        return "lost";
    if (report->phase == PHASE_WORKING && report->done == report->total && !report->is_total_final)
        return "idle";
    return phases[report->phase];
}

enum run_order run_order_parse(const char *name)
{
    for (enum run_order order = ORDER_PAUSE; order <= ORDER_RETRY; order++)
        if (str_equal(name, order_names[order]))
            return order;
    return ORDER_NONE;
}

/* ---- JSON ---- */

void run_job_json(struct strbuf *json, const struct run_job *job)
{
    static const char *const outcomes[JOB_OUTCOME_COUNT] = {"running", "succeeded", "failed"};
    json_addf(json, "{job:%" PRIu64 " serial:%" PRIu64 " count:%" PRIu64 " outcome:%s", job->id,
              job->serial, job->count, outcomes[job->outcome]);
    json_addf(json, "start:%.3f seconds:%.3f host:%s command:%s status:%s last_lines:%s}",
              seconds(job->start_us), seconds(job->run_us), job->host, job->command, job->status,
              job->last_lines);
}

static void add_jobs(struct strbuf *json, const char *name, const struct run_jobs *jobs)
{
    json_addf(json, "%s:[", name);
    for (size_t i = 0; i < jobs->count; i++)
        run_job_json(json, &jobs->items[i]);
    json_addf(json, "]");
}

static void add_report(struct strbuf *json, const struct run_report *report)
{
    json_addf(json, "command:%s remark:%s orders:[", report->command, report->remark);
    for (enum run_order order = ORDER_PAUSE; order <= ORDER_RETRY; order++)
        json_addf(json, "%s", report->orders >> order & 1 ? order_names[order] : NULL);
    json_addf(json, "] detached:%c standby:%s results:%s", (int)report->home.is_detached,
              report->home.standby, report->home.results);
    json_addf(json, "done:%" PRIu64 " failed:%" PRIu64 " running:%" PRIu64 " total:%" PRIu64,
              report->done, report->failed, report->running, report->total);
    json_addf(json, "total_final:%c slots:%u elapsed:%.3f", (int)report->is_total_final,
              report->slots, seconds(report->elapsed_us));
    json_addf(json, report->rate > 0 ? "rate:%.6g" : "rate:null", report->rate);
    json_addf(json, report->left_us != RUN_UNKNOWN_US ? "left:%.3f" : "left:null",
              seconds(report->left_us));
    if (report->resting.count == 0)
        return;
    json_addf(json, "resting:[");
    for (size_t i = 0; i < report->resting.count; i++)
        json_addf(json, "{host:%s error:%s}", report->resting.items[i].host,
                  report->resting.items[i].status);
    json_addf(json, "]");
}

/* Leaves the object open. */
static void begin_run(struct strbuf *json, const char *name, const struct seen_run *run,
                      const char *state, bool with_jobs)
{
    json_addf(json, "%s:{name:%s id:'%016" PRIx64 "' kind:%s tid:'t%x' host:%s", name, run->name,
              run->entry.id, run->entry.kind, (unsigned)run->tid, run->host);
    json_addf(json, "state:%s silent:%.3f", state, seconds(run->silent_us));
    if (run->has_report) {
        add_report(json, &run->report);
        json_addf(json, "started:%.3f", seconds(started_us(run)));
    }
    if (run->has_report && with_jobs) {
        add_jobs(json, "running_jobs", &run->report.running_jobs);
        add_jobs(json, "recent", &run->report.recent);
        add_jobs(json, "failures", &run->report.failures);
    }
}

static void add_run(struct strbuf *json, const char *name, const struct seen_run *run,
                    const char *state, bool with_jobs)
{
    begin_run(json, name, run, state, with_jobs);
    json_addf(json, "}");
}

void run_json(struct strbuf *json, const struct seen_run *run)
{
    begin_run(json, NULL, run, run_state(run), true);
    json_addf(json, "excluded:[");
    for (size_t i = 0; run->has_report && i < run->report.excluded.count; i++)
        json_addf(json, "{host:%s reason:%s}", run->report.excluded.items[i].host,
                  run->report.excluded.items[i].status);
    json_addf(json, "]}");
}

/* ---- stored runs ---- */

static const char *stored_state(const struct stored_run *run)
{
    const bool is_unseen = run->source == STORED_LOCATOR ||
                           (run->source == STORED_BUSY && *run->trouble);
    if (run->report.phase == PHASE_WORKING && run->source != STORED_LIVE &&
        run->source != STORED_FOREIGN)
        return is_unseen ? "unknown" : "interrupted";
    return phases[run->report.phase];
}

static void write_stored(struct strbuf *json, const char *name, const struct stored_run *run,
                         bool with_jobs)
{
    const struct seen_run seen = {.entry = {.id = run->report.id, .kind = "run"},
                                  .name = run->name,
                                  .host = run->host,
                                  .has_report = true,
                                  .report = run->report};
    add_run(json, name, &seen, stored_state(run), with_jobs);
}

void run_stored_json(struct strbuf *json, const struct stored_run *run)
{
    write_stored(json, NULL, run, true);
}

/* Returns the state. In JSON it also adds the run, which has its failures if it has a |name|. */
static const char *add_stored(const char *name, const struct stored_run *run)
{
    if (out_is_json())
        write_stored(out_json(), name, run, name != NULL);
    return stored_state(run);
}

/* Returns the length of the cell, which replaces |text|. */
static int format_results(const struct stored_run *run, struct strbuf *text)
{
    const struct run_report *report = &run->report;
    strbuf_fini(text);
    strbuf_addf(text, "%skept on %s%s%s",
                report->phase >= PHASE_FINISHED && run->is_fetched ? "fetched, and " : "",
                run->host, *report->home.standby ? " and " : "", report->home.standby);
    return (int)text->length;
}

static void print_stored_row(const struct stored_run *run, bool is_first, int results_width)
{
    const struct run_report *report = &run->report;
    struct strbuf results = {0};
    char done[48], date[DATE_BYTES];
    if (is_first)
        out_head("Detached runs that have ended or cannot be reached, as last seen; `pvm runs "
                 "NAME` looks again:\n%-16s %-9s %13s %7s  %-*s  STARTED\n",
                 "NAME", "STATE", "DONE", "FAILED", results_width, "RESULTS");
    str_format(done, sizeof(done), "%" PRIu64 "/%" PRIu64, report->done, report->total);
    format_results(run, &results);
    out_head("%-16s %-9s %13s %7" PRIu64 "  %-*s  %s\n", run->name, add_stored(NULL, run), done,
             report->failed, results_width, strbuf_text(&results), date_of(report->id, date));
    strbuf_fini(&results);
}

void run_print_stored(const struct stored_run *run)
{
    const struct run_report *report = &run->report;
    struct strbuf failures = {0};
    out_head("%s: %s\n%s%s%s: %" PRIu64 " of %" PRIu64 " done, %" PRIu64 " failed\n", run->name,
             report->command, add_stored("run", run), run->is_stopped ? ", because " : "",
             report->remark, report->done, report->total, report->failed);
    if (*run->trouble)
        out_say("%s\n", run->trouble);
    if (run->source == STORED_BUSY && !*run->trouble)
        out_say("its virtual machine waits for most of its hosts; `pvm runs %s resume --force` "
                "starts a new one\n",
                run->name);
    if (run->source == STORED_LIVE)
        out_head("the controller is on %s, %s%s\n", run->host,
                 *report->home.standby ? "its standby on " : "without a standby",
                 report->home.standby);
    if (report->done < report->total && run->source != STORED_BUSY &&
        run->source != STORED_FOREIGN && (run->source != STORED_LIVE || run->is_stopped))
        out_say("`pvm runs %s resume` resumes it\n", run->name);
    out_head("the results are kept in %s", report->home.results);
    if (!run->is_fetched)
        out_head("; `pvm runs %s fetch` brings them", run->name);
    out_head("\n");
    out_say("%s", run->notes);
    stored_run_tell_failures(&failures, report);
    out_head("%s", strbuf_text(&failures));
    strbuf_fini(&failures);
}

/* ---- the table ---- */

enum column { NAME, KIND, HOST, STATE, DONE, RUNNING, FAILED, RATE, LEFT, STARTED, COLUMN_COUNT };

static const char *const headings[COLUMN_COUNT] = {"NAME",    "KIND",   "HOST", "STATE", "DONE",
                                                   "RUNNING", "FAILED", "RATE", "LEFT",  "STARTED"};

/* Less than a second for the jobs that are known says nothing of those that are not. */
static bool knows_time_left(const struct run_report *report)
{
    return report->left_us != RUN_UNKNOWN_US &&
           (report->is_total_final || seconds(report->left_us) >= 1);
}

/* Replaces |text|. Without |run| the cell is the heading. */
static const char *format_cell(const struct seen_run *run, enum column column, struct strbuf *text)
{
    if (!run)
        return headings[column];
    const char *const words[] = {run->name, run->entry.kind, run->host, run_state(run)};
    const struct run_report *report = &run->report;
    strbuf_fini(text);
    if (column <= STATE)
        return words[column];
    if (!run->has_report || (column == RATE && report->rate <= 0) ||
        (column == LEFT && !knows_time_left(report)))
        return "-";
    if (column == DONE) {
        strbuf_addf(text, "%" PRIu64 "/%" PRIu64 "%s", report->done, report->total,
                    report->is_total_final ? "" : "+");
    } else if (column == STARTED) {
        strbuf_addf(text, "%s", date_of(started_us(run), (char[DATE_BYTES]){0}));
    } else if (column == RATE) {
        units_add_rate(text, report->rate);
    } else if (column == LEFT) {
        strbuf_addf(text, "%s", report->is_total_final ? "" : "over ");
        units_add_time(text, seconds(report->left_us));
    } else {
        strbuf_addf(text, "%" PRIu64, column == RUNNING ? report->running : report->failed);
    }
    return strbuf_text(text);
}

/* In characters of UTF-8. */
static int width_of(const char *text)
{
    int width = 0;
    for (; *text; text++)
        if (((unsigned char)*text & 0xc0) != 0x80)
            width++;
    return width;
}

static void print_table(const struct seen_run *const *runs, size_t count)
{
    struct strbuf text = {0};
    int widths[COLUMN_COUNT] = {0};
    for (size_t row = 0; row <= count; row++) {
        for (enum column column = 0; column < COLUMN_COUNT; column++) {
            const int width = width_of(format_cell(row ? runs[row - 1] : NULL, column, &text));
            widths[column] = MAX_OF(widths[column], width);
        }
    }
    for (size_t row = 0; row <= count; row++) {
        for (enum column column = 0; column < COLUMN_COUNT; column++) {
            const char *word = format_cell(row ? runs[row - 1] : NULL, column, &text);
            const int room = widths[column] - width_of(word);
            out_head("%*s%s%*s%s", column > STATE ? room : 0, "", word, column > STATE ? 0 : room,
                     "", column == STARTED ? "\n" : "  ");
        }
    }
    strbuf_fini(&text);
}

static void print_trouble(const struct seen_run *run)
{
    if (run->contact == CONTACT_SILENT)
        out_head("%s does not answer: it is stopped or its output is not read, or %s is silent\n",
                 run->name, run->host);
    else if (run->contact == CONTACT_FOREIGN)
        out_head("t%x runs another release; the pvm of that release shows it\n",
                 (unsigned)run->tid);
    else if (*run->report.remark)
        out_head("%s: %s\n", run->name, run->report.remark);
    for (size_t i = 0; i < run->report.resting.count; i++)
        out_head("%s: %s gets no jobs for now; its last error: %s\n", run->name,
                 run->report.resting.items[i].host, run->report.resting.items[i].status);
}

static bool reports_itself(const struct viewer *viewer, const char *name)
{
    for (size_t i = 0; i < viewer->count; i++)
        if (viewer->runs[i]->report.home.is_detached &&
            str_equal(viewer->runs[i]->entry.name, name))
            return true;
    return false;
}

bool runs_are_live_last(void)
{
    return !out_is_json() && isatty(STDOUT_FILENO);
}

/* A run that reports, or else the place of its stored report. */
struct row {
    uint64_t started_us;
    size_t index; /* before sorting */
    const struct seen_run *seen;
    struct rd stored;
};

static int compare_rows(const void *first, const void *second)
{
    const struct row *a = first, *b = second;
    if (a->started_us != b->started_us)
        return a->started_us < b->started_us ? -1 : 1;
    return a->index < b->index ? -1 : 1;
}

/* The oldest first, and silent ones last. Returns how many; with NULL it only counts. */
static size_t list_rows(const struct viewer *viewer, struct rd stored, struct row *rows)
{
    struct stored_run run;
    size_t count = 0;
    for (; count < viewer->count; count++) {
        const struct seen_run *seen = viewer->runs[count];
        if (rows)
            rows[count] = (struct row){.started_us = seen->has_report ? started_us(seen)
                                                                      : UINT64_MAX,
                                       .index = count,
                                       .seen = seen};
    }
    for (struct rd at = stored; stored_run_read(&stored, &run); at = stored) {
        if (reports_itself(viewer, run.name))
            continue;
        const bool is_last = run.report.phase < PHASE_FINISHED && runs_are_live_last();
        if (rows)
            rows[count] = (struct row){is_last ? UINT64_MAX : run.report.id, count, NULL, at};
        count++;
    }
    if (rows)
        qsort(rows, count, sizeof(*rows), compare_rows);
    return count;
}

static void print_live_runs(const struct seen_run *const *runs, size_t count)
{
    if (count > 0)
        print_table(runs, count);
    for (size_t i = 0; i < count; i++)
        print_trouble(runs[i]);
}

/* |seen| has room for all runs that report. */
static void print_rows(const struct row *rows, size_t count, const struct seen_run **seen)
{
    struct stored_run run;
    struct strbuf results = {0};
    size_t seen_count = 0;
    int width = 0;
    for (const struct row *row = rows; row < rows + count; row++) {
        if (row->seen)
            seen[seen_count++] = row->seen;
        else if (stored_run_read((struct rd[]){row->stored}, &run) &&
                 format_results(&run, &results) > width)
            width = (int)results.length;
    }
    strbuf_fini(&results);
    if (!runs_are_live_last())
        print_live_runs(seen, seen_count);
    for (size_t i = 0, printed = 0; i < count; i++) {
        if (rows[i].seen && out_is_json())
            add_run(out_json(), NULL, rows[i].seen, run_state(rows[i].seen), false);
        else if (!rows[i].seen && stored_run_read((struct rd[]){rows[i].stored}, &run))
            print_stored_row(&run, printed++ == 0, width);
    }
    if (!runs_are_live_last())
        return;
    if (seen_count > 0 && seen_count < count)
        out_head("\n");
    print_live_runs(seen, seen_count);
}

void runs_print(const struct viewer *viewer, struct rd stored)
{
    struct row *rows = mem_calloc(list_rows(viewer, stored, NULL) + 1, sizeof(*rows));
    const struct seen_run **seen = mem_calloc(viewer->count + 1, sizeof(void *));
    out_list("runs");
    if (rows && seen)
        print_rows(rows, list_rows(viewer, stored, rows), seen);
    else
        out_refuse("no memory; close other programs");
    out_list_end();
    mem_free(rows);
    mem_free((void *)seen);
}

/* ---- one run ---- */

static void print_jobs(const struct run_job *jobs, size_t count)
{
    char margin[32];
    int id_width = (int)strlen("JOB"), host_width = (int)strlen("HOST");
    ARRAY_EACH(job, jobs, count) {
        char id[24];
        const int digits = (int)str_format(id, sizeof(id), "%" PRIu64, job->id);
        id_width = MAX_OF(id_width, digits);
        host_width = MAX_OF(host_width, (int)strlen(job->host));
    }
    out_head("  %*s  %-*s  %11s  COMMAND\n", id_width, "JOB", host_width, "HOST", "TIME");
    str_format(margin, sizeof(margin), "  %*s  | ", id_width, "");
    for (const struct run_job *job = jobs; job < jobs + count; job++) {
        struct strbuf time = {0}, lines = {0};
        if (job->run_us > 0) /* else it never started, or was lost */
            units_add_time(&time, seconds(job->run_us));
        out_head("  %*" PRIu64 "  %-*s  %11s  %s\n", id_width, job->id, host_width, job->host,
                 strbuf_text(&time), job->command);
        strbuf_fini(&time);
        if (*job->status)
            out_head("  %*s  %s\n", id_width, "", job->status);
        stored_run_tell_lines(&lines, margin, job);
        out_head("%s", strbuf_text(&lines));
        strbuf_fini(&lines);
    }
}

static void print_home(const struct seen_run *run)
{
    const struct run_home *home = &run->report.home;
    if (home->is_detached)
        out_head("Detached: its controller is on %s, %s%s\n", run->host,
                 *home->standby ? "its standby on " : "without a standby", home->standby);
    if (*home->results)
        out_head("Results: %s\n", home->results);
}

void run_print(const struct seen_run *run)
{
    const struct run_report *report = &run->report;
    const struct run_jobs *running = &report->running_jobs, *failures = &report->failures;
    const size_t shown = MIN_OF(failures->count, FAILURES_SHOWN_MAX);
    if (out_is_json()) {
        add_run(out_json(), "run", run, run_state(run), true);
        return;
    }
    print_table(&run, 1);
    print_trouble(run);
    if (*report->command)
        out_head("\nCommand: %s\n", report->command);
    print_home(run);
    if (running->count > 0) {
        out_head("\nRunning");
        if (running->count < report->running)
            out_head(", %zu of %" PRIu64, running->count, report->running);
        out_head(":\n");
        print_jobs(running->items, running->count);
    }
    if (shown > 0) {
        out_head("\nFailed");
        if (shown < failures->count)
            out_head(", the last %zu (--json has the last %zu)", shown, failures->count);
        out_head(":\n");
        print_jobs(failures->items + failures->count - shown, shown);
    }
}
