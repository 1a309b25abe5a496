/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints the events of a traced job, or writes them to a trace file. */
#include "console/tasks/events.h"

#include "base/each.h"
#include "base/mem.h"
#include "console/common/out.h"
#include "tracer/hosts.h"
#include "tracer/sink.h"

#include "pvm3.h"
#include "pvmtrc.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

struct events {
    struct job *job;
    struct job_sink screen;
    long long first_us; /* time of the first event; 0 = none yet */
    struct sink sink;   /* for the terminal it has only a reader */
};

/* ---- lines ---- */

/* The console always shows tids in hex. */
static bool holds_tids(const struct trc_field *field)
{
    return strstr(field->text, "Task ID") || strstr(field->text, "Source Task");
}

static void describe_value(const struct trc_field *field, int i, struct strbuf *text)
{
    if (field->type == TRC_TEXT)
        strbuf_addf(text, "\"%s\"", field->texts[i]);
    else if (field->type == TRC_FLOAT || field->type == TRC_DOUBLE)
        strbuf_addf(text, "%g", field->reals[i]);
    else if (holds_tids(field) && field->ints[i] > 0)
        strbuf_addf(text, "t%llx", field->ints[i]);
    else
        strbuf_addf(text, "%lld", field->ints[i]);
}

/* Appends the text that follows the time: "send begins DST=t40003 MC=11". */
static void event_describe(const struct trc_event *event, struct strbuf *text)
{
    static const char *const steps[] = {
        [TRC_HAPPENED] = "", [TRC_ENTERED] = " begins", [TRC_LEFT] = " ends"};
    strbuf_addf(text, "%s%s", event->name, steps[event->step]);
    ARRAY_EACH(field, event->fields, event->field_count) {
        strbuf_addf(text, " %s=", field->name);
        for (int value = 0; value < field->count; value++) {
            strbuf_addf(text, "%s", value > 0 ? "," : "");
            describe_value(field, value, text);
        }
    }
}

static void show(struct events *events, const struct trc_event *event)
{
    struct strbuf line = {0};
    if (!events->first_us)
        events->first_us = event->time_us;
    strbuf_addf(&line, "[T%d:t%x] %+.6f s  ", events->job->number, (unsigned)event->tid,
                (double)(event->time_us - events->first_us) / 1e6);
    event_describe(event, &line);
    strbuf_add(&line, "\n", 1);
    if (!line.failed)
        events->screen.write(events->screen.context, line.text, line.length);
    strbuf_fini(&line);
}

/* ---- incoming events ---- */

static void on_event(void *argument, const struct trc_event *event)
{
    struct events *events = argument;
    if (str_equal(event->name, "newtask"))
        job_trace_task(events->job, event->tid, true);
    if (str_equal(event->name, "endtask"))
        job_trace_task(events->job, event->tid, false);
    if (events->sink.writer)
        trc_write(events->sink.writer, event);
    else
        show(events, event);
}

/* Writes at once, because a reader may be following the file. */
static void write_out(struct events *events)
{
    if (events->sink.writer)
        sink_write(&events->sink);
}

void events_message(struct events *events, int source, const void *body, size_t length)
{
    (void)trc_read_message(events->sink.reader, source, body, length); /* keep the valid part */
    write_out(events);
}

void events_output(struct events *events, int tid, int op, const char *bytes)
{
    const uint32_t head[] = {htonl((uint32_t)tid), htonl((uint32_t)op)};
    struct strbuf body = {0};
    strbuf_add(&body, (const char *)head, sizeof(head));
    if (op > 0)
        strbuf_add(&body, bytes, (size_t)op);
    if (!body.failed)
        (void)trc_read_output(events->sink.reader, body.text, body.length);
    strbuf_fini(&body);
    write_out(events);
}

/* ---- begin and end ---- */

static int file_open(struct events *events, const char *path)
{
    events->sink.trace = outfile_open("pvm", path, OUTFILE_LIVE);
    if (!events->sink.trace) {
        out_say("%s: %s\n", path, strerror(errno));
        return -1;
    }
    events->sink.writer = sink_make_writer("Console (PVM " PVM_VER ")");
    return 0;
}

struct events *events_open(struct job *job, const char *path, struct job_sink screen)
{
    struct events *events = mem_calloc(1, sizeof(*events));
    if (events) {
        *events = (struct events){.job = job, .screen = screen};
        events->sink.reader = trc_reader_create(on_event, events);
    }
    const int status = events && path ? file_open(events, path) : 0;
    if (events && events->sink.reader && status == 0 && (events->sink.writer || !path))
        return events;
    if (status == 0)
        out_say("spawn: no memory\n");
    events_close(events);
    return NULL;
}

void events_prepare(struct events *events)
{
    hosts_record(events->sink.reader, NULL, 0);
}

void events_begin(struct events *events)
{
    if (events->sink.trace)
        sink_begin(&events->sink);
    write_out(events);
}

int events_close(struct events *events)
{
    const int status = events ? sink_close(&events->sink) : 0;

    mem_free(events);
    return status;
}
