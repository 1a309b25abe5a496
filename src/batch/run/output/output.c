/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints or stores the result of each job. */
#include "run/output/output.h"

#include "base/each.h"
#include "run/output/results.h"
#include "run/storing/replaced.h"
#include "run/storing/returned.h"
#include "run/storing/write_log.h"
#include "run/util/tree.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

enum { TOLD_CONFLICTS_MAX = 10 };

bool output_has_order(const struct output *output)
{
    return output->options->is_json || !output->resume.has_folder;
}

static bool is_printed_live(const struct options *options)
{
    return options->is_live && !options->is_json;
}

void output_take(struct output *output, struct job *job, uint32_t stream, const char *bytes,
                 size_t length)
{
    struct job_stream *kept = &job->streams[stream];
    const bool is_live = is_printed_live(output->options) && stream < STREAM_FILES;
    const size_t lines_bytes = is_live ? printer_lines(&output->printer, bytes, length) : 0;
    if (lines_bytes > 0)
        printer_stream(&output->printer, job, (int)stream, &kept->unprinted, bytes, lines_bytes);
    job->is_printed |= lines_bytes > 0;
    kept->total_bytes += length;
    if (kept->has_gap)
        return;
    kept->has_gap = (is_live && spool_add(&output->spools, &kept->unprinted, bytes + lines_bytes,
                                          length - lines_bytes) < 0) ||
                    ((!is_live || output->options->results) &&
                     spool_add(&output->spools, &kept->spool, bytes, length) < 0);
    if (!kept->has_gap || output->error->length > 0)
        return;
    const int failure = errno;
    text_fail(output->error,
              "cannot keep the output of job %" PRIu64 " in %s or in this directory: %s; make "
              "room there, or set TMPDIR",
              job->binding.number, temporary_folder(), strerror(failure));
    replaced_blame_backups(failure, output->error);
}

/* Frees the word list. */
static void tell_conflicts(struct output *output, struct strbuf *conflicts)
{
    WORDS_EACH(conflict, conflicts) {
        if (++output->conflict_count <= TOLD_CONFLICTS_MAX)
            display_say(output->display, "%s", conflict);
        else
            replaced_add_line(0, "warnings", conflict);
    }
    strbuf_fini(conflicts);
}

void output_store_files(struct output *output, struct job *job, enum attempt_fate fate,
                        struct strbuf *error)
{
    struct strbuf conflicts = {0};
    if (job->streams[STREAM_FILES].has_gap)
        return;
    const bool has_conflict = returned_store(
        &(struct destination){&output->spools, &output->committer.syncs, output->display, error,
                              &conflicts, &output->options->per_host,
                              .is_resumed = resume_goes_on(&output->resume) || job->is_retried,
                              .fate = fate},
        job);
    job->has_stored_files = error->length == 0;
    output->has_unlogged_success |= fate != FATE_COUNTS && result_is_success(&job->result);
    if (has_conflict && fate == FATE_COUNTS && result_is_success(&job->result))
        job->result.exit_status = text_fail(&job->result.reason, CONFLICT_REASON);
    tell_conflicts(output, &conflicts);
}

static void print_job(struct output *output, struct job *job, const char *shown)
{
    const struct options *options = output->options;
    if (options->is_json)
        printer_event(&output->printer, job, shown);
    for (int stream = 0; stream < STREAM_FILES && !options->is_json; stream++) {
        struct job_stream *kept = &job->streams[stream];
        if (options->is_live || !options->results)
            printer_stream(&output->printer, job, stream,
                           options->is_live ? &kept->unprinted : &kept->spool, "", 0);
    }
}

/* Nothing says that the job is done, so --resume runs it again. Its output is therefore kept out of
 * a file that --resume continues. */
static void commit_unfinished(struct output *output, struct job *job)
{
    struct strbuf shown = {0};
    template_show(&output->options->template, &job->binding, &shown);
    display_command(output->display, job, true);
    output_store_files(output, job, FATE_INTERRUPTED, output->error);
    if (!output->options->log || output->log.output_fd != STDOUT_FILENO)
        print_job(output, job, shown.text);
    display_failure(output->display, job, shown.text);
    output->has_unlogged_success = true;
    strbuf_fini(&shown);
}

static void commit_finished(struct output *output, struct job *job)
{
    const struct options *options = output->options;
    const bool has_failed = !result_is_success(&job->result);
    struct strbuf command = {0}, shown = {0};
    if (options->log || output->table.printer)
        template_command(&options->template, &job->binding, &command);
    if (has_failed || options->is_json)
        template_show(&options->template, &job->binding, &shown);
    display_command(output->display, job, true);
    if (!options->detaches) /* else runs/results/render.h has stored them */
        output_store_files(output, job, FATE_COUNTS, output->error);
    if (output->resume.has_folder)
        results_store(options, &output->spools, job, &output->committer.syncs, output->error);
    if (output->table.printer)
        results_table_add(&output->table, job, command.text);
    print_job(output, job, shown.text);
    if (output->error->length == 0 && resume_log(&output->resume, job, command.text) == 0 &&
        committer_add(&output->committer) == 0 && has_failed)
        display_failure(output->display, job, shown.text);
    strbuf_fini(&command);
    strbuf_fini(&shown);
}

