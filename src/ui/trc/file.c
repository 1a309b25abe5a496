/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writing of trace files, in the text form of SDDF that PVM's tracer writes and XPVM and trcsort
 * read: before the first record of its kind stands a description of the fields.
 *
 *     #1094: "send(0.0)"
 *     {
 *         // "TS" "Time Seconds"
 *         int "TS";
 *         ...
 *     };;
 *
 *     "send(0.0)" { 1797534542, 622218, 262146, 44, 262146, 5, 0 };;
 *
 * In a name, 0.0 is the first description of that event, of its entry; 1.1 the second, of its exit;
 * (0) is of an event without steps. The number is made of the same.
 */
#include "trc/writer.h"

#include "base/each.h"
#include "base/hash.h"

#include <ctype.h>
#include <string.h>

static const struct trc_field head[] = {
    {.name = "TS", .text = "Time Seconds", .count = 1},
    {.name = "TU", .text = "Time Microseconds", .count = 1},
    {.name = "TID", .text = "Task ID", .count = 1},
};

static void begin(struct trc_writer *writer, const char *date, const char *origin)
{
    strbuf_addf(&writer->text, "/*\n * \"Creation Date\" \"%s\"\n * \"Machine\" \"%s\"\n */ ;;\n\n",
                date, origin);
}

static void end(struct trc_writer *writer)
{
}

/* ---- descriptions ---- */

static uint64_t kind_of(const struct trc_event *event)
{
    uint64_t hash = hash_word(HASH_BEGIN, event->name);
    hash = hash_number(hash, (uint64_t)event->step);
    ARRAY_EACH(field, event->fields, event->field_count) {
        hash = hash_word(hash, field->name);
        hash = hash_number(hash, (uint64_t)field->type * 2 + (field->is_array != 0));
    }
    return hash;
}

static void write_name(struct strbuf *text, const struct trc_event *event, int index)
{
    if (event->step == TRC_HAPPENED)
        strbuf_addf(text, "\"%s(%d)\"", event->name, index);
    else
        strbuf_addf(text, "\"%s(%d.%d)\"", event->name, index, event->step == TRC_LEFT);
}

static void describe_field(struct strbuf *text, const struct trc_field *field)
{
    static const char *const types[] = {[TRC_INT] = "int",       [TRC_CHAR] = "char",
                                        [TRC_FLOAT] = "float",   [TRC_DOUBLE] = "double",
                                        [TRC_TEXT] = "char"};
    const bool is_text = field->type == TRC_TEXT;
    strbuf_addf(text, "\t// \"%s\" \"%s\"\n\t%s \"%s\"%s%s;\n", field->name, field->text,
                types[field->type], field->name, is_text ? "[]" : "", field->is_array ? "[]" : "");
}

static void describe(struct strbuf *text, const struct trc_event *event, int index)
{
    const int step = event->step == TRC_LEFT;
    strbuf_addf(text, "\n#%d: ", 1000 * (index + 1) + 2 * event->number + step);
    write_name(text, event, index);
    strbuf_addf(text, "\n{\n");
    ARRAY_EACH(field, head, ARRAY_LEN(head))
        describe_field(text, field);
    ARRAY_EACH(field, event->fields, event->field_count)
        describe_field(text, field);
    strbuf_addf(text, "};;\n\n");
}

/* Returns the index of the description for |event|, and writes the description on first use.
 * Returns 0 if out of memory. */
static int index_of(struct trc_writer *writer, const struct trc_event *event)
{
    int *described = map_make(&writer->seen, kind_of(event), sizeof(*described)); /* plus one */
    if (described && *described == 0) {
        const uint64_t name = hash_text(HASH_BEGIN, event->name);
        int *kinds = map_make(&writer->seen, name, sizeof(*kinds));
        *described = kinds ? ++*kinds : 1;
        describe(&writer->text, event, *described - 1);
    }
    return described ? *described - 1 : 0;
}

/* ---- records ---- */

/* The format cannot escape a double quote or ";;", so write ' and ";:" instead. */
static void write_quoted(struct strbuf *text, const char *value)
{
    strbuf_add(text, "\"", 1);
    for (const char *at = value; *at; at++) {
        const bool is_end = *at == ';' && at > value && at[-1] == ';';
        strbuf_add(text, *at == '"' ? "'" : is_end ? ":" : at, 1);
    }
    strbuf_add(text, "\"", 1);
}

/* The format cannot escape invisible characters either. */
static void write_character(struct strbuf *text, int value)
{
    strbuf_addf(text, "%c", value > 0 && value < 0x7f && isgraph(value) ? value : '?');
}

static void write_value(struct strbuf *text, const struct trc_field *field, int i)
{
    if (field->type == TRC_TEXT)
        write_quoted(text, field->texts[i]);
    else if (field->type == TRC_FLOAT || field->type == TRC_DOUBLE)
        strbuf_addf(text, "%f", field->reals[i]);
    else if (field->type == TRC_CHAR)
        write_character(text, (int)field->ints[i]);
    else
        strbuf_addf(text, "%lld", field->ints[i]);
}

/* The most bytes that a text of the field needs, with its NUL. */
static int text_size(const struct trc_field *field)
{
    size_t size = 1;
    for (int i = 0; i < field->count; i++)
        size = MAX_OF(size, strlen(field->texts[i]) + 1);
    return (int)size;
}

static void write_field(struct strbuf *text, const struct trc_field *field)
{
    const bool is_text = field->type == TRC_TEXT;
    if (field->is_array)
        strbuf_addf(text, "[%d] ", field->count);
    if (is_text)
        strbuf_addf(text, "[%d] ", text_size(field));
    if (field->is_array || is_text)
        strbuf_addf(text, "{ ");
    for (int i = 0; i < field->count; i++) {
        strbuf_addf(text, "%s", i > 0 ? ", " : "");
        write_value(text, field, i);
    }
    if (field->is_array || is_text)
        strbuf_addf(text, " }");
}

static void write_event(struct trc_writer *writer, const struct trc_event *event)
{
    struct strbuf *text = &writer->text;
    const int index = index_of(writer, event);
    write_name(text, event, index);
    strbuf_addf(text, " { %lld, %lld, %d", event->time_us / 1000000, event->time_us % 1000000,
                event->tid);
    for (int i = 0; i < event->field_count; i++) {
        strbuf_addf(text, ", ");
        write_field(text, &event->fields[i]);
    }
    strbuf_addf(text, " };;\n");
}

const struct writer_format file_format = {begin, write_event, end};
