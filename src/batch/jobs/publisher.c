/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers a report from the tally, the queue and the run's own functions. */
#include "jobs/publisher.h"

#include "base/mem.h"
#include "base/str.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { REST_US_MIN = 10000000 }; /* a shorter wait for input is part of the rate */

_Static_assert((int)PVMJOBS_PAUSE == ORDER_PAUSE && (int)PVMJOBS_RETRY == ORDER_RETRY, "orders");

static uint64_t elapsed_us(const struct publisher *publisher)
{
    return publisher->shell.now_us() - publisher->start_us;
}

static const char *copy_of(struct arena *arena, const char *text)
{
    return text ? arena_strndup(arena, text, MIN_OF(strlen(text), RUN_TEXT_BYTES_MAX + 1)) : NULL;
}

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* ---- the rate leaves out the time in which a run is paused or has no work ---- */

static void rest_begin_if_idle(struct publisher *publisher, const struct pvmjobs_counts *counts,
                               uint64_t now_us)
{
    publisher->is_resting = counts->running == 0 && (publisher->is_paused || counts->waiting == 0);
    publisher->rest_since_us = now_us;
}

static void rest_end(struct publisher *publisher, uint64_t end_us, uint64_t least_us)
{
    if (publisher->is_resting && end_us >= publisher->rest_since_us + least_us)
        publisher->tally.rest_us += end_us - publisher->rest_since_us;
    publisher->is_resting = false;
}

void publisher_note(struct publisher *publisher, const struct pvmjobs_note *note)
{
    const struct pvmjobs_counts counts = pvmjobs_count(publisher->queue);
    const uint64_t now_us = elapsed_us(publisher);
    rest_end(publisher, now_us - MIN_OF(note->run_us, now_us), REST_US_MIN);
    tally_note(&publisher->tally, note, counts.slots, now_us);
    rest_begin_if_idle(publisher, &counts, now_us);
}

/* ---- orders ---- */

static void set_paused(struct publisher *publisher, bool is_paused)
{
    const struct pvmjobs_counts counts = pvmjobs_count(publisher->queue);
    const uint64_t now_us = elapsed_us(publisher);
    publisher->is_paused = is_paused;
    pvmjobs_pause(publisher->queue, is_paused);
    rest_end(publisher, now_us, 0);
    rest_begin_if_idle(publisher, &counts, now_us);
}

static uint32_t orders_of(const struct pvmjobs_run_config *config)
{
    return 1U << ORDER_PAUSE | 1U << ORDER_RESUME | (config->can_cancel ? 1U << ORDER_CANCEL : 0) |
           (config->can_retry ? 1U << ORDER_RETRY : 0) |
           (config->can_drain ? 1U << ORDER_DRAIN : 0);
}

/* NULL if the order was followed. */
static const char *follow_order(struct publisher *publisher, const struct run_question *question)
{
    const struct pvmjobs_run_config *config = &publisher->config;
    const enum run_order order = question->order;
    if (order == ORDER_COUNT)
        return "it does not know this request";
    if (order <= ORDER_RESUME && question->job != RUN_ALL_JOBS)
        return "only the whole run can pause and resume";
    const char *refusal = config->obey ? config->obey(config->context, (enum pvmjobs_order)order,
                                                      question->job)
                                       : NULL;
    if (!refusal && !(orders_of(config) >> order & 1))
        return "its program does not take this request";
    if (!refusal && order <= ORDER_RESUME)
        set_paused(publisher, order == ORDER_PAUSE);
    return refusal;
}

static const char *effect_of(const struct publisher *publisher, const struct run_question *question,
                             uint64_t failed_before, struct arena *arena)
{
    const uint64_t running = pvmjobs_count(publisher->queue).running;
    const uint64_t left = publisher->tally.failed, again = failed_before - left;
    const bool is_for_all = question->job == RUN_ALL_JOBS;
    switch (question->order) {
    case ORDER_PAUSE:
        return arena_format(arena, "paused, with %" PRIu64 " job%s still running", running,
                            plural(running));
    case ORDER_CANCEL:
        return is_for_all ? "cancelled"
                          : arena_format(arena, "job %" PRIu64 " is cancelled", question->job);
    case ORDER_RETRY:
        if (!is_for_all)
            return arena_format(arena, "job %" PRIu64 " runs again", question->job);
        return arena_format(arena, "%" PRIu64 " of %" PRIu64 " failed job%s queued again", again,
                            failed_before, plural(failed_before));
    default:
        return "resumed";
    }
}

/* ---- reports ---- */

static int compare_starts(const void *first, const void *second)
{
    const struct pvmjobs_start *a = first, *b = second;
    if (a->start_us != b->start_us)
        return a->start_us < b->start_us ? -1 : 1;
    return a->id < b->id ? -1 : 1; /* no two jobs have the same id */
}

