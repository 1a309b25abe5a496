/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a few lines in the job. */
#include "run/controller/last_output.h"

#include "base/logtext.h"
#include "jobs/run_report.h"

void last_output_keep(struct job *job, uint32_t stream, struct rd bytes)
{
    enum { KEPT_BYTES = RUN_LINES_BYTES_MAX + 1 }; /* one more shows if the first line is whole */
    struct strbuf *kept = &job->last_output;
    const size_t length = MIN_OF(rd_left(&bytes), KEPT_BYTES);
    if (stream == STREAM_ERR && !job->has_errors)
        text_cut(kept, 0);
    job->has_errors |= stream == STREAM_ERR;
    if (stream != (job->has_errors ? STREAM_ERR : STREAM_OUT))
        return;
    if (kept->length + length > KEPT_BYTES)
        text_drop(kept, kept->length + length - KEPT_BYTES);
    text_add(kept, bytes.end - length, length);
}

int last_output_complaint(const struct job *job, const char **line)
{
    const struct strbuf *tail = &job->streams[STREAM_ERR].spool.tail;
    const struct strbuf *text = job->result.reason.length > 0 ? &job->result.reason : tail;
    return logtext_last_line(text, 200, line);
}

void last_output_describe(const struct job *job, struct strbuf *text)
{
    const char *line;
    const int length = logtext_last_line(&job->last_output, 200, &line);
    result_describe(&job->result, text);
    if (length > 0)
        text_addf(text, ": %.*s", length, line);
}
