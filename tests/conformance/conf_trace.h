/* SPDX-License-Identifier: BSD-3-Clause
 *
 * For programs about tracing: the first role spawns the second, whose calls are traced, and prints
 * what it is told, without times, addresses and ids.  The traced one begins with trace_begin():
 * what the original's library does inside until then is of no interest.
 * Next: trace_messages.c.
 */
#ifndef CONF_TRACE_H
#define CONF_TRACE_H

#include "conf.h"

#include <pvmtev.h>

/* Exported by the library, and declared nowhere. */
extern struct Pvmtevinfo pvmtevinfo[];
extern struct Pvmtevdid pvmtevdidlist[];

enum { TRACE_TAG = 77, TRACE_LINES = 400, TRACE_LINE_BYTES = 300 };

struct trace_source {
    char lines[TRACE_LINES][TRACE_LINE_BYTES];
    int count;
    int field_count[TEV_MAX + 1][3]; /* by event and step, as described */
    int fields[TEV_MAX + 1][3][16][2];
};

static struct {
    struct trace_source task, daemon;
    int me, child;
    int has_left, has_ended;
} trace;

static CONF_UNUSED void trace_add(struct trace_source *source, const char *format, ...)
{
    char *line = source->lines[source->count];
    va_list arguments;
    va_start(arguments, format);
    const size_t length = strlen(line);
    vsnprintf(line + length, TRACE_LINE_BYTES - length, format, arguments);
    va_end(arguments);
}

static void trace_end_line(struct trace_source *source)
{
    if (source->count < TRACE_LINES - 1)
        source->count++;
}

static int trace_int(void)
{
    int value = -12345;
    pvm_upkint(&value, 1, 1);
    return value;
}

/* Replaces values that differ between runs with names. */
static void trace_number(struct trace_source *source, int id, int value)
{
    const int is_buffer = id == TEV_DID_MB || id == TEV_DID_MSB || id == TEV_DID_MRB ||
                          id == TEV_DID_CR || id == TEV_DID_CD;
    if (id == TEV_DID_PDA)
        trace_add(source, value ? "somewhere" : "nowhere");
    else if (id == TEV_DID_FDS)
        trace_add(source, "a descriptor");
    else if (value == trace.me)
        trace_add(source, "tracer");
    else if (value == trace.child)
        trace_add(source, "task");
    else if (is_buffer && value > 0)
        trace_add(source, "a buffer");
    else if (value >= 262144)
        trace_add(source, "an id");
    else
        trace_add(source, "%d", value);
}

static void trace_value(struct trace_source *source, int id, int type)
{
    const int is_array = type & TEV_DATA_ARRAY, is_text = (type & 0x7f) == TEV_DATA_STRING;
    const int count = is_array ? trace_int() : 1;
    const int is_time = id == TEV_DID_TS || id == TEV_DID_TU;
    if (!is_time)
        trace_add(source, " %s:%d%s=", pvmtevdidlist[id].did, type & 0x7f, is_array ? "[]" : "");
    for (int i = 0; i < count; i++) {
        char text[200] = "";
        if (i > 0)
            trace_add(source, ",");
        if (is_text) {
            pvm_upkstr(text);
            trace_add(source, "\"%s\"", id == TEV_DID_TN ? "program" : text);
        } else {
            const int value = trace_int();
            const int is_measured = id == TEV_DID_TGS || id == TEV_DID_TGU ||
                                    (id >= TEV_DID_TUS && id <= TEV_DID_TSU);
            if (!is_time && !is_measured)
                trace_number(source, id, value);
        }
    }
}

static int trace_step(int event)
{
    return event & TEV_EVENT_ENTRY ? 1 : event & TEV_EVENT_EXIT ? 2 : 0;
}

