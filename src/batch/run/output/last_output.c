/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a few lines in the job. */
#include "run/output/last_output.h"

#include "base/logtext.h"
#include "jobs/run_report.h"

enum {
    KEPT_BYTES = RUN_LINES_BYTES_MAX + 1, /* one more shows if the first line is whole */
    PRINTED_BYTES = 500,                  /* of standard output, beside errors */
    PRINTED_LINES = 3
};

static void add_end(struct strbuf *kept, struct rd bytes, size_t bytes_max)
{
    const size_t length = MIN_OF(rd_left(&bytes), bytes_max);
    text_add(kept, bytes.end - length, length);
    text_drop(kept, kept->length - MIN_OF(kept->length, bytes_max));
}

/* The order of the two streams is not known, so the errors always come last. */
static void keep_both(struct job *job, uint32_t stream, struct rd bytes)
{
    struct strbuf *kept = &job->last_output, errors = {0};
    text_add(&errors, strbuf_text(kept) + job->errors_start, kept->length - job->errors_start);
    text_cut(kept, job->printed_end);
    add_end(kept, stream == STREAM_OUT ? bytes : rd_init("", 0), PRINTED_BYTES);
    text_drop(kept, (size_t)(logtext_tail(kept->text, kept->length, PRINTED_LINES) - kept->text));
    job->printed_end = kept->length;
    if (kept->length > 0 && kept->text[kept->length - 1] != '\n')
        text_add(kept, "\n", 1);
    job->errors_start = kept->length;
    add_end(&errors, stream == STREAM_ERR ? bytes : rd_init("", 0), KEPT_BYTES - kept->length);
    text_append(kept, &errors);
    strbuf_fini(&errors);
}

void last_output_keep(struct job *job, uint32_t stream, struct rd bytes)
{
    if (stream == STREAM_ERR && !job->has_errors)
        job->printed_end = job->errors_start = job->last_output.length;
    job->has_errors |= stream == STREAM_ERR;
    if (stream == STREAM_OUT && !job->has_errors)
        add_end(&job->last_output, bytes, KEPT_BYTES);
    else if (stream == STREAM_OUT || stream == STREAM_ERR)
        keep_both(job, stream, bytes);
}

struct strbuf last_output_errors(const struct job *job)
{
    const size_t length = job->has_errors ? job->last_output.length : 0;
    const size_t start = MIN_OF(job->errors_start, length);
    return length > 0
               ? (struct strbuf){.text = job->last_output.text + start, .length = length - start}
               : (struct strbuf){0};
}

/* The very last line may say nothing, as R's "Execution halted". */
void last_output_complaint(const struct job *job, struct strbuf *text)
{
    enum { LINES_MAX = 3 };
    const char *lines[LINES_MAX];
    int lengths[LINES_MAX], count = 0;
    struct strbuf rest = job->result.reason.length > 0 ? job->result.reason
                                                       : last_output_errors(job);
    while (rest.text && count < LINES_MAX &&
           (lengths[count] = logtext_last_line(&rest, 200, &lines[count])) > 0)
        rest.length = (size_t)(lines[count++] - rest.text);
    while (count-- > 0)
        text_addf(text, "%.*s%s", lengths[count], lines[count], count > 0 ? " | " : "");
}

void last_output_describe(const struct job *job, struct strbuf *text)
{
    const char *line;
    const int length = logtext_last_line(&job->last_output, 200, &line);
    result_describe(&job->result, text);
    if (length > 0)
        text_addf(text, ": %.*s", length, line);
}