void output_commit(struct output *output, struct job *job)
{
    if (job->has_bad_verdict)
        commit_unfinished(output, job);
    else
        commit_finished(output, job);
}

void output_discard(struct output *output, struct job *job)
{
    ARRAY_EACH(stream, job->streams, STREAM_COUNT) {
        spool_clear(&output->spools, &stream->spool);
        spool_clear(&output->spools, &stream->unprinted);
        *stream = (struct job_stream){0};
    }
}

static void choose_committer(struct output *output)
{
    struct committer *committer = &output->committer;
    const int fds[] = {output->log.fd, output->table.fd, STDOUT_FILENO, STDERR_FILENO};
    if (!output->rewrites && !*output->log.pending_path && !output->resume.has_folder)
        return;
    committer->kind = output->rewrites ? COMMITTER_CALLED : COMMITTER_PROCESS;
    committer->syncs.has_job_files = !output->rewrites;
    sync_batch_begin(&committer->syncs, output->options->results);
    ARRAY_EACH(fd, fds, ARRAY_LEN(fds))
        sync_batch_watch(&committer->syncs, *fd);
}

/* The write log lies with what says that jobs are done. */
static void open_write_log(struct output *output, bool continues)
{
    const struct options *options = output->options;
    char path[PATH_BYTES];
    struct strbuf doubts = {0};
    if (*output->log.pending_path)
        path_format(path, "%s" WRITE_LOG_ENDING, options->log);
    else
        path_format(path, "%s/" WRITE_LOG_ENDING, options->results);
    write_log_open((struct write_log_setup){.path = path, .continues = continues}, &doubts);
    tell_conflicts(output, &doubts);
}

int output_open(struct output *output)
{
    const struct options *options = output->options;
    const char *record = options->log ? options->log : options->results;
    const bool continues = options->resumes && record && file_mode(record);
    output->printer = (struct printer){.options = options,
                                       .display = output->display,
                                       .committer = &output->committer,
                                       .spools = &output->spools,
                                       .error = output->error};
    output->is_open = output->spools.may_overflow = true;
    output->committer = (struct committer){.log = &output->log, .pending_fd = -1};
    output->table = (struct results_table){.fd = -1, .rewrites = output->rewrites};
    results_table_open(&output->table, &output->printer);
    output->log = (struct joblog){.path = options->log,
                                  .error = output->error,
                                  .output_fd = -1,
                                  .rewrites = output->rewrites,
                                  .fd = -1};
    output->printer.tags_after_cr = output->display->is_terminal[STREAM_OUT] && options->is_live;
    if (!options->is_live || output->table.printer)
        output->log.output_fd = output->table.printer ? output->table.fd : STDOUT_FILENO;
    output->log.prints_unguarded = options->is_live || (options->is_json && output->table.printer);
    output->resume = (struct resume){.options = options,
                                     .display = output->display,
                                     .log = &output->log,
                                     .variables = output->variables,
                                     .has_folder = options->results && !output->table.printer};
    if (output->resume.has_folder && !options->is_dry)
        results_check(options, output->error);
    if (output->error->length == 0 && resume_open(&output->resume) == 0)
        results_table_begin(&output->table, resume_goes_on(&output->resume));
    if (output->error->length == 0)
        results_table_check(&output->table, output->resume.index.count);
    if (output->log.remark.length > 0)
        display_say(output->display, "%s", output->log.remark.text);
    if (output->error->length == 0 && !options->is_dry)
        choose_committer(output);
    if (output->committer.kind == COMMITTER_PROCESS)
        open_write_log(output, continues);
    return text_status(output->error);
}

void output_cut_rest(struct output *output)
{
    if (committer_flush(&output->committer) < 0)
        return;
    if (rewrite_cut(&output->log.rewrite, output->log.fd) < 0)
        fail_to_write(output->error, output->log.path);
    if (rewrite_cut(&output->table.rewrite, output->table.fd) < 0)
        fail_to_write(output->error, output->table.path);
}

static void fail_for_conflicts(struct output *output)
{
    char list[PATH_BYTES];
    if (output->conflict_count > TOLD_CONFLICTS_MAX)
        text_fail(output->error,
                  "the results are wrong because of %" PRIu64 " conflicts over files; see above, "
                  "and %s",
                  output->conflict_count, replaced_list_path(0, "warnings", list));
    else if (output->conflict_count > 0)
        text_fail(output->error, "the results are wrong because of %s over a file; see above",
                  output->conflict_count > 1 ? "conflicts" : "a conflict");
}

/* The write log stays while a job may run again whose appends are stored. */
void output_close(struct output *output)
{
    if (!output->is_open)
        return;
    committer_close(&output->committer);
    fail_for_conflicts(output);
    if (!output->rewrites)
        write_log_close(output->error->length == 0 && !output->has_unlogged_success);
    joblog_close(&output->log);
    results_table_close(&output->table);
    resume_close(&output->resume);
    spool_file_close(&output->spools);
}
