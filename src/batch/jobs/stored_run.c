/* SPDX-License-Identifier: BSD-3-Clause */
/* One list of the fields serves both directions. With |out|, a pass_ function writes its field
 * there and returns it; without, it returns the field that it reads from |in|. */
#include "jobs/stored_run.h"

#include "base/logtext.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define MARK "stored run 2"

enum { FAILURES_SHOWN_MAX = 10, LINES_SHOWN_MAX = 5 };

struct pass {
    struct rd *in;
    struct strbuf *out;
};

static const char *pass_text(struct pass pass, const char *text)
{
    if (!pass.out)
        return stored_run_read_word(pass.in);
    strbuf_add(pass.out, text, strlen(text) + 1);
    return text;
}

const char *stored_run_read_word(struct rd *in)
{
    const uint8_t *end = rd_left(in) > 0 ? memchr(in->at, 0, rd_left(in)) : NULL;
    in->bad |= !end;
    return end && rd_ok(in) ? (const char *)rd_bytes(in, (size_t)(end - in->at) + 1) : "";
}

static uint64_t pass_number(struct pass pass, uint64_t number)
{
    char digits[24];
    str_format(digits, sizeof(digits), "%" PRIu64, number);
    return strtoull(pass_text(pass, digits), NULL, 10);
}

static void pass_job(struct pass pass, struct run_job *job)
{
    job->id = pass_number(pass, job->id);
    job->outcome = (enum job_outcome)(pass_number(pass, job->outcome) % JOB_OUTCOME_COUNT);
    job->start_us = pass_number(pass, job->start_us);
    job->run_us = pass_number(pass, job->run_us);
    job->host = pass_text(pass, job->host);
    job->command = pass_text(pass, job->command);
    job->status = pass_text(pass, job->status);
    job->last_lines = pass_text(pass, job->last_lines);
    job->count = 1;
}

static void pass_history(struct pass pass, struct stored_history *history)
{
    history->elapsed_us = pass_number(pass, history->elapsed_us);
    history->delivery = pass_text(pass, history->delivery);
    history->has_arrived = pass_number(pass, history->has_arrived);
    history->can_fetch = pass_number(pass, history->can_fetch);
    history->has_logged_in = pass_number(pass, history->has_logged_in);
    history->controller_count = pass_number(pass, history->controller_count);
    history->job_count = pass_number(pass, history->job_count);
}

static bool pass_run(struct pass pass, struct stored_run *run)
{
    struct run_report *report = &run->report;
    const bool has_mark = str_equal(pass_text(pass, MARK), MARK);
    run->source = (enum stored_source)pass_number(pass, run->source);
    run->host = pass_text(pass, run->host);
    report->home.standby = pass_text(pass, report->home.standby);
    report->done = pass_number(pass, report->done);
    report->failed = pass_number(pass, report->failed);
    report->total = pass_number(pass, report->total);
    report->id = pass_number(pass, report->id);
    report->phase = (enum run_phase)(pass_number(pass, report->phase) % PHASE_COUNT);
    report->command = pass_text(pass, report->command);
    report->remark = pass_text(pass, report->remark);
    report->home.results = pass_text(pass, report->home.results);
    run->name = pass_text(pass, run->name);
    run->is_stopped = pass_number(pass, run->is_stopped);
    run->is_fetched = pass_number(pass, run->is_fetched);
    run->trouble = pass_text(pass, run->trouble);
    run->notes = pass_text(pass, run->notes);
    const size_t count = (size_t)pass_number(pass, report->failures.count);
    report->failures = (struct run_jobs){run->failures, MIN_OF(count, RUN_FAILURES_MAX)};
    for (struct run_job *job = run->failures; job < run->failures + report->failures.count; job++)
        pass_job(pass, job);
    return has_mark;
}

void stored_run_write(struct strbuf *out, struct stored_run *run)
{
    pass_run((struct pass){.out = out}, run);
}

bool stored_run_read(struct rd *in, struct stored_run *run)
{
    if (rd_left(in) == 0)
        return false;
    *run = (struct stored_run){
        .report = {.home.is_detached = true, .is_total_final = true, .left_us = RUN_UNKNOWN_US}};
    if (!pass_run((struct pass){.in = in}, run))
        in->bad = true;
    return rd_ok(in);
}

void stored_history_write(struct strbuf *out, struct stored_history history)
{
    pass_history((struct pass){.out = out}, &history);
}

bool stored_history_read(struct rd *in, struct stored_history *history)
{
    *history = (struct stored_history){0};
    pass_history((struct pass){.in = in}, history);
    return rd_ok(in);
}

void stored_job_write(struct strbuf *out, struct run_job job)
{
    pass_job((struct pass){.out = out}, &job);
}

bool stored_job_read(struct rd *in, struct run_job *job)
{
    *job = (struct run_job){0};
    pass_job((struct pass){.in = in}, job);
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
    for (size_t i = 0; i < shown; i++) {
        const struct run_job *job = &report->failures.items[i];
        strbuf_addf(text, "job %" PRIu64 " failed%s%s (%s): %.200s\n", job->id,
                    *job->host ? " on " : "", job->host, job->status, job->command);
        stored_run_tell_lines(text, "    ", job);
    }
    if (shown < report->failed)
        strbuf_addf(text, "and %" PRIu64 " more\n", report->failed - shown);
}