static void trace_record(struct trace_source *source, int mark)
{
    static const char *const steps[] = {"", " in", " out"};
    const int event = trace_int(), number = event & 0x3fff, step = trace_step(event);
    int *count = &source->field_count[number][step];
    int (*fields)[2] = source->fields[number][step];
    char name[100] = "";
    if (mark == TEV_MARK_EVENT_DESC) {
        pvm_upkstr(name);
        *count = 0;
    }
    trace_add(source, "%s%s%s", pvmtevinfo[number].name, steps[step],
              mark == TEV_MARK_EVENT_DESC ? " (described)" : "");
    for (int i = 0; i < 16 && (mark == TEV_MARK_EVENT_DESC || i < *count); i++) {
        if (mark == TEV_MARK_EVENT_DESC) {
            fields[i][0] = trace_int();
            if (fields[i][0] == TEV_MARK_EVENT_DESC_END)
                break;
            fields[i][1] = trace_int();
            *count = i + 1;
        }
        trace_value(source, fields[i][0], fields[i][1]);
    }
    if (mark == TEV_MARK_EVENT_RECORD && trace_int() != TEV_MARK_EVENT_RECORD_END)
        trace_add(source, " without its end");
    trace_end_line(source);
    trace.has_left |= number == TEV_EXIT || number == TEV_TIMING || number == TEV_PROFILING;
    trace.has_ended |= number == TEV_ENDTASK;
}

/* Head, then what the program packed, word by word. */
static void trace_user_event(struct trace_source *source, int bytes)
{
    trace_add(source, "user_defined:");
    for (int word = 1; word < bytes / 4; word++) {
        const int value = trace_int();
        if (word == 1 || word == 2 || word > 8) /* between: the name, and when */
            trace_add(source, " %x", (unsigned)value);
    }
    trace_end_line(source);
}

static void trace_message(int mid)
{
    int bytes, tag, source_tid, at_end;
    pvm_bufinfo(mid, &bytes, &tag, &source_tid);
    struct trace_source *source = source_tid == trace.child ? &trace.task : &trace.daemon;
    int mark = trace_int();
    const int is_buffer = mark == TEV_MARK_EVENT_BUFFER;
    if (is_buffer) {
        trace_add(source, "{");
        trace_end_line(source);
        mark = trace_int();
    }
    do {
        if (mark == TEV_MARK_DATA_ID)
            return; /* names of fields: pvmtevdidlist has them */
        if (mark == TEV_MARK_USER_EVENT_RECORD) {
            trace_user_event(source, bytes);
            return;
        }
        trace_record(source, mark);
        mark = is_buffer ? trace_int() : 0;
        at_end = !is_buffer || mark == TEV_MARK_EVENT_BUFFER_END;
    } while (!at_end && source->count < TRACE_LINES - 1);
    if (is_buffer) {
        trace_add(source, "}");
        trace_end_line(source);
    }
}

/* The traced role, first: these events, and exit, are on afterwards. */
static CONF_UNUSED void trace_begin_with(const int *events, int count)
{
    int *siblings;
    Pvmtmask mask;
    pvm_mytid();
    pvm_siblings(&siblings);
    TEV_MASK_INIT(mask);
    TEV_MASK_SET(mask, TEV_EXIT);
    for (int i = 0; i < count; i++)
        TEV_MASK_SET(mask, events[i]);
    pvm_settmask(PvmTaskSelf, mask);
}

/* The same with all events. */
static CONF_UNUSED void trace_begin(void)
{
    int events[TEV_MAX + 1];
    for (int event = 0; event <= TEV_MAX; event++)
        events[event] = event;
    trace_begin_with(events, TEV_MAX + 1);
}

/* Spawns this program as |role|, with these options for its trace, and prints what comes. */
static CONF_UNUSED void trace_watch(char *role, int buffer, int options)
{
    char *arguments[] = {role, NULL};
    Pvmtmask mask;
    memset(&trace, 0, sizeof trace);
    trace.me = pvm_mytid();
    TEV_MASK_INIT(mask);
    pvm_settmask(PvmTaskChild, mask);
    pvm_setopt(PvmTraceTid, trace.me);
    pvm_setopt(PvmTraceCode, TRACE_TAG);
    pvm_setopt(PvmTraceBuffer, buffer);
    pvm_setopt(PvmTraceOptions, options);
    if (pvm_spawn(conf_program, arguments, PvmTaskDefault, "", 1, &trace.child) != 1)
        conf_fail("spawn: %s", conf_name(trace.child));
    while (!trace.has_left || !trace.has_ended) {
        struct timeval limit = {CONF_RECEIVE_LIMIT_S, 0};
        const int mid = pvm_trecv(-1, TRACE_TAG, &limit);
        if (mid <= 0) {
            printf("no more comes\n");
            break;
        }
        trace_message(mid);
    }
    for (int i = 0; i < trace.task.count; i++)
        printf("%s\n", trace.task.lines[i]);
}

#endif
