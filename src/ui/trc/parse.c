/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses trace files in the format described in file.c, including those of PVM 3.4's tracer. */
#include "trc/reader.h"

#include "base/hash.h"
#include "base/str.h"
#include "wire/trace.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { NAME_BYTES_MAX = 128, FILE_FIELDS_MAX = 256, VALUES_MAX = 1 << 24 };

struct cursor {
    const char *begin;
    const char *at;
    const char *end;
    bool bad;
};

struct file_field {
    const char *name; /* in the file's text, like |text| */
    size_t name_length;
    const char *text;
    size_t text_length;
    enum trc_type type;
    bool is_array;
};

/* The fields of one kind of record, declared between # and ;;. */
struct description {
    int count;
    struct file_field fields[FILE_FIELDS_MAX];
};

/* ---- the text ---- */

static void skip_space(struct cursor *cursor)
{
    while (cursor->at < cursor->end && isspace((unsigned char)*cursor->at))
        cursor->at++;
}

/* Consumes |word| if it comes next. */
static bool take(struct cursor *cursor, const char *word)
{
    const size_t length = strlen(word);
    skip_space(cursor);
    if ((size_t)(cursor->end - cursor->at) < length || memcmp(cursor->at, word, length) != 0)
        return false;
    cursor->at += length;
    return true;
}

static void need(struct cursor *cursor, const char *word)
{
    if (!cursor->bad && !take(cursor, word))
        cursor->bad = true;
}

/* Advances past the next ";;". Fails if there is none. */
static void skip_to_next(struct cursor *cursor)
{
    for (; cursor->end - cursor->at >= 2; cursor->at++) {
        if (*cursor->at == ';' && take(cursor, ";;"))
            return;
    }
    cursor->bad = true;
}

/* Consumes a quoted string and returns its contents, which are not NUL-terminated. */
static const char *quoted(struct cursor *cursor, size_t *length)
{
    need(cursor, "\"");
    const char *begin = cursor->at;
    const char *end = cursor->bad ? NULL : memchr(begin, '"', (size_t)(cursor->end - begin));
    if (!end) {
        cursor->bad = true;
        *length = 0;
        return "";
    }
    cursor->at = end + 1;
    *length = (size_t)(end - begin);
    return begin;
}

/* PVM writes doubles with all their digits. */
enum { NUMBER_BYTES = 400 };

static void number_text(struct cursor *cursor, char text[NUMBER_BYTES])
{
    size_t length = 0;
    skip_space(cursor);
    while (cursor->at < cursor->end && length < NUMBER_BYTES - 1 &&
           (isalnum((unsigned char)*cursor->at) || strchr("+-.", *cursor->at)))
        text[length++] = *cursor->at++;
    text[length] = '\0';
    if (length == 0)
        cursor->bad = true;
}

static long long parse_integer(struct cursor *cursor)
{
    char text[NUMBER_BYTES], *end;
    number_text(cursor, text);
    const long long value = strtoll(text, &end, 10);
    if (*end)
        cursor->bad = true;
    return cursor->bad ? 0 : value;
}

static double parse_real(struct cursor *cursor)
{
    char text[NUMBER_BYTES], *end;
    number_text(cursor, text);
    const double value = strtod(text, &end);
    if (*end)
        cursor->bad = true;
    return cursor->bad ? 0 : value;
}

/* [n] */
static size_t bracketed(struct cursor *cursor)
{
    need(cursor, "[");
    const long long count = parse_integer(cursor);
    need(cursor, "]");
    if (count < 0 || count > VALUES_MAX)
        cursor->bad = true;
    return cursor->bad ? 0 : (size_t)count;
}

/* ---- descriptions ---- */

static enum trc_type type_named(struct cursor *cursor)
{
    if (take(cursor, "int") || take(cursor, "long") || take(cursor, "short"))
        return TRC_INT;
    if (take(cursor, "float"))
        return TRC_FLOAT;
    if (take(cursor, "double"))
        return TRC_DOUBLE;
    need(cursor, "char");
    return TRC_CHAR;
}

static void parse_field(struct cursor *cursor, struct file_field *field)
{
    size_t length;
    *field = (struct file_field){.text = ""};
    if (take(cursor, "//")) {
        quoted(cursor, &length);
        field->text = quoted(cursor, &field->text_length);
    }
    field->type = type_named(cursor);
    field->name = quoted(cursor, &field->name_length);
    int dimensions = 0;
    for (; take(cursor, "[]"); dimensions++)
        continue;
    if (field->type == TRC_CHAR && dimensions > 0) {
        field->type = TRC_TEXT;
        dimensions--;
    }
    field->is_array = dimensions > 0;
    need(cursor, ";");
}

static uint64_t name_hash(const char *name, size_t length)
{
    return hash_bytes(HASH_BEGIN, name, length);
}

/* #1094: "send(0.0)" { ... };; */
static void parse_description(struct cursor *cursor, struct map *known)
{
    size_t length;
    parse_integer(cursor);
    need(cursor, ":");
    const char *name = quoted(cursor, &length);
    need(cursor, "{");
    struct description *description =
        map_make(known, name_hash(name, length), sizeof(*description));
    if (!description) {
        cursor->bad = true;
        return;
    }
    description->count = 0; /* it replaces an earlier one of that name */
    while (!cursor->bad && !take(cursor, "}")) {
        if (description->count == FILE_FIELDS_MAX)
            cursor->bad = true;
        else
            parse_field(cursor, &description->fields[description->count++]);
    }
    need(cursor, ";;");
}

