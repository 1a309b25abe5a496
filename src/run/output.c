/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints or stores the result of each job. */
#include "run/output.h"

#include "base/hash.h"
#include "base/json.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NAME_BYTES_MAX = 255, NAME_BYTES_KEPT = 200, RESULT_NUMBER = 2 };

static const char *const result_names[] = {"stdout", "stderr", "seq"};

struct printer {
    struct output *output;
    struct job *job;
    int stream;
    struct strbuf text;
    struct strbuf undecided; /* for JSON: the last character may go on in the next piece */
};

/* ---- printing ---- */

static int print(struct output *output, int stream, const char *bytes, size_t length)
{
    if (length == 0)
        return 0;
    if (output->error->length > 0 || joblog_announce_output(&output->log, length) < 0)
        return -1;
    display_yield(output->display, stream, bytes[length - 1]);
    if (write_all(stream == STREAM_OUT ? STDOUT_FILENO : STDERR_FILENO, bytes, length) == 0)
        return 0;
    output->is_pipe_closed = errno == EPIPE;
    return fail_to_write(output->error,
                         stream == STREAM_OUT ? "standard output" : "standard error");
}

static int printer_flush(struct printer *printer)
{
    const int status =
        print(printer->output, printer->stream, printer->text.text, printer->text.length);
    strbuf_fini(&printer->text);
    return status;
}

static int print_piece(void *context, const char *bytes, size_t length)
{
    struct printer *printer = context;
    const struct options *options = printer->output->options;
    bool *is_mid_line = &printer->job->streams[printer->stream].is_mid_line;
    if (!options->is_tagged)
        return print(printer->output, printer->stream, bytes, length);
    for (const char *end = bytes + length, *next; bytes < end; bytes = next) {
        const char *newline = memchr(bytes, '\n', (size_t)(end - bytes));
        next = newline ? newline + 1 : end;
        if (!*is_mid_line)
            template_expand(&options->template, "{}\t", &printer->job->binding, &printer->text);
        text_add(&printer->text, bytes, (size_t)(next - bytes));
        *is_mid_line = !newline;
    }
    return printer_flush(printer);
}

static void read_spool(struct output *output, const struct spool *spool, spool_reader_f reader,
                       struct printer *printer)
{
    if (spool_read(&output->spools, spool, reader, printer) < 0)
        text_fail(output->error, "cannot read output back from %s: %s; set TMPDIR to another disk",
                  temporary_folder(), strerror(errno));
}

/* Prints the spool of |stream|, then |bytes|. */
static void print_stream(struct output *output, struct job *job, int stream, const char *bytes,
                         size_t length)
{
    struct printer printer = {.output = output, .job = job, .stream = stream};
    read_spool(output, &job->streams[stream].spool, print_piece, &printer);
    spool_clear(&output->spools, &job->streams[stream].spool);
    print_piece(&printer, bytes, length);
}

/* Moves the first |length| undecided bytes into the JSON string. */
static void escape(struct printer *printer, size_t length)
{
    struct strbuf raw = {0}, quoted = {0};
    text_add(&raw, printer->undecided.text, length);
    text_add(&raw, "", 1);
    text_drop(&printer->undecided, length);
    WORDS_EACH(part, &raw) {
        text_cut(&quoted, 0);
        json_add_text(&quoted, part);
        need_memory(!quoted.failed);
        text_addf(&printer->text, "%s%.*s", part == raw.text ? "" : "\\u0000",
                  (int)quoted.length - 2, quoted.text + 1);
    }
    strbuf_fini(&raw);
    strbuf_fini(&quoted);
}

static int print_json_piece(void *context, const char *bytes, size_t length)
{
    struct printer *printer = context;
    text_add(&printer->undecided, bytes, length);
    size_t last = printer->undecided.length - 1;
    for (int i = 0; i < 3 && last > 0 && (printer->undecided.text[last] & 0xc0) == 0x80; i++)
        last--;
    escape(printer, last);
    return printer->text.length < CHUNK_BYTES ? 0 : printer_flush(printer);
}