static struct run_jobs running_jobs(const struct publisher *publisher,
                                    const struct run_report *report, struct arena *arena)
{
    const struct pvmjobs_run_config *config = &publisher->config;
    size_t count = (size_t)MIN_OF(report->running, RUN_RUNNING_MAX);
    struct pvmjobs_start *starts = arena_calloc(arena, count, sizeof(*starts));
    struct run_job *jobs = arena_calloc(arena, count, sizeof(*jobs));
    if (!starts || !jobs)
        return (struct run_jobs){0};
    count = pvmjobs_running(publisher->queue, starts, count);
    qsort(starts, count, sizeof(*starts), compare_starts);
    for (size_t i = 0; i < count; i++) {
        const uint64_t start_us = starts[i].start_us -
                                  MIN_OF(starts[i].start_us, publisher->start_us);
        struct pvmjobs_note note = {.id = starts[i].id};
        if (config->describe)
            config->describe(config->context, starts[i].worker, &note);
        jobs[i] = (struct run_job){.id = starts[i].id,
                                   .count = MAX_OF(note.count, 1),
                                   .start_us = start_us,
                                   .run_us = report->elapsed_us -
                                             MIN_OF(start_us, report->elapsed_us),
                                   .host = copy_of(arena, note.host),
                                   .command = copy_of(arena, note.command)};
    }
    return (struct run_jobs){jobs, count};
}

static enum run_phase phase_of(const struct publisher *publisher,
                               const struct pvmjobs_summary *summary)
{
    if (summary->has_ended)
        return summary->is_stopping || summary->done < summary->total ? PHASE_STOPPED
                                                                      : PHASE_FINISHED;
    if (summary->is_stopping)
        return PHASE_STOPPING;
    return publisher->is_paused ? PHASE_PAUSED : PHASE_WORKING;
}

static void estimate_time_left(const struct publisher *publisher, struct run_report *report)
{
    const bool rests = publisher->is_resting && report->running == 0;
    report->rate = tally_rate(&publisher->tally,
                              rests ? publisher->rest_since_us : report->elapsed_us);
    report->left_us = RUN_UNKNOWN_US;
    if (report->rate > 0 && report->phase == PHASE_WORKING)
        report->left_us = (uint64_t)MIN_OF(
            (double)(report->total - report->done) * 1e6 / report->rate, 1e18);
}

static struct run_jobs list_hosts(const struct pvmjobs_note *notes, size_t note_count,
                                  struct arena *arena)
{
    const size_t count = MIN_OF(note_count, RUN_FAILURES_MAX);
    struct run_job *hosts = count > 0 ? arena_calloc(arena, count, sizeof(*hosts)) : NULL;
    for (size_t i = 0; hosts && i < count; i++)
        hosts[i] = (struct run_job){.outcome = JOB_FAILED,
                                    .host = copy_of(arena, notes[i].host),
                                    .status = copy_of(arena, notes[i].failure)};
    return (struct run_jobs){hosts, hosts ? count : 0};
}

static void fill_report(const struct publisher *publisher, bool is_last, struct run_report *report,
                        struct arena *arena)
{
    const struct pvmjobs_run_config *config = &publisher->config;
    const struct pvmjobs_counts counts = pvmjobs_count(publisher->queue);
    const uint64_t done = publisher->tally.done;
    struct pvmjobs_summary summary = {.done = done,
                                      .total = done + counts.waiting + counts.backlog +
                                               counts.running,
                                      .has_ended = is_last};
    report->failed = publisher->tally.failed;
    if (config->summarise)
        config->summarise(config->context, &summary);
    report->id = config->id;
    report->command = config->command;
    report->phase = phase_of(publisher, &summary);
    report->remark = copy_of(arena, summary.remark);
    report->resting = list_hosts(summary.resting, summary.has_ended ? 0 : summary.resting_count,
                                 arena);
    report->excluded = list_hosts(summary.excluded, summary.has_ended ? 0 : summary.excluded_count,
                                  arena);
    report->orders = orders_of(config);
    report->home = (struct run_home){summary.is_detached, copy_of(arena, summary.standby),
                                     copy_of(arena, summary.results)};
    report->done = summary.done;
    report->running = summary.has_ended ? 0 : counts.running;
    report->total = MAX_OF(summary.total, summary.done);
    report->is_total_final = summary.is_total_final || report->phase == PHASE_FINISHED;
    report->slots = (uint32_t)MIN_OF(counts.slots, UINT32_MAX);
    report->elapsed_us = elapsed_us(publisher);
    estimate_time_left(publisher, report);
}

