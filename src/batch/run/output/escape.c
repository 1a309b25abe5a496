/* SPDX-License-Identifier: BSD-3-Clause */
/* Escapes spooled output. */
#include "run/output/escape.h"

#include "base/json.h"
#include "base/utf8.h"

#include <stdlib.h>
#include <string.h>

enum { NUMBER_BYTES_MAX = 64 };

static int write_if_long(struct escaper *line, size_t least_bytes)
{
    if (line->text.length < least_bytes)
        return 0;
    line->has_failed |= line->write(line->context, line->text.text, line->text.length) < 0;
    text_cut(&line->text, 0);
    return line->has_failed ? -1 : 0;
}

/* Moves the first |length| undecided bytes into the JSON string. */
static void move_into_json(struct escaper *line, size_t length)
{
    struct strbuf raw = {0}, quoted = {0};
    text_add(&raw, line->undecided.text, length);
    text_add(&raw, "", 1);
    text_drop(&line->undecided, length);
    WORDS_EACH(part, &raw) {
        text_cut(&quoted, 0);
        json_add_text(&quoted, part);
        need_memory(!quoted.failed);
        text_addf(&line->text, "%s%.*s", part == raw.text ? "" : "\\u0000", (int)quoted.length - 2,
                  quoted.text + 1);
    }
    strbuf_fini(&raw);
    strbuf_fini(&quoted);
}

/* The last character stays undecided, because its bytes may go on in the next piece. */
static int add_json_piece(void *context, const char *bytes, size_t length)
{
    struct escaper *line = context;
    text_add(&line->undecided, bytes, length);
    move_into_json(line, utf8_cut(line->undecided.text, line->undecided.length - 1));
    return write_if_long(line, CHUNK_BYTES);
}

void escaper_add_json(struct escaper *line, const struct spool *spool)
{
    text_add(&line->text, "\"", 1);
    line->has_failed |= spool_read(line->spools, spool, add_json_piece, line) < 0;
    move_into_json(line, line->undecided.length);
    text_add(&line->text, "\"", 1);
}

static int stop_at_special(void *separator, const char *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if (bytes[i] == *(char *)separator || strchr("\" \t\n\v\f\r", bytes[i]))
            return -1;
    return 0;
}

static int add_cell_piece(void *context, const char *bytes, size_t length)
{
    struct escaper *line = context;
    for (const char *end = bytes + length, *next; bytes < end; bytes = next) {
        const char *quote = memchr(bytes, '"', (size_t)(end - bytes));
        next = quote ? quote + 1 : end;
        text_add(&line->text, bytes, (size_t)(next - bytes));
        if (quote)
            text_addf(&line->text, "\"");
    }
    return write_if_long(line, CHUNK_BYTES);
}

static int take_beginning(void *beginning, const char *bytes, size_t length)
{
    str_format(beginning, NUMBER_BYTES_MAX, "%.*s", (int)MIN_OF(length, NUMBER_BYTES_MAX), bytes);
    return length > 0 ? -1 : 0;
}

/* A sign alone is text, and with digits a number. */
static bool is_formula(const struct escaper *line, const struct spool *spool)
{
    char beginning[NUMBER_BYTES_MAX] = "", *end;
    spool_read(line->spools, spool, take_beginning, beginning);
    char *first = beginning + strspn(beginning, "\t\r");
    if (*first != '+' && *first != '-')
        return *first == '=' || *first == '@';
    (void)strtod(first, &end);
    end = MAX_OF(end, first + 1);
    return end[strspn(end, " \t\r\n")] || strlen(beginning) == NUMBER_BYTES_MAX - 1;
}

void escaper_add_cell(struct escaper *line, const struct spool *spool, char separator)
{
    const bool is_quoted = spool_read(line->spools, spool, stop_at_special, &separator) < 0;
    const char *quote = is_quoted ? "\"" : "";
    const bool is_computed = is_formula(line, spool);
    line->has_formula |= is_computed;
    text_addf(&line->text, "%s%s", quote, is_computed && line->escapes_formulas ? "'" : "");
    line->has_failed |= spool_read(line->spools, spool, add_cell_piece, line) < 0;
    text_addf(&line->text, "%s", quote);
}

int escaper_finish(struct escaper *line)
{
    write_if_long(line, 1);
    strbuf_fini(&line->text);
    strbuf_fini(&line->undecided);
    return line->has_failed ? -1 : 0;
}
