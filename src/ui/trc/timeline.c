/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes events as a timeline in Chrome's "Trace Event Format", which Perfetto reads too. A host is
 * a process there, a task a thread, and a call a slice. An arrow leads from each send to its
 * receive.
 *
 * PVM's records do not identify messages, and we keep their format for PVM's tools. But messages
 * with the same sender, receiver, context and tag arrive in order. So we count them at both ends
 * and derive the arrow's id from the count; either end may be read first. Arrows are wrong if a
 * pvm_recvf() matcher reorders such messages, or if one is sent or received with its event off.
 * Events from trace windows have a field SEQ that identifies their messages, and need no count. */
#include "trc/writer.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/json.h"

#include <inttypes.h>

enum { HOST_SHIFT = 18, HOST_MASK = 0xfff };

static void begin_timeline(struct trc_writer *writer, const char *date, const char *origin)
{
    strbuf_addf(&writer->text, "{\"traceEvents\":[");
}

static void end_timeline(struct trc_writer *writer)
{
    strbuf_addf(&writer->text, "\n]}\n");
}

/* ---- JSON ---- */

static void write_value(struct strbuf *text, const struct trc_field *field, int i)
{
    if (field->type == TRC_TEXT)
        json_add_text(text, field->texts[i]);
    else if (field->type != TRC_FLOAT && field->type != TRC_DOUBLE)
        strbuf_addf(text, "%lld", field->ints[i]);
    else if (field->reals[i] - field->reals[i] == 0) /* JSON has no infinity */
        strbuf_addf(text, "%.17g", field->reals[i]);
    else
        strbuf_addf(text, "null");
}

static void write_arguments(struct strbuf *text, const struct trc_event *event)
{
    strbuf_addf(text, ",\"args\":{");
    for (int i = 0; i < event->field_count; i++) {
        const struct trc_field *field = &event->fields[i];
        strbuf_addf(text, "%s", i > 0 ? "," : "");
        json_add_text(text, field->text);
        strbuf_addf(text, field->is_array ? ":[" : ":");
        for (int value = 0; value < field->count; value++) {
            strbuf_addf(text, "%s", value > 0 ? "," : "");
            write_value(text, field, value);
        }
        strbuf_addf(text, field->is_array ? "]" : "");
    }
    strbuf_addf(text, "}");
}

/* Begins an entry. The caller writes the remaining members and the closing brace. */
static void begin_entry(struct trc_writer *writer, const char *phase, const char *name, int tid)
{
    struct strbuf *text = &writer->text;
    strbuf_addf(text, "%s\n{\"ph\":\"%s\",\"pid\":%d,\"tid\":%d,\"name\":",
                writer->is_begun ? "," : "", phase, tid >> HOST_SHIFT & HOST_MASK, tid);
    json_add_text(text, name);
    writer->is_begun = true;
}

/* ---- messages ---- */

struct pair {
    int from, to, context, tag;
    int index; /* of the receiver in a multicast */
};

static uint64_t arrow_id(struct trc_writer *writer, const struct trc_event *event, bool is_end,
                         const struct pair *pair)
{
    const int names[] = {pair->from, pair->to, pair->context, pair->tag};
    const uint64_t kind = hash_bytes(HASH_BEGIN, names, sizeof(names));
    const struct trc_field *last = &event->fields[event->field_count - 1];
    if (str_equal(last->name, "SEQ") && last->ints && pair->index < last->count)
        return hash_number(kind, (uint64_t)last->ints[pair->index]) >> 12;
    const uint64_t key = hash_number(kind, is_end ? 1 : 0);
    uint64_t *seen = map_make(&writer->seen, key, sizeof(*seen)); /* count at that end */
    return hash_number(kind, seen ? ++*seen : 0) >> 12; /* fits a double */
}