static void print_json(struct output *output, struct job *job, const char *command)
{
    struct printer printer = {.output = output, .job = job, .stream = STREAM_OUT};
    event_of_job(&printer.text, "done", job);
    text_addf(&printer.text, ",\"command\":");
    json_add_text(&printer.text, command);
    for (int stream = 0; stream < STREAM_FILES && !output->options->results; stream++) {
        text_addf(&printer.text, ",\"%s\":\"", result_names[stream]);
        read_spool(output, &job->streams[stream].spool, print_json_piece, &printer);
        escape(&printer, printer.undecided.length);
        text_addf(&printer.text, "\"");
    }
    text_addf(&printer.text, "}\n");
    printer_flush(&printer);
    strbuf_fini(&printer.undecided);
}

/* ---- files ---- */

static int write_piece(void *context, const char *bytes, size_t length)
{
    return write_all(*(int *)context, bytes, length);
}

/* The file appears whole or not at all. */
static void store(struct output *output, const char *path, const struct spool *spool, mode_t mode)
{
    const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW;
    const char *slash = strrchr(path, '/');
    struct strbuf draft = {0};
    if (output->error->length > 0)
        return;
    text_addf(&draft, "%.*s.pvm-run.%" PRIx64, slash ? (int)(slash - path) + 1 : 0, path,
              hash_bytes(HASH_BEGIN, path, strlen(path)));
    int fd = open(draft.text, flags, mode);
    if (fd < 0 && errno == ENOENT && make_parents(path) == 0)
        fd = open(draft.text, flags, mode);
    const bool is_written = fd >= 0 && spool_read(&output->spools, spool, write_piece, &fd) == 0;
    if (fd < 0 || close(fd) < 0 || !is_written || rename(draft.text, path) < 0) {
        fail_to_write(output->error, path);
        unlink(draft.text);
    }
    strbuf_fini(&draft);
}

/* Appends a folder whose name stands for |value| and for no other. */
static void add_folder(struct strbuf *path, const char *value)
{
    const size_t start = path->length;
    text_add(path, "\\", str_has_prefix("..", value));
    for (const char *at = value; *at; at++) {
        text_add(path, "\\", *at == '/' || *at == '\\');
        text_add(path, *at == '/' ? "_" : at, 1);
    }
    if (path->length - start > NAME_BYTES_MAX) {
        text_cut(path, start + NAME_BYTES_KEPT);
        text_addf(path, "\\%016" PRIx64, hash_bytes(HASH_BEGIN, value, strlen(value)));
    }
    text_add(path, "/", 1);
}

/* The file for a stream or for RESULT_NUMBER. The caller frees it. */
static struct strbuf result_path(const struct options *options, const struct binding *binding,
                                 int which)
{
    static const char *const suffixes[] = {"", ".err", ".seq"};
    struct template_use use = {0};
    struct strbuf path = {0};
    size_t column = 0;
    template_scan(&options->template, options->results, &use);
    template_expand(&options->template, options->results, binding, &path);
    if (!use.any) {
        text_add(&path, "/", 1);
        WORDS_EACH(value, &binding->values) {
            const char *name = words_at(&options->template.names, column++);
            if (name)
                add_folder(&path, name);
            else
                text_addf(&path, "%zu/", column);
            add_folder(&path, value);
        }
    }
    const bool is_folder = path.length == 0 || path.text[path.length - 1] == '/';
    text_addf(&path, "%s", is_folder ? result_names[which] : suffixes[which]);
    return path;
}

/* The number is stored last: without a log it shows that the job is done. */
static void store_results(struct output *output, const struct job *job)
{
    struct spool number = {0};
    text_addf(&number.tail, "%" PRIu64, job->binding.number);
    for (int which = 0; which <= RESULT_NUMBER; which++) {
        struct strbuf path = result_path(output->options, &job->binding, which);
        store(output, path.text, which < RESULT_NUMBER ? &job->streams[which].spool : &number,
              0666);
        strbuf_fini(&path);
    }
    strbuf_fini(&number.tail);
}

static void store_returned(struct output *output, const struct job *job)
{
    const struct job_stream *file = &job->streams[STREAM_FILES];
    WORDS_EACH(pattern, &output->options->returns) {
        struct strbuf path = {0};
        template_expand(&output->options->template, pattern, &job->binding, &path);
        if (file->mode)
            store(output, path.text, &file->spool, file->mode & 0777);
        strbuf_fini(&path);
        file++;
    }
}

/* ---- earlier runs ---- */

