/* SPDX-License-Identifier: BSD-3-Clause */
/* Decodes trace messages (wire/trace.h) and output messages into events. */
#include "trc/reader.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/str.h"
#include "wire/packed.h"
#include "wire/tid.h"
#include "wire/trace.h"

#include <string.h>

enum { FIELDS_MAX = 64, VALUE_BYTES = 4, REAL_BYTES = 8 };

/* The fields of an event, as its source described them. */
struct known {
    size_t count;
    struct {
        uint32_t id;
        uint32_t type;
    } fields[FIELDS_MAX];
};

struct trc_reader *trc_reader_create(trc_event_f function, void *argument)
{
    struct trc_reader *reader = mem_calloc(1, sizeof(*reader));
    if (!reader)
        return NULL;
    reader->function = function;
    reader->argument = argument;
    return reader;
}

void trc_reader_destroy(struct trc_reader *reader)
{
    if (!reader)
        return;
    MAP_EACH(struct strbuf, line, &reader->lines)
        strbuf_fini(line);
    map_free_values(&reader->lines);
    map_free_values(&reader->known);
    map_free_values(&reader->clocks);
    build_fini(&reader->build);
    mem_free(reader);
}

static uint64_t host_of(int tid)
{
    return (uint32_t)tid & TID_HOST;
}

int reader_emit(struct trc_reader *reader)
{
    const struct trc_event *event = build_end(&reader->build);
    if (!event)
        return -1;
    const long long *clock = map_get(&reader->clocks, host_of(event->tid));
    reader->build.event.time_us += clock ? *clock : 0;
    reader->last_us = event->time_us;
    reader->function(reader->argument, event);
    return 0;
}

void reader_int(struct trc_reader *reader, const char *name, const char *text, long long value)
{
    const struct trc_field *field = build_field(&reader->build, name, text, TRC_INT, false, 1);
    if (field)
        *(long long *)field->ints = value;
}

static void text(struct trc_reader *reader, const char *name, const char *meaning,
                 const char *value)
{
    const struct trc_field *field =
        build_field(&reader->build, name, meaning, TRC_TEXT, false, 1);
    if (field)
        ((const char **)field->texts)[0] = build_text(&reader->build, value, strlen(value));
}

/* Converts |time_us| to the clock of the task's host, as reader_emit() expects. */
static void time_and_task(struct trc_reader *reader, long long time_us, int tid)
{
    const long long *clock = map_get(&reader->clocks, host_of(tid));
    time_us -= clock ? *clock : 0;
    reader_int(reader, "TS", "", time_us / 1000000);
    reader_int(reader, "TU", "", time_us % 1000000);
    reader_int(reader, "TID", "", tid);
}

int trc_add_host(struct trc_reader *reader, int tid, const char *name, const char *arch, int speed,
                 long long now_us, long long delta_us)
{
    long long *clock = map_make(&reader->clocks, host_of(tid), sizeof(*clock));
    if (!clock)
        return -1;
    *clock = delta_us;
    build_begin(&reader->build, "host_add", EVENT_HOST_ADD, TRC_HAPPENED);
    time_and_task(reader, now_us, tid);
    text(reader, "HN", "Host Name", name);
    text(reader, "HNA", "Host Name Alias", name);
    text(reader, "HA", "Host Architecture", arch);
    reader_int(reader, "HSP", "Host Speed", speed);
    return reader_emit(reader);
}

/* ---- values ---- */

static enum trc_type type_of(uint32_t type)
{
    switch (type & ~(uint32_t)TRACE_ARRAY) {
    case TRACE_STRING:
        return TRC_TEXT;
    case TRACE_BYTE:
        return type & TRACE_ARRAY ? TRC_TEXT : TRC_CHAR;
    case TRACE_FLOAT:
    case TRACE_CPLX:
        return TRC_FLOAT;
    case TRACE_DOUBLE:
    case TRACE_DCPLX:
        return TRC_DOUBLE;
    default:
        return TRC_INT;
    }
}

static double read_real(struct rd *rd, enum trc_type type)
{
    if (type == TRC_FLOAT) {
        const uint32_t bits = rd_u32(rd);
        float value;
        memcpy(&value, &bits, sizeof(value));
        return (double)value;
    }
    const uint64_t bits = rd_u64(rd);
    double value;
    memcpy(&value, &bits, sizeof(value));
    return value;
}