static void write_arrow(struct trc_writer *writer, const struct trc_event *event, bool is_end,
                        struct pair pair)
{
    if (pair.from <= 0 || pair.to <= 0)
        return;
    begin_entry(writer, is_end ? "f" : "s", "message", event->tid);
    strbuf_addf(&writer->text, ",\"cat\":\"message\",\"ts\":%lld,\"id\":%" PRIu64 "%s}",
                event->time_us, arrow_id(writer, event, is_end, &pair),
                is_end ? ",\"bp\":\"e\"" : "");
}

/* The number in the field |name|, or |otherwise|. */
static int field_number(const struct trc_event *event, const char *name)
{
    ARRAY_EACH(field, event->fields, event->field_count)
        if (str_equal(field->name, name) && field->ints && field->count > 0)
            return (int)field->ints[0];
    return 0;
}

static void write_sent(struct trc_writer *writer, const struct trc_event *event)
{
    struct pair pair = {.from = event->tid, .to = field_number(event, "DST")};
    pair.context = field_number(event, "MCX");
    pair.tag = field_number(event, "MC");
    write_arrow(writer, event, false, pair);
    ARRAY_EACH(field, event->fields, event->field_count) {
        for (int to = 0; str_equal(field->name, "MDL") && field->ints && to < field->count; to++) {
            pair.to = (int)field->ints[to];
            pair.index = to;
            if (pair.to != event->tid) /* a multicast leaves its sender out */
                write_arrow(writer, event, false, pair);
        }
    }
}

static void write_received(struct trc_writer *writer, const struct trc_event *event)
{
    const struct pair pair = {.from = field_number(event, "SRC"),
                              .to = event->tid,
                              .context = field_number(event, "MCX"),
                              .tag = field_number(event, "MC")};
    write_arrow(writer, event, true, pair);
}

/* ---- events ---- */

/* Writes the metadata entry that names a host or a task. */
static void write_label(struct trc_writer *writer, const char *what, int tid, const char *label,
                        bool has_tid)
{
    char text[256];
    if (has_tid)
        str_format(text, sizeof(text), "%s t%x", label, (unsigned)tid);
    else
        str_copy(text, sizeof(text), label);
    begin_entry(writer, "M", what, tid);
    strbuf_addf(&writer->text, ",\"args\":{\"name\":");
    json_add_text(&writer->text, text);
    strbuf_addf(&writer->text, "}}");
}

static const char *first_text(const struct trc_event *event)
{
    ARRAY_EACH(field, event->fields, event->field_count)
        if (field->type == TRC_TEXT && field->count > 0)
            return field->texts[0];
    return "";
}

static void write_slice(struct trc_writer *writer, const struct trc_event *event,
                        const char *phase, const char *more)
{
    begin_entry(writer, phase, event->name, event->tid);
    strbuf_addf(&writer->text, ",\"ts\":%lld%s", event->time_us, more);
    write_arguments(&writer->text, event);
    strbuf_addf(&writer->text, "}");
}

static void write_event(struct trc_writer *writer, const struct trc_event *event)
{
    const bool is_handler = str_equal(event->name, "mhf_invoke");
    if (str_equal(event->name, "host_add"))
        write_label(writer, "process_name", event->tid, first_text(event), false);
    if (str_equal(event->name, "newtask"))
        write_label(writer, "thread_name", event->tid, first_text(event), true);
    if (event->step == TRC_LEFT) {
        if (str_equal(event->name, "bcast")) /* only its exit lists the receivers */
            write_sent(writer, event);
        write_received(writer, event); /* first, so that the arrow ends inside the slice */
        write_slice(writer, event, "E", "");
    } else if (is_handler) {
        write_slice(writer, event, "X", ",\"dur\":1"); /* a handler has no exit event */
        write_received(writer, event);
    } else if (str_equal(event->name, "message")) { /* of MPI, inside a call of a trace window */
        write_sent(writer, event);
        write_received(writer, event);
    } else if (event->step == TRC_ENTERED && !str_equal(event->name, "exit")) {
        write_slice(writer, event, "B", "");
        write_sent(writer, event);
    } else {
        write_slice(writer, event, "i", ",\"s\":\"t\"");
    }
}

const struct writer_format timeline_format = {begin_timeline, write_event, end_timeline};
