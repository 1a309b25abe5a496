/* SPDX-License-Identifier: BSD-3-Clause */
/* The result store of an attached run. */
#include "run/controller/attached.h"

#include "base/each.h"
#include "base/mem.h"
#include "run/controller/controller.h"
#include "run/controller/interruption.h"
#include "run/controller/run_status.h"
#include "run/storing/failed_files.h"
#include "run/storing/replaced.h"

#include <inttypes.h>
#include <signal.h>
#include <unistd.h>

enum {
    JOBS_A_TURN_MAX = 65536,
    HELD_BYTES_MAX = 64 << 20, /* with -k, no input is read while this waits behind a slow job */
    KEPT_BYTES_MAX = 16 << 20,
    KEPT_JOB_BYTES = 128 /* beside its input */
};

struct attached {
    struct feed *feed;
    struct output *output;
    struct run_status *run_status;
    struct dispatch *dispatch;
    enum input_result input_state;
    struct progress progress; /* when the loop ended */
    struct binding *kept;     /* the inputs of failed jobs */
    size_t kept_count, kept_capacity, kept_bytes;
};

/* ---- input and progress ---- */

static bool can_read_job(const struct attached *run)
{
    return run->input_state == INPUT_JOB &&
           dispatch_wants_job(run->dispatch, run->output->spools.memory_bytes > HELD_BYTES_MAX);
}

static void read_jobs(void *self, bool is_settled, bool is_readable)
{
    struct attached *run = self;
    if (is_readable) {
        feed_read(run->feed);
        run->input_state = INPUT_JOB;
    }
    for (int i = 0; i < JOBS_A_TURN_MAX && can_read_job(run); i++) {
        struct binding binding;
        struct block *block;
        run->input_state = feed_next(run->feed, &binding, &block);
        if (run->input_state != INPUT_JOB)
            break;
        const bool is_skipped = resume_skips(&run->output->resume, &binding, block);
        dispatch_add(run->dispatch, binding, block, is_skipped);
    }
}

static enum job_supply supply_of(void *self)
{
    const struct attached *run = self;
    return run->input_state <= INPUT_WAIT ? SUPPLY_OPEN : SUPPLY_EXHAUSTED;
}

static struct progress progress_of(const struct attached *run)
{
    const struct pvmjobs_counts counts = pvmjobs_count(run->dispatch->queue);
    const uint64_t failed = dispatch_failures(run->dispatch);
    return (struct progress){.done = counts.skipped + counts.succeeded + failed,
                             .total = run->input_state == INPUT_END ? run->feed->count
                                                                    : feed_total(run->feed),
                             .skipped = counts.skipped,
                             .running = counts.running,
                             .failed = failed,
                             .lost = counts.interrupted,
                             .hosts = dispatch_host_count(run->dispatch)};
}

/* The progress is drawn here, when the free slots have got their jobs. */
static int prepare_wait(void *self, uint64_t *due_us)
{
    struct attached *run = self;
    struct display *display = run->output->display;
    if (display->due_us <= now_us()) {
        const struct progress progress = progress_of(run);
        display_progress(display, &progress, false);
    }
    *due_us = can_read_job(run) ? 0 : MIN_OF(*due_us, display->due_us);
    if (run->input_state > INPUT_WAIT || run->dispatch->is_stopping)
        return -1;
    return feed_descriptor(run->feed);
}

/* ---- results ---- */

static void take_output(void *self, struct job *job, uint32_t stream, struct rd bytes)
{
    struct attached *run = self;
    output_take(run->output, job, stream, (const char *)bytes.at, rd_left(&bytes));
}

static void discard_output(void *self, struct job *job)
{
    struct attached *run = self;
    output_discard(run->output, job);
}

static void commit_job(void *self, struct job *job, enum pvmjobs_state state)
{
    struct attached *run = self;
    output_commit(run->output, job);
}

static void keep_files(void *self, struct job *job, enum attempt_fate fate)
{
    struct attached *run = self;
    struct strbuf error = {0}; /* the run may be ending because of another */
    output_store_files(run->output, job, fate, &error);
    text_fail(run->output->error, "%s", strbuf_text(&error));
    strbuf_fini(&error);
}

static void acknowledge_output(void *self, struct remote *remote)
{
    if (remote->taken_bytes < WINDOW_BYTES / 4)
        return;
    record_put(&remote->site.sender.batch, RECORD_ACK, remote->taken_bytes, NULL, 0);
    remote->taken_bytes = 0;
}

/* ---- the report ---- */