/* The tally comes last: Python may add to it from another thread while its functions run. */
static void add_jobs(struct publisher *publisher, struct run_report *report, struct arena *arena)
{
    report->running_jobs = running_jobs(publisher, report, arena);
    report->recent = tally_recent(&publisher->tally, arena);
    report->failures = (struct run_jobs){publisher->tally.failures, publisher->tally.failure_count};
}

static void send_report(const struct publisher *publisher, struct address to,
                        const struct run_report *report)
{
    struct wr out = {0};
    run_report_write(&out, report);
    if (!out.bad)
        publisher->shell.send(publisher->shell.context, to, out.bytes, out.length);
    wr_fini(&out);
}

/* ---- viewers ---- */

static void remember_viewer(struct publisher *publisher, struct address from)
{
    size_t index = 0;
    while (index < publisher->viewer_count &&
           memcmp(&publisher->viewers[index].address, &from, sizeof(from)) != 0)
        index++;
    index = MIN_OF(index, PUBLISHER_VIEWERS_MAX - 1);
    publisher->viewer_count = MAX_OF(publisher->viewer_count, index + 1);
    memmove(publisher->viewers + 1, publisher->viewers, index * sizeof(*publisher->viewers));
    publisher->viewers[0].address = from;
    publisher->viewers[0].asked_us = elapsed_us(publisher);
}

bool publisher_is_watched(struct publisher *publisher)
{
    while (publisher->viewer_count > 0 &&
           elapsed_us(publisher) - publisher->viewers[publisher->viewer_count - 1].asked_us >
               PUBLISHER_WATCHED_US)
        publisher->viewer_count--;
    return publisher->viewer_count > 0;
}

void publisher_serve(struct publisher *publisher, int32_t tid, struct rd bytes)
{
    struct run_question question;
    struct arena arena = {0};
    if (run_question_read(bytes, &question) != READ_OK)
        return;
    const struct address from = {tid, question.context, question.tag};
    struct run_report report = {.number = question.number};
    if (question.order >= ORDER_DRAIN && question.order <= ORDER_DELETED) {
        report.reply = copy_of(&arena, drains_follow(&publisher->drains, publisher->queue,
                                                     &publisher->config, &question, &arena));
        report.is_refused = report.reply != NULL;
    } else if (question.order == ORDER_SET) {
        const char *reply = "only a `pvm run` has such limits";
        report.is_refused = !publisher->set ||
                            !publisher->set(publisher->config.context, question.words, &reply);
        report.reply = copy_of(&arena, reply);
    } else if (question.order != ORDER_NONE) {
        const uint64_t failed = publisher->tally.failed;
        const char *refusal = follow_order(publisher, &question);
        report.is_refused = refusal != NULL;
        report.reply = refusal ? copy_of(&arena, refusal)
                               : effect_of(publisher, &question, failed, &arena);
    }
    if (question.number) {
        remember_viewer(publisher, from);
        fill_report(publisher, false, &report, &arena);
        if (question.wants_jobs)
            add_jobs(publisher, &report, &arena);
        send_report(publisher, from, &report);
    }
    arena_fini(&arena);
}

void publisher_end(struct publisher *publisher)
{
    struct run_report report = {0};
    struct arena arena = {0};
    if (!publisher_is_watched(publisher))
        return;
    fill_report(publisher, true, &report, &arena);
    add_jobs(publisher, &report, &arena);
    for (; publisher->viewer_count > 0; publisher->viewer_count--)
        send_report(publisher, publisher->viewers[publisher->viewer_count - 1].address, &report);
    arena_fini(&arena);
}

/* ---- begin and end ---- */

struct publisher *publisher_open(struct pvmjobs *queue, const struct pvmjobs_run_config *config,
                                 const struct publisher_shell *shell)
{
    struct publisher *publisher = mem_calloc(1, sizeof(*publisher));
    if (!publisher)
        return NULL;
    publisher->queue = queue;
    publisher->shell = *shell;
    publisher->start_us = shell->now_us();
    publisher->is_resting = true;
    publisher->config = *config;
    publisher->config.name = copy_of(&publisher->texts, config->name);
    publisher->config.kind = copy_of(&publisher->texts, config->kind);
    publisher->config.command = copy_of(&publisher->texts, config->command);
    if (!publisher->config.name || !publisher->config.kind) {
        publisher_close(publisher);
        return NULL;
    }
    pvmjobs_use_clock(queue, shell->now_us);
    return publisher;
}

void publisher_close(struct publisher *publisher)
{
    drains_fini(&publisher->drains, publisher->queue);
    tally_fini(&publisher->tally);
    arena_fini(&publisher->texts);
    mem_free(publisher);
}
