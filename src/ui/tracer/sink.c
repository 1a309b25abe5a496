/* SPDX-License-Identifier: BSD-3-Clause */
/* Decodes the tracer's messages and writes them to its files. */
#include "tracer/sink.h"

#include "base/str.h"

#include "pvm3.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>

/* Writes the event to the trace file, and a task's output to the output file as well. */
static void on_event(void *argument, const struct trc_event *event)
{
    struct sink *sink = argument;
    trc_write(sink->writer, event);
    if (!sink->output || !str_equal(event->name, "output"))
        return;
    const char *text = event->fields[0].texts[0];
    if (!str_equal(text, "CREATION") && !str_equal(text, "GOTSPAWN"))
        outfile_print(sink->output, "[0x%x] %s\n", (unsigned)event->tid,
                      str_equal(text, "GOTEOF") ? "EOF" : text);
}

void sink_write(struct sink *sink)
{
    size_t length;
    const char *text = trc_writer_take(sink->writer, &length);
    if (text && length > 0) {
        outfile_write(sink->trace, text, length);
        if (sink->is_shown)
            fwrite(text, 1, length, stdout);
    }
    if (!text)
        outfile_fail(sink->trace, ENOMEM);
}

struct trc_writer *sink_make_writer(const char *origin)
{
    const time_t now = time(NULL);
    char date[32] = "";
    struct tm local;

    strftime(date, sizeof(date), "%a %b %d %H:%M:%S %Y", localtime_r(&now, &local));
    return trc_writer_create(TRC_FILE, date, origin);
}

int sink_open(struct sink *sink, const char *trace_path, const char *output_path)
{
    if (!(sink->trace = outfile_open("tracer", trace_path, OUTFILE_NEW)))
        return -1;
    if (output_path && !(sink->output = outfile_open("tracer", output_path, OUTFILE_NEW)))
        return -1;
    sink->writer = sink_make_writer("Tracer (PVM " PVM_VER ")");
    sink->reader = trc_reader_create(on_event, sink);
    if (sink->writer && sink->reader)
        return 0;
    fprintf(stderr, "tracer: no memory\n");
    return -1;
}

void sink_begin(struct sink *sink)
{
    sink->has_begun = true;
    outfile_begin(sink->trace);
    if (sink->output)
        outfile_begin(sink->output);
}

void sink_message(struct sink *sink, int source, int length, bool is_output)
{
    char *body = malloc((size_t)length + 1);
    int status = -1;
    if (body && pvm_upkbyte(body, length, 1) == 0)
        status = is_output ? trc_read_output(sink->reader, body, (size_t)length)
                           : trc_read_message(sink->reader, source, body, (size_t)length);
    free(body);
    if (status < 0)
        fprintf(stderr, "tracer: invalid trace message from t%x\n", (unsigned)source);
    sink_write(sink);
}

int sink_close(struct sink *sink)
{
    if (sink->has_begun) {
        trc_write_end(sink->writer);
        sink_write(sink);
    }
    trc_writer_destroy(sink->writer);
    trc_reader_destroy(sink->reader);
    return outfile_close(sink->trace) | outfile_close(sink->output);
}