static void keep_input(struct attached *run, const struct binding *binding)
{
    const size_t bytes = KEPT_JOB_BYTES + binding->values.length;
    if (!run->run_status->publisher->config.can_retry || run->kept_bytes + bytes > KEPT_BYTES_MAX)
        return;
    need_memory(MEM_GROW(&run->kept, &run->kept_capacity, run->kept_count + 1) == 0);
    run->kept_bytes += bytes;
    struct binding *copy = &run->kept[run->kept_count++];
    *copy = (struct binding){.number = binding->number};
    text_append(&copy->values, &binding->values);
}

static void count_aside(void *self, struct job *job, bool is_aside)
{
    struct attached *run = self;
    if (!run_status_set_aside(run->run_status, job, is_aside))
        return;
    if (is_aside)
        run_status_note_end(run->run_status, job, PVMJOBS_FAILED);
    else
        tally_retried(&run->run_status->publisher->tally, job->binding.number);
}

/* The report counts a job when it ends, although -k may hold its result back for long. */
static void count_end(void *self, const struct pvmjobs_status *status)
{
    struct attached *run = self;
    struct job *job = status->job.data;
    if (status->state == PVMJOBS_CANCELLED && !job->is_given_up) {
        count_aside(run, job, false);
        return;
    }
    const bool was_counted = run_status_set_aside(run->run_status, job, false);
    if (!was_counted)
        run_status_note_end(run->run_status, job, status->state);
    if (status->state != PVMJOBS_SUCCEEDED)
        keep_input(run, &job->binding);
    strbuf_fini(&job->last_output);
}

static void summarise_run(void *self, struct pvmjobs_summary *summary)
{
    const struct attached *run = self;
    const bool has_read_all = run->input_state == INPUT_END;
    const uint64_t total = has_read_all ? 0 : feed_total(run->feed);
    summary->total = MAX_OF(total, run->feed->count);
    summary->is_total_final = has_read_all || total > 0;
    summary->is_stopping |= summary->has_ended && !has_read_all;
}

/* ---- orders ---- */

static void take_retried(void *self, uint64_t id)
{
    struct attached *run = self;
    struct job *job = pvmjobs_find(run->dispatch->queue, id)->job.data;
    job->is_continued = true;
    display_retry(run->output->display, job);
    count_aside(run, job, false);
}

/* Queues the failed job |id| again, or all. Returns NULL, or why no job was queued. */
static const char *retry_jobs(struct attached *run, uint64_t id)
{
    struct dispatch *dispatch = run->dispatch;
    struct run_status *run_status = run->run_status;
    const size_t kept_before = run->kept_count, aside_before = run_status->aside_count;
    bool is_held = false;
    if (options_have_blocks(dispatch->options))
        return "it does not keep the blocks of failed jobs; use --log and --resume-failed";
    if (!run_status->publisher->config.can_retry)
        return "the jobs of -n and --nonall run once; start the run again";
    health_retry(&dispatch->health, id, take_retried, run);
    run->kept_count = 0;
    for (size_t i = 0; i < kept_before; i++) {
        const struct binding job = run->kept[i];
        const bool is_meant = id == PVMJOBS_ALL || id == job.number;
        if (!is_meant || pvmjobs_find(dispatch->queue, job.number)) {
            is_held |= is_meant;
            run->kept[run->kept_count++] = job;
            continue;
        }
        run->kept_bytes -= KEPT_JOB_BYTES + job.values.length;
        tally_retried(&run_status->publisher->tally, job.number);
        dispatch_retry(dispatch, job);
    }
    if (run->kept_count < kept_before || run_status->aside_count < aside_before)
        return NULL;
    if (is_held)
        return "with -k a failure counts when the jobs before it have ended; try again then";
    const struct pvmjobs_status *status = pvmjobs_find(dispatch->queue, id);
    if (id == PVMJOBS_ALL ? aside_before > 0
                          : status && ((const struct job *)status->job.data)->is_noted)
        return "that job is queued again already, to see whether its host is the cause";
    if (run_status->publisher->tally.failed > kept_before + aside_before)
        return "it has kept the inputs of its first failures only; use --log and --resume-failed";
    if (id == PVMJOBS_ALL)
        return "no job has failed";
    return run_status_format(run_status, "job %" PRIu64 " has not failed", id);
}