/* After a power failure a file can be shorter than it was written. */
static bool has_result_file(const struct output *output, const struct binding *binding, int which,
                            uint32_t least_bytes)
{
    struct stat status;
    struct strbuf path = result_path(output->options, binding, which);
    const bool is_there = stat(path.text, &status) == 0 && status.st_size >= least_bytes;
    strbuf_fini(&path);
    return is_there;
}

static void tell_if_changed(struct output *output, const struct binding *binding, unsigned hash)
{
    struct strbuf command = {0};
    template_show(&output->options->template, binding, &command);
    if (joblog_hash(command.text) != hash) {
        display_say(output->display, "job %" PRIu64 " is skipped, but %s has another command for "
                    "it than %.200s; if the inputs have changed, start with a new log",
                    binding->number, output->log.path, command.text);
        output->has_told_change = true;
    }
    strbuf_fini(&command);
}

bool output_has(struct output *output, const struct binding *binding)
{
    const struct options *options = output->options;
    if (!options->resumes || !options->log)
        return options->resumes && has_result_file(output, binding, RESULT_NUMBER, 1);
    const struct joblog_entry entry = joblog_find(&output->log, binding->number);
    if (!entry.is_done || (entry.has_failed && options->resumes_failed) ||
        (options->results && !has_result_file(output, binding, STREAM_OUT, entry.output_bytes)))
        return false;
    if (!output->has_told_change && !options_use(options).slot)
        tell_if_changed(output, binding, entry.command_hash);
    output->earlier_failures += entry.has_failed;
    return true;
}

/* ---- jobs ---- */

void output_take(struct output *output, struct job *job, uint32_t stream, const char *bytes,
                 size_t length)
{
    const bool is_live = output->options->is_live && !output->options->is_json;
    size_t lines_bytes = is_live && stream < STREAM_FILES ? length : 0;
    while (lines_bytes > 0 && bytes[lines_bytes - 1] != '\n')
        lines_bytes--;
    if (lines_bytes > 0)
        print_stream(output, job, (int)stream, bytes, lines_bytes);
    job->streams[stream].total_bytes += length;
    if (spool_add(&output->spools, &job->streams[stream].spool, bytes + lines_bytes,
                  length - lines_bytes) < 0)
        text_fail(output->error, "cannot keep the output of job %" PRIu64 " in %s: %s; make room "
                  "there, or set TMPDIR", job->binding.number, temporary_folder(), strerror(errno));
}

void output_commit(struct output *output, struct job *job)
{
    const struct options *options = output->options;
    const bool has_failed = !result_is_success(&job->result);
    struct strbuf command = {0};
    if (has_failed || options->log || options->is_json)
        template_show(&options->template, &job->binding, &command);
    store_returned(output, job);
    if (options->results)
        store_results(output, job);
    if (options->is_json)
        print_json(output, job, command.text);
    for (int stream = 0; stream < STREAM_FILES && !options->results && !options->is_json; stream++)
        print_stream(output, job, stream, "", 0);
    if (output->error->length == 0 && joblog_write(&output->log, job, command.text) == 0 &&
        has_failed)
        display_failure(output->display, job, command.text);
    strbuf_fini(&command);
}

void output_discard(struct output *output, struct job *job)
{
    for (size_t i = 0; i < job->stream_count; i++) {
        spool_clear(&output->spools, &job->streams[i].spool);
        job->streams[i] = (struct job_stream){0};
    }
    strbuf_fini(&job->result.reason);
    job->result = (struct result){0};
    job->sent_bytes = 0;
}

/* Refuses a folder that cannot be written now, not after the first job. */
static void check_results(struct output *output)
{
    const char *results = output->options->results;
    struct strbuf folder = {0};
    if (strchr(results, '{'))
        return;
    text_addf(&folder, "%s/", results);
    if (make_parents(folder.text) < 0 || access(folder.text, W_OK) < 0)
        fail_to_write(output->error, results);
    strbuf_fini(&folder);
}

int output_open(struct output *output)
{
    const struct options *options = output->options;
    if (options->results && !options->is_dry)
        check_results(output);
    if (output->error->length > 0 || joblog_open(&output->log, options->log, options->resumes,
                                                 options->is_dry, output->error) < 0)
        return -1;
    output->log.guards_output &= !options->is_live;
    return 0;
}

void output_close(struct output *output)
{
    joblog_close(&output->log);
    if (output->spools.fd > 0)
        close(output->spools.fd);
    mem_free(output->spools.unused.items);
}