/* ---- records ---- */

/* Trusts the declared |size|, which counts the NUL, if it ends at a quote: PVM's tracer does not
 * escape quotes inside a string. */
static const char *parse_text(struct cursor *cursor, struct build *build, size_t size)
{
    size_t length;
    skip_space(cursor);
    const char *begin = cursor->at + 1;
    const size_t left = (size_t)(cursor->end - cursor->at);
    if (size > 0 && left > size && *cursor->at == '"' && begin[size - 1] == '"') {
        cursor->at = begin + size;
        return build_text(build, begin, size - 1);
    }
    const char *text = quoted(cursor, &length);
    return build_text(build, text, length);
}

static void parse_value(struct cursor *cursor, struct build *build, const struct trc_field *field,
                        size_t size, size_t i)
{
    if (field->type == TRC_TEXT) {
        ((const char **)field->texts)[i] = parse_text(cursor, build, size);
    } else if (field->type == TRC_FLOAT || field->type == TRC_DOUBLE) {
        ((double *)field->reals)[i] = parse_real(cursor);
    } else if (field->type == TRC_CHAR) {
        skip_space(cursor);
        ((long long *)field->ints)[i] = cursor->at < cursor->end ? *cursor->at++ : 0;
    } else {
        ((long long *)field->ints)[i] = parse_integer(cursor);
    }
}

static void copy(char to[NAME_BYTES_MAX], const char *from, size_t length)
{
    str_format(to, NAME_BYTES_MAX, "%.*s", (int)MIN_OF(length, NAME_BYTES_MAX), from);
}

static void parse_values(struct cursor *cursor, struct build *build, const struct file_field *kind)
{
    char name[NAME_BYTES_MAX], text[NAME_BYTES_MAX];
    const bool is_text = kind->type == TRC_TEXT, has_braces = kind->is_array || is_text;
    const size_t count = kind->is_array ? bracketed(cursor) : 1;
    const size_t size = is_text ? bracketed(cursor) : 0;
    if (has_braces)
        need(cursor, "{");
    if (count > (size_t)(cursor->end - cursor->at)) /* each value takes at least a byte */
        cursor->bad = true;
    if (cursor->bad)
        return;
    copy(name, kind->name, kind->name_length);
    copy(text, kind->text, kind->text_length);
    const struct trc_field *field =
        build_field(build, name, text, kind->type, kind->is_array, count);
    for (size_t i = 0; field && i < count && !cursor->bad; i++) {
        if (i > 0)
            need(cursor, ",");
        parse_value(cursor, build, field, kind->is_array ? 0 : size, i);
    }
    if (has_braces)
        need(cursor, "}");
}

/* "send(0.0)": the event, and which step of it. */
static void begin_event(struct build *build, const char *name, size_t length)
{
    char event[NAME_BYTES_MAX];
    copy(event, name, length);
    char *parenthesis = strchr(event, '(');
    const char *point = parenthesis ? strchr(parenthesis, '.') : NULL;
    const enum trc_step step = !point ? TRC_HAPPENED : point[1] == '0' ? TRC_ENTERED : TRC_LEFT;
    if (parenthesis)
        *parenthesis = '\0';
    const int number = trace_event_find(event);
    build_begin(build, event,
                number >= 0                      ? number
                : str_equal(event, "output")     ? EVENT_OUTPUT
                : str_equal(event, "host_add")   ? EVENT_HOST_ADD
                                                 : EVENT_OTHER,
                step);
}

/* Returns 0, or -1 if the record is invalid. */
static int parse_record(struct trc_reader *reader, struct cursor *cursor, const struct map *known)
{
    size_t length;
    const char *name = quoted(cursor, &length);
    const struct description *description = map_get(known, name_hash(name, length));
    need(cursor, "{");
    if (cursor->bad || !description)
        return -1;
    begin_event(&reader->build, name, length);
    for (int i = 0; i < description->count && !cursor->bad; i++) {
        if (i > 0)
            need(cursor, ",");
        parse_values(cursor, &reader->build, &description->fields[i]);
    }
    need(cursor, "}");
    need(cursor, ";;");
    return cursor->bad ? -1 : reader_emit(reader);
}

static int line_of(const struct cursor *cursor)
{
    int line = 1;
    for (const char *at = cursor->begin; at < cursor->at; at++)
        line += *at == '\n';
    return line;
}

/* Skips an invalid record. Returns the line of the first invalid one. */
static int skip_record(struct cursor *cursor, int first_bad)
{
    const int line = line_of(cursor);
    cursor->bad = false;
    skip_to_next(cursor);
    return first_bad ? first_bad : line;
}

int trc_read_file(struct trc_reader *reader, const char *text, size_t length)
{
    struct cursor cursor = {.begin = text, .at = text, .end = text + length};
    struct map known = {0};
    int first_bad = 0;
    skip_space(&cursor);
    while (!cursor.bad && cursor.at < cursor.end) {
        if (take(&cursor, "/*"))
            skip_to_next(&cursor);
        else if (take(&cursor, "#"))
            parse_description(&cursor, &known);
        else if (parse_record(reader, &cursor, &known) < 0)
            first_bad = skip_record(&cursor, first_bad);
        skip_space(&cursor);
    }
    map_free_values(&known);
    return first_bad ? first_bad : cursor.bad ? line_of(&cursor) : 0;
}