/* Reads |length| bytes and their padding. A final NUL is optional. */
static const char *read_text(struct trc_reader *reader, struct rd *rd, size_t length)
{
    const char *bytes = (const char *)rd_bytes(rd, length);
    rd_bytes(rd, (4 - length % 4) % 4);
    if (!bytes || !rd_ok(rd))
        return "";
    const char *end = memchr(bytes, '\0', length);
    return build_text(&reader->build, bytes, end ? (size_t)(end - bytes) : length);
}

static void read_values(struct trc_reader *reader, struct rd *rd, const struct trc_field *field)
{
    for (int i = 0; i < field->count && rd_ok(rd); i++)
        if (field->type == TRC_TEXT)
            ((const char **)field->texts)[i] = read_text(reader, rd, rd_count(rd, 1));
        else if (field->type == TRC_FLOAT || field->type == TRC_DOUBLE)
            ((double *)field->reals)[i] = read_real(rd, field->type);
        else if (field->type == TRC_CHAR)
            ((long long *)field->ints)[i] = rd_u32(rd) >> 24;
        else
            ((long long *)field->ints)[i] = unpack_int(rd);
}

/* Reads a field whose |type| is an enum trace_type. */
static void read_field(struct trc_reader *reader, struct rd *rd, const char *name,
                       const char *text, uint32_t type)
{
    const uint32_t scalar = type & ~(uint32_t)TRACE_ARRAY;
    const bool is_pair = scalar == TRACE_CPLX || scalar == TRACE_DCPLX;
    const bool is_bytes = type == (TRACE_BYTE | TRACE_ARRAY);
    const enum trc_type kind = type_of(type);
    const size_t value_bytes = (kind == TRC_DOUBLE ? REAL_BYTES : VALUE_BYTES) * (is_pair ? 2 : 1);
    bool is_array = (type & TRACE_ARRAY) && !is_bytes;
    size_t count = is_array ? rd_count(rd, value_bytes) : 1;
    if (scalar == TRACE_NULL || scalar >= TRACE_TYPES)
        rd->bad = true;
    if (is_pair) {
        count *= 2;
        is_array = true;
    }
    if (!rd_ok(rd))
        return;
    const struct trc_field *field = build_field(&reader->build, name, text, kind, is_array, count);
    if (field)
        read_values(reader, rd, field);
}

/* ---- records ---- */

static int begin(struct trc_reader *reader, uint32_t event)
{
    const char *name = trace_event_name(event);
    if (!name)
        return -1;
    build_begin(&reader->build, name, (int)(event & TRACE_EVENT_BITS),
                event & TRACE_EXIT    ? TRC_LEFT
                : event & TRACE_ENTRY ? TRC_ENTERED
                                      : TRC_HAPPENED);
    return 0;
}

static void read_known_field(struct trc_reader *reader, struct rd *rd, uint32_t id, uint32_t type)
{
    const char *name = trace_field_name(id);
    if (name)
        read_field(reader, rd, name, trace_field_text(id), type);
    else
        rd->bad = true;
}

static uint64_t known_key(int source, uint32_t event)
{
    return (uint64_t)(uint32_t)source << 32 | event;
}

/* Event, its name, then number, type and value of each field. */
static int read_described(struct trc_reader *reader, int source, struct rd *rd)
{
    const uint32_t event = rd_u32(rd);
    unpack_text(rd);
    struct known *known = map_make(&reader->known, known_key(source, event), sizeof(*known));
    if (!rd_ok(rd) || !known || begin(reader, event) < 0)
        return -1;
    known->count = 0;
    for (uint32_t id = rd_u32(rd); rd_ok(rd) && id != (uint32_t)(TRACE_MARK_DESCRIBED - 1);
         id = rd_u32(rd)) {
        const uint32_t type = rd_u32(rd);
        if (known->count == FIELDS_MAX)
            return -1;
        known->fields[known->count].id = id;
        known->fields[known->count++].type = type;
        read_known_field(reader, rd, id, type);
    }
    return rd_ok(rd) ? reader_emit(reader) : -1;
}

static int read_record(struct trc_reader *reader, int source, struct rd *rd)
{
    const uint32_t event = rd_u32(rd);
    const struct known *known = map_get(&reader->known, known_key(source, event));
    if (!known || begin(reader, event) < 0)
        return -1;
    ARRAY_EACH(field, known->fields, known->count)
        read_known_field(reader, rd, field->id, field->type);
    return unpack_int(rd) == TRACE_MARK_RECORD - 1 && rd_ok(rd) ? reader_emit(reader) : -1;
}

