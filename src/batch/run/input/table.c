/* SPDX-License-Identifier: BSD-3-Clause */
/* Lines and columns of input, as editors and spreadsheets write them. */
#include "run/input/table.h"

#include "base/utf8.h"

#include <ctype.h>
#include <string.h>

static const char unclosed[] = "a quotation mark is not closed; write \"\" for one inside a cell";

void lines_add(struct lines *lines, const void *bytes, size_t length)
{
    text_drop(&lines->buffer, lines->offset);
    lines->offset = 0;
    text_add(&lines->buffer, bytes, length);
}

static size_t line_length(const struct lines *lines, size_t offset)
{
    const char *line = lines->buffer.text + offset;
    if (!lines->delimiter)
        return strcspn(line, "\r\n");
    const char *end = *lines->delimiter ? strstr(line, lines->delimiter) : NULL;
    return end ? (size_t)(end - line) : strlen(line);
}

static size_t end_length(const struct lines *lines)
{
    return lines->delimiter && *lines->delimiter ? strlen(lines->delimiter) : 1;
}

/* Only the byte after a CR tells which kind of end it is. */
static void finish_line(struct lines *lines)
{
    const bool has_more = lines->offset < lines->buffer.length;
    if (!lines->end || (lines->end == '\r' && !has_more && !lines->has_ended))
        return;
    const bool is_pair =
        lines->end == '\r' && has_more && lines->buffer.text[lines->offset] == '\n';
    const char *name = is_pair ? "CR LF" : lines->end == '\r' ? "CR" : "LF";
    lines->offset += is_pair;
    lines->end = '\0';
    if (lines->is_in_cell || lines->other_end)
        return;
    if (!lines->first_end)
        lines->first_end = name;
    if (!str_equal(name, lines->first_end)) {
        lines->other_end = name;
        lines->other_number = lines->number;
    }
}

const char *lines_next(struct lines *lines, const char **problem)
{
    *problem = NULL;
    finish_line(lines);
    if (lines->offset == lines->buffer.length)
        return NULL;
    char *line = lines->buffer.text + lines->offset;
    const size_t length = line_length(lines, lines->offset);
    const bool has_end = lines->offset + length < lines->buffer.length;
    if (length > LINE_BYTES_MAX)
        *problem = "it is longer than 4 MiB; put such data into files and list their names";
    else if (has_end && line[length] == '\0' && (!lines->delimiter || *lines->delimiter))
        *problem = "it holds a NUL byte; use --null for find -print0, and save UTF-16 as UTF-8";
    else if (!has_end && !lines->has_ended)
        return NULL;
    lines->number++;
    if (*problem)
        return NULL;
    if (!lines->delimiter)
        lines->end = line[length];
    lines->offset += length + (has_end ? end_length(lines) : 0);
    line[length] = '\0';
    return lines->delimiter ? line : utf8_skip_mark(line);
}

uint64_t lines_left(const struct lines *lines)
{
    uint64_t count = 0;
    for (size_t at = lines->offset, length; at < lines->buffer.length; at += length) {
        length = line_length(lines, at);
        count += length > 0;
        length += end_length(lines);
    }
    return count;
}

int columns_init(struct columns *columns, const char *separator, bool is_csv)
{
    struct separator translated = {0};
    const struct strbuf *pattern = &translated.pattern;
    *columns = (struct columns){0};
    if (!separator)
        return 0;
    columns->trims_left = columns->trims_right = true;
    separator_translate(&translated, separator);
    columns->refused = translated.refused;
    columns->captures = translated.captures;
    if (pattern->length == 1 && !columns->refused.text)
        columns->character = *pattern->text;
    else if (pattern->length > 1 && !is_csv && !columns->refused.text)
        columns->has_pattern = regcomp(&columns->pattern, pattern->text, REG_EXTENDED) == 0;
    columns->has_quotes = is_csv || columns->character == ',' || columns->character == ';';
    strbuf_fini(&translated.pattern);
    if (columns->has_pattern)
        return regexec(&columns->pattern, "", 0, NULL, 0) == 0 ? -1 : 0;
    return columns->character ? 0 : -1;
}

void columns_fini(struct columns *columns)
{
    if (columns->has_pattern)
        regfree(&columns->pattern);
}

/* Sets the length of the column at |at|, and returns the next column or NULL. */
static const char *column_end(const struct columns *columns, const char *at, size_t *length)
{
    regmatch_t match;
    if (columns->has_pattern && regexec(&columns->pattern, at, 1, &match, REG_NOTBOL) == 0 &&
        match.rm_eo > 0) {
        *length = (size_t)match.rm_so;
        return at + match.rm_eo;
    }
    const char separator[] = {columns->character, '\0'};
    *length = strcspn(at, separator);
    return at[*length] ? at + *length + 1 : NULL;
}

/* Appends the text in the quotes that open at |at|, and returns the rest; NULL if they do not
 * close. Two quotes stand for one (RFC 4180). */
static const char *unquote(const char *at, struct strbuf *values)
{
    for (at++; *at; at++) {
        if (*at == '"' && *++at != '"')
            return at;
        text_add(values, at, 1);
    }
    return NULL;
}

static const char *split(const struct columns *columns, const char *line, struct strbuf *values,
                         bool *has_quotes)
{
    for (const char *at = line, *next; at; at = next) {
        size_t length;
        bool has_lines = false;
        next = column_end(columns, at, &length);
        for (; columns->trims_left && length > 0 && isspace((unsigned char)*at); length--)
            at++;
        if (columns->has_quotes && length > 0 && *at == '"') {
            const char *open = at;
            *has_quotes = true;
            if (!(at = unquote(at, values)))
                return unclosed;
            has_lines = memchr(open, '\n', (size_t)(at - open)) != NULL;
            next = column_end(columns, at, &length);
        }
        while (columns->trims_right && length > 0 && isspace((unsigned char)at[length - 1]))
            length--;
        /* A stray quote has swallowed the lines up to the first quote of another cell. */
        if (has_lines && length > 0)
            return unclosed;
        text_add(values, at, length);
        text_add(values, "", 1);
    }
    return NULL;
}

const char *columns_split(const struct columns *columns, const char *line, struct strbuf *values)
{
    return split(columns, line, values, &(bool){false});
}

bool columns_are_open(const struct columns *columns, const char *line, bool was_open)
{
    struct strbuf row = {0}, values = {0};
    if (!columns->has_quotes || !strchr(line, '"'))
        return was_open;
    text_addf(&row, "%s%s", was_open ? "\"" : "", line);
    const bool is_open = columns_split(columns, row.text, &values) != NULL;
    strbuf_fini(&row);
    strbuf_fini(&values);
    return is_open;
}

bool columns_are_quoted(const struct columns *columns, const char *line)
{
    struct strbuf values = {0};
    bool has_quotes = false;
    if (columns->has_quotes && strchr(line, '"'))
        split(columns, line, &values, &has_quotes);
    strbuf_fini(&values);
    return has_quotes;
}