static const char *obey_order(void *self, enum pvmjobs_order order, uint64_t id)
{
    struct attached *run = self;
    struct dispatch *dispatch = run->dispatch;
    const bool pauses = order == PVMJOBS_PAUSE;
    if (order == PVMJOBS_CANCEL && id == PVMJOBS_ALL) {
        run->run_status->is_cancelled = true;
        dispatch_stop(dispatch);
        return NULL;
    }
    if (order == PVMJOBS_CANCEL) {
        if (interruption_cancel_job(dispatch, id, REASON_JOB_CANCELLED, CANCELLED_REASON))
            return NULL;
        return run_status_format(run->run_status,
                                 "job %" PRIu64 " neither runs nor is next in line", id);
    }
    if (dispatch->is_stopping)
        return STOPPING_REFUSAL;
    if (order == PVMJOBS_RETRY)
        return retry_jobs(run, id);
    if (dispatch->is_paused != pauses)
        display_say(dispatch->display, "%s by `pvm runs`", pauses ? "paused" : "resumed");
    dispatch_pause(dispatch, pauses);
    return NULL;
}

static void set_limits(void *self, const char *words, const struct limits *limits)
{
    struct attached *run = self;
    dispatch_limit(run->dispatch, limits);
}

/* ---- begin and end ---- */

static void open_store(void *self, struct run_status *run_status)
{
    struct attached *run = self;
    run->run_status = run_status;
    run->dispatch = run_status->dispatch;
    run_status_open(run_status, 0, count_aside, count_end);
}

static void stop_store(void *self, const char *failure)
{
    struct attached *run = self;
    run->progress = progress_of(run);
}

static void close_store(void *self)
{
    struct attached *run = self;
    run->progress.done = run->progress.skipped + run->dispatch->done_count;
    run->progress.running = 0;
    output_close(run->output);
    ARRAY_EACH(kept, run->kept, run->kept_count)
        strbuf_fini(&kept->values);
    mem_free(run->kept);
}

static void print_summary(const struct attached *run)
{
    const struct output *output = run->output;
    const struct options *options = output->options;
    const uint64_t done = run->progress.done;
    struct strbuf place = {0}, removed = {0}, failed = {0};
    replaced_describe_place(&place);
    replaced_describe_removed(0, &removed);
    display_remark(output->display, strbuf_text(&place));
    display_remark(output->display, strbuf_text(&removed));
    strbuf_fini(&place);
    strbuf_fini(&removed);
    display_progress(output->display, &run->progress, true);
    resume_summarise(&output->resume, run->input_state == INPUT_END);
    if (done != run->progress.total && done > 0 && !options->copies)
        display_say(
            output->display, "stopped after %" PRIu64 " job%s; %s", done, done == 1 ? "" : "s",
            options->log || options->results ? "the same command with --resume runs the rest"
                                             : "with --log FILE a run can be resumed");
    failed_files_describe(0, &failed);
    display_remark(output->display, strbuf_text(&failed));
    strbuf_fini(&failed);
}

/* GNU parallel counts only the failures of this run. */
static int with_skipped_failures(const struct output *output, int status)
{
    const struct options *options = output->options;
    if (status < 0 || status == EXIT_TROUBLE || options->is_gnu || options->halt.counts_successes ||
        (status > 0 && options->halt.count == 1))
        return status;
    return controller_exit_status((uint64_t)status + output->resume.failed_count, NULL, 0);
}

int attached_run(const struct plan *plan, struct feed *feed, struct output *output)
{
    struct attached run = {.feed = feed, .output = output, .input_state = INPUT_JOB};
    struct judge *judge = judge_open(&(struct judge_plan){
        .work = WORK_JOBS, .directory = plan->folders.text, .per_host = &plan->options->per_host});
    const struct result_store store = {.self = &run,
                                       .keeps_order = output->options->keep_order &&
                                                      output_has_order(output),
                                       .spools = &output->spools,
                                       .judge = judge,
                                       .open = open_store,
                                       .turn = read_jobs,
                                       .supply = supply_of,
                                       .wait_for = prepare_wait,
                                       .stop = stop_store,
                                       .close = close_store,
                                       .take_output = take_output,
                                       .discard = discard_output,
                                       .commit = commit_job,
                                       .keep_files = keep_files,
                                       .acknowledge = acknowledge_output,
                                       .obey = obey_order,
                                       .set_limits = set_limits,
                                       .summarise = summarise_run};
    const int status = controller_run(plan, &store, output->display, output->error);
    judge_close(judge);
    if (!output->printer.is_pipe_closed)
        print_summary(&run);
    display_flush(output->display);
    if (output->display->last_line.length > 0)
        display_say(output->display, "%s", output->display->last_line.text);
    if (output->printer.is_pipe_closed)
        return -SIGPIPE;
    return with_skipped_failures(output, status);
}