/* Reads a user-defined event, naming its fields USR0, USR1 and so on. */
static int read_user(struct trc_reader *reader, int source, struct rd *rd)
{
    const uint32_t event = rd_u32(rd);
    unpack_text(rd);
    if (begin(reader, event) < 0)
        return -1;
    reader_int(reader, "TS", "Time Seconds", unpack_int(rd));
    reader_int(reader, "TU", "Time Microseconds", unpack_int(rd));
    reader_int(reader, "TID", "Task ID", source);
    int number = 0;
    for (uint32_t type = rd_u32(rd); rd_ok(rd) && type != (uint32_t)(TRACE_MARK_USER - 1);
         type = rd_u32(rd), number++) {
        char name[16], text[40];
        str_format(name, sizeof(name), "USR%d", number);
        str_format(text, sizeof(text), "User Defined Value #%d", number);
        read_field(reader, rd, name, text, type);
    }
    return rd_ok(rd) ? reader_emit(reader) : -1;
}

/* Skips the table of field names, which we already know. */
static int skip_names(struct rd *rd)
{
    while (rd_ok(rd) && unpack_int(rd) != TRACE_MARK_NAMES - 1) {
        unpack_text(rd);
        unpack_text(rd);
    }
    return rd_ok(rd) ? 0 : -1;
}

int trc_read_message(struct trc_reader *reader, int source, const void *body, size_t length)
{
    struct rd rd = rd_init(body, length);
    int status = 0;
    while (status == 0 && rd_left(&rd) > 0) {
        const int mark = unpack_int(&rd);
        if (mark == TRACE_MARK_DESCRIBED)
            status = read_described(reader, source, &rd);
        else if (mark == TRACE_MARK_RECORD)
            status = read_record(reader, source, &rd);
        else if (mark == TRACE_MARK_USER)
            status = read_user(reader, source, &rd);
        else if (mark == TRACE_MARK_NAMES)
            status = skip_names(&rd);
        else if (mark != TRACE_MARK_BUFFER && mark != TRACE_MARK_BUFFER - 1)
            status = -1;
    }
    return status;
}

/* ---- output ---- */

static int emit_output(struct trc_reader *reader, int tid, const char *line)
{
    build_begin(&reader->build, "output", EVENT_OUTPUT, TRC_HAPPENED);
    time_and_task(reader, reader->last_us, tid);
    text(reader, "OS", "Output String", line);
    return reader_emit(reader);
}

static int emit_line(struct trc_reader *reader, int tid, struct strbuf *line)
{
    const int status = line->failed ? -1 : emit_output(reader, tid, strbuf_text(line));
    strbuf_fini(line);
    return status;
}

static int read_lines(struct trc_reader *reader, int tid, const char *text, size_t length)
{
    struct strbuf *line = map_make(&reader->lines, (uint32_t)tid, sizeof(*line));
    int status = line ? 0 : -1;
    while (status == 0 && length > 0) {
        const char *end = memchr(text, '\n', length);
        const size_t part = end ? (size_t)(end - text) : length;
        strbuf_add(line, text, part);
        if (end)
            status = emit_line(reader, tid, line);
        text += part + (end != NULL);
        length -= part + (end != NULL);
    }
    return status;
}

/* The message holds a tid, then a byte count and the bytes, or a code from 0 to -2. */
int trc_read_output(struct trc_reader *reader, const void *body, size_t length)
{
    static const char *const happenings[] = {"GOTEOF", "GOTSPAWN", "CREATION"}; /* 0, -1, -2 */
    struct rd rd = rd_init(body, length);
    const int tid = unpack_int(&rd), bytes = unpack_int(&rd);
    if (!rd_ok(&rd) || bytes < -2)
        return -1;
    if (bytes > 0) {
        const char *text = (const char *)rd_bytes(&rd, (size_t)bytes);
        return text ? read_lines(reader, tid, text, (size_t)bytes) : -1;
    }
    struct strbuf *line = map_get(&reader->lines, (uint32_t)tid);
    if (line && line->length > 0 && emit_line(reader, tid, line) < 0)
        return -1;
    return emit_output(reader, tid, happenings[-bytes]);
}
