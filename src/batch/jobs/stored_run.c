/* SPDX-License-Identifier: BSD-3-Clause */
/* One list of the fields serves both directions. With |out|, a pass_ function writes its field
 * there and returns it; without, it returns the field that it reads from |in|. */
#include "jobs/stored_run.h"

#include "base/each.h"
#include "base/logtext.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define MARK "stored run 2"

enum { FAILURES_SHOWN_MAX = 10, LINES_SHOWN_MAX = 5 };

static const char *pass_text(struct rd *in, struct strbuf *out, const char *text)
{
    if (out) {
        strbuf_add(out, text, strlen(text) + 1);
        return text;
    }
    return stored_run_read_word(in);
}

const char *stored_run_read_word(struct rd *in)
{
    const uint8_t *end = rd_left(in) > 0 ? memchr(in->at, 0, rd_left(in)) : NULL;
    in->bad |= !end;
    return end && rd_ok(in) ? (const char *)rd_bytes(in, (size_t)(end - in->at) + 1) : "";
}

static uint64_t pass_number(struct rd *in, struct strbuf *out, uint64_t number)
{
    char digits[24];
    str_format(digits, sizeof(digits), "%" PRIu64, number);
    return strtoull(pass_text(in, out, digits), NULL, 10);
}

static void pass_job(struct rd *in, struct strbuf *out, struct run_job *job)
{
    job->id = pass_number(in, out, job->id);
    job->outcome = (enum job_outcome)(pass_number(in, out, job->outcome) % JOB_OUTCOME_COUNT);
    job->start_us = pass_number(in, out, job->start_us);
    job->run_us = pass_number(in, out, job->run_us);
    job->host = pass_text(in, out, job->host);
    job->command = pass_text(in, out, job->command);
    job->status = pass_text(in, out, job->status);
    job->last_lines = pass_text(in, out, job->last_lines);
    job->count = 1;
}

static void pass_history(struct rd *in, struct strbuf *out, struct stored_history *history)
{
    history->elapsed_us = pass_number(in, out, history->elapsed_us);
    history->delivery = pass_text(in, out, history->delivery);
    history->has_arrived = pass_number(in, out, history->has_arrived);
    history->can_fetch = pass_number(in, out, history->can_fetch);
    history->has_logged_in = pass_number(in, out, history->has_logged_in);
    history->controller_count = pass_number(in, out, history->controller_count);
    history->job_count = pass_number(in, out, history->job_count);
}

static bool pass_run(struct rd *in, struct strbuf *out, struct stored_run *run)
{
    struct run_report *report = &run->report;
    const bool has_mark = str_equal(pass_text(in, out, MARK), MARK);
    run->source = (enum stored_source)pass_number(in, out, run->source);
    run->host = pass_text(in, out, run->host);
    report->home.standby = pass_text(in, out, report->home.standby);
    report->done = pass_number(in, out, report->done);
    report->failed = pass_number(in, out, report->failed);
    report->total = pass_number(in, out, report->total);
    report->id = pass_number(in, out, report->id);
    report->phase = (enum run_phase)(pass_number(in, out, report->phase) % PHASE_COUNT);
    report->command = pass_text(in, out, report->command);
    report->remark = pass_text(in, out, report->remark);
    report->home.results = pass_text(in, out, report->home.results);
    run->name = pass_text(in, out, run->name);
    run->is_stopped = pass_number(in, out, run->is_stopped);
    run->is_fetched = pass_number(in, out, run->is_fetched);
    run->trouble = pass_text(in, out, run->trouble);
    run->notes = pass_text(in, out, run->notes);
    const size_t count = (size_t)pass_number(in, out, report->failures.count);
    report->failures = (struct run_jobs){run->failures, MIN_OF(count, RUN_FAILURES_MAX)};
    for (struct run_job *job = run->failures; job < run->failures + report->failures.count; job++)
        pass_job(in, out, job);
    return has_mark;
}

void stored_run_write(struct strbuf *out, struct stored_run *run)
{
    pass_run(&(struct rd){0}, out, run);
}

bool stored_run_read(struct rd *in, struct stored_run *run)
{
    if (rd_left(in) == 0)
        return false;
    *run = (struct stored_run){
        .report = {.home.is_detached = true, .is_total_final = true, .left_us = RUN_UNKNOWN_US}};
    if (!pass_run(in, NULL, run))
        in->bad = true;
    return rd_ok(in);
}

void stored_history_write(struct strbuf *out, struct stored_history history)
{
    pass_history(&(struct rd){0}, out, &history);
}

bool stored_history_read(struct rd *in, struct stored_history *history)
{
    *history = (struct stored_history){0};
    pass_history(in, NULL, history);
    return rd_ok(in);
}

void stored_job_write(struct strbuf *out, struct run_job job)
{
    pass_job(&(struct rd){0}, out, &job);
}

bool stored_job_read(struct rd *in, struct run_job *job)
{
    *job = (struct run_job){0};
    pass_job(in, NULL, job);
    return rd_ok(in);
}

void stored_run_tell_lines(struct strbuf *text, const char *margin, const struct run_job *job)
{
    const char *line = logtext_tail(job->last_lines, strlen(job->last_lines), LINES_SHOWN_MAX);
    while (*line) {
        const size_t length = strcspn(line, "\n");
        strbuf_addf(text, "%s%.*s\n", margin, (int)length, line);
        line += line[length] ? length + 1 : length;
    }
}

void stored_run_tell_failures(struct strbuf *text, const struct run_report *report)
{
    const size_t shown = MIN_OF(report->failures.count, FAILURES_SHOWN_MAX);
    ARRAY_EACH(job, report->failures.items + (report->failures.count - shown), shown) {
        strbuf_addf(text, "job %" PRIu64 " failed%s%s (%s): %.200s\n", job->id,
                    *job->host ? " on " : "", job->host, job->status, job->command);
        stored_run_tell_lines(text, "    ", job);
    }
    if (shown < report->failed)
        strbuf_addf(text, "and %" PRIu64 " more\n", report->failed - shown);
}
