/* SPDX-License-Identifier: BSD-3-Clause */
/* Encodes trace records and looks up the names of events and fields. */
#include "wire/trace.h"

#include "base/str.h"
#include "wire/packed.h"

#include <string.h>

static const char *const events[TRACE_EVENTS] = {
#define EVENT_NAME(name) #name,
    TRACE_EVENT_TABLE(EVENT_NAME)
#undef EVENT_NAME
};

static const struct {
    const char *name;
    const char *text;
} fields[TRACE_FIELDS] = {
#define FIELD_NAME(name, text) {#name, text},
    TRACE_FIELD_TABLE(FIELD_NAME)
#undef FIELD_NAME
};

const char *trace_event_name(uint32_t event)
{
    event &= TRACE_EVENT_BITS;
    return event < TRACE_EVENTS ? events[event] : NULL;
}

int trace_event_find(const char *name)
{
    if (str_has_prefix(name, "pvm_"))
        name += strlen("pvm_");
    for (int i = 0; i < TRACE_EVENTS; i++)
        if (str_equal(events[i], name))
            return i;
    return -1;
}

const char *trace_field_name(uint32_t id)
{
    return id < TRACE_FIELDS ? fields[id].name : NULL;
}

const char *trace_field_text(uint32_t id)
{
    return id < TRACE_FIELDS ? fields[id].text : NULL;
}

/* ---- records ---- */

static void write_ints(struct wr *wr, const int *numbers, int count)
{
    count = numbers && count > 0 ? count : 0;
    pack_int(wr, count);
    for (int i = 0; i < count; i++)
        pack_int(wr, numbers[i]);
}

static void write_texts(struct wr *wr, const char *const *texts, int count)
{
    count = texts && count > 0 ? count : 0;
    pack_int(wr, count);
    for (int i = 0; i < count; i++)
        pack_text(wr, texts[i] ? texts[i] : "");
}

static void write_value(struct wr *wr, const struct trace_field *field)
{
    if (field->type == (TRACE_INT | TRACE_ARRAY))
        write_ints(wr, field->data, field->number);
    else if (field->type == (TRACE_STRING | TRACE_ARRAY))
        write_texts(wr, field->data, field->number);
    else if (field->type == TRACE_STRING)
        pack_text(wr, field->data ? field->data : "");
    else
        pack_int(wr, field->number);
}

static void write_field(struct wr *wr, const struct trace_field *field, bool is_known)
{
    if (!is_known) {
        pack_int(wr, (int32_t)field->id);
        pack_int(wr, (int32_t)field->type);
    }
    write_value(wr, field);
}

void trace_write(struct wr *wr, const struct trace_record *record)
{
    const enum trace_mark mark = record->is_known ? TRACE_MARK_RECORD : TRACE_MARK_DESCRIBED;
    const struct trace_field head[] = {
        {TRACE_FIELD_TS, TRACE_INT, (int)(record->time_us / 1000000), NULL},
        {TRACE_FIELD_TU, TRACE_INT, (int)(record->time_us % 1000000), NULL},
        {TRACE_FIELD_TID, TRACE_INT, (int)record->tid, NULL},
    };
    pack_int(wr, mark);
    pack_int(wr, (int32_t)record->event);
    if (!record->is_known)
        pack_text(wr, trace_event_name(record->event));
    for (size_t i = 0; i < ARRAY_LEN(head); i++)
        write_field(wr, &head[i], record->is_known);
    for (const struct trace_field *field = record->fields; field->type != TRACE_NULL; field++)
        write_field(wr, field, record->is_known);
    pack_int(wr, mark - 1);
}

void trace_write_names(struct wr *wr)
{
    pack_int(wr, TRACE_MARK_NAMES);
    for (int id = 0; id < TRACE_FIELDS; id++) {
        pack_int(wr, id);
        pack_text(wr, fields[id].name);
        pack_text(wr, fields[id].text);
    }
    pack_int(wr, TRACE_MARK_NAMES - 1);
}

void trace_write_user(struct wr *wr, int64_t time_us)
{
    pack_int(wr, TRACE_MARK_USER);
    pack_int(wr, TRACE_user_defined);
    pack_text(wr, trace_event_name(TRACE_user_defined));
    pack_int(wr, (int32_t)(time_us / 1000000));
    pack_int(wr, (int32_t)(time_us % 1000000));
}
