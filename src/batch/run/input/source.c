/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the rows of one source, and tells where they are not what the command expects. */
#include "run/input/source.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NAME_REST_BYTES_MAX = 1024 };

/* ---- messages ---- */

static const char *position(const struct source *source, char text[PATH_BYTES])
{
    if (source->file && !source->item)
        str_format(text, PATH_BYTES, "%s, line %" PRIu64, source->file, source->row_line);
    else
        str_format(text, PATH_BYTES, "input %" PRIu64, source->reader->given + 1);
    return text;
}

void source_fail(const struct source *source, const char *problem)
{
    char where[PATH_BYTES];
    text_fail(source->reader->error, "%s: %s", position(source, where), problem);
}

static void source_warn(const struct source *source, const char *problem)
{
    char where[PATH_BYTES];
    display_say(source->reader->display, "%s: %s", position(source, where), problem);
}

static void warn_once(const struct source *source, bool *has_told, const char *problem)
{
    if (!*has_told)
        source_warn(source, problem);
    *has_told = true;
}

/* ---- bytes ---- */

static void fail_to_read(struct source *source)
{
    text_fail(source->reader->error, "cannot read the inputs in %s: %s; check the path",
              source->file, strerror(errno));
    source->lines.has_ended = true;
}

void source_open(struct source *source, struct reader *reader, const char *file)
{
    const struct strbuf *delimiter = &reader->options->delimiter;
    *source = (struct source){.reader = reader, .file = file};
    source->lines.delimiter = reader->options->is_null ? "" : delimiter->text;
    if (file && str_equal(file, "-"))
        source->file = "standard input";
    else if (file && (source->fd = open(file, O_RDONLY | O_CLOEXEC)) < 0)
        fail_to_read(source);
}

void source_close(struct source *source)
{
    if (source->fd > 0)
        close(source->fd);
    strbuf_fini(&source->lines.buffer);
    strbuf_fini(&source->row);
    strbuf_fini(&source->items);
}

void source_read(struct source *source)
{
    char bytes[CHUNK_BYTES];
    const ssize_t got = read(source->fd, bytes, sizeof(bytes));
    if (got > 0)
        lines_add(&source->lines, bytes, (size_t)got);
    else if (got == 0)
        source->lines.has_ended = true;
    else if (errno != EINTR && errno != EAGAIN)
        fail_to_read(source);
}

/* ---- rows ---- */

static bool is_blank(const char *text, char separator)
{
    const char blanks[] = {' ', '\t', '\n', '\r', separator, '\0'};
    return !text[strspn(text, blanks)];
}

/* GNU parallel cuts the words of a list as it cuts files. */
void source_add_word(struct source *source, const char *word)
{
    const struct options *options = source->reader->options;
    const char *end = options->is_gnu ? "\n" : "";
    if (source->lines.delimiter)
        end = source->lines.delimiter;
    for (const char *next; word; word = next ? next + strlen(end) : NULL) {
        const size_t start = source->items.length;
        const bool goes_on = options->max_lines.is_set && start > 1 &&
                             isspace((unsigned char)source->items.text[start - 2]);
        next = *end ? strstr(word, end) : NULL;
        text_cut(&source->items, start - goes_on);
        text_add(&source->items, word, next ? (size_t)(next - word) : strlen(word));
        if (!goes_on && options->skips_empty && is_blank(source->items.text + start, '\0'))
            text_cut(&source->items, start);
        else
            text_add(&source->items, "", 1);
    }
}

static bool is_skipped(struct source *source, const char *line)
{
    struct reader *reader = source->reader;
    const struct options *options = reader->options;
    if (source->is_row_open || options->keep_empty || !is_blank(line, reader->columns.character))
        return false;
    if (options->skips_empty)
        return true;
    if (source->lines.delimiter || options->is_gnu)
        return false;
    if (source->is_linked || source->is_paired)
        source->has_gap = true;
    else if (options->template.words.length > 0)
        warn_once(source, &reader->has_told_blank,
                  "blank lines are skipped; -r confirms that you mean this, and --keep-empty runs "
                  "them as GNU parallel does");
    return true;
}

/* The row that |line| completes, or NULL. With -L a line that ends with a blank goes on. */
static const char *join(struct source *source, const char *line)
{
    const struct reader *reader = source->reader;
    const bool was_open = source->is_row_open, by_blanks = reader->options->max_lines.is_set;
    if (source->lines.delimiter && !by_blanks)
        return line;
    source->is_row_open = by_blanks ? *line && isspace((unsigned char)line[strlen(line) - 1])
                                    : columns_are_open(&reader->columns, line, was_open);
    if (!was_open && !source->is_row_open)
        return line;
    if (!was_open)
        text_cut(&source->row, 0);
    text_addf(&source->row, "%s%s", line, source->is_row_open && !by_blanks ? "\n" : "");
    if (source->row.length > LINE_BYTES_MAX)
        source_fail(source, "this row is longer than 4 MiB; is a quotation mark not closed?");
    return source->is_row_open ? NULL : source->row.text;
}

/* Without its CR the name of a file, such as the Icon\r of macOS, may be that of another. */
static bool is_part_of_name(const struct lines *lines, const char *line)
{
    const char *rest = lines->buffer.text + lines->offset;
    const size_t most = MIN_OF(lines->buffer.length - lines->offset, NAME_REST_BYTES_MAX);
    char name[PATH_BYTES];
    struct stat status;
    if (lines->end != '\r' || !*line)
        return false;
    const char *end = memchr(rest, '\n', most);
    str_format(name, sizeof(name), "%s\r%.*s", line, end ? (int)(end - rest) : 0, rest);
    return lstat(name, &status) == 0;
}

static const char *next_line(struct source *source, const char **problem)
{
    struct lines *lines = &source->lines;
    lines->is_in_cell = source->is_row_open;
    const char *line = lines_next(lines, problem);
    if (line && is_part_of_name(lines, line))
        *problem = "its CR may end the line, but is also in the name of a file; -d '\\n' keeps it, "
                   "and tr -d '\\r' removes it from the list";
    if (lines->other_end && !source->has_told_ends)
        display_say(source->reader->display,
                    "%s, line %" PRIu64 ": it ends with %s, but earlier ones with %s; each CR is "
                    "taken for a line end, and -d '\\n' keeps it as a part of the input",
                    source->file, lines->other_number, lines->other_end, lines->first_end);
    source->has_told_ends = lines->other_end != NULL;
    return line;
}

const char *source_row(struct source *source, bool may_block)
{
    while (source->reader->error->length == 0) {
        const char *problem, *line = next_line(source, &problem);
        if (!source->is_row_open)
            source->row_line = source->lines.number;
        if (problem) {
            source_fail(source, problem);
        } else if (line) {
            if (is_skipped(source, line))
                continue;
            if (source->has_gap)
                source_fail(source, "a blank line before it would shift the pairs of inputs; -r "
                                    "skips such lines, and --keep-empty pairs them too");
            else if ((line = join(source, line)))
                return line;
        } else if (source->lines.has_ended && source->is_row_open) {
            source->is_row_open = false;
            return source->row.text;
        } else if (source->lines.has_ended || !may_block) {
            break;
        } else {
            source_read(source);
        }
    }
    return NULL;
}

/* ---- columns ---- */

/* In a table, unlike in text that blanks divide, a column too many shifts the values. */
static void check_width(struct source *source, const struct strbuf *columns)
{
    struct reader *reader = source->reader;
    const bool has_header = reader->options->header_lines;
    const bool is_table = reader->columns.has_quotes || reader->columns.character == '\t';
    const size_t count = words_count(columns);
    const char *extra = words_at(columns, source->width);
    char problem[256];
    if (!source->width)
        source->width = count;
    if (count == source->width || !(has_header || (is_table && reader->names_columns)))
        return;
    while (extra && !*extra)
        extra = words_next(columns, extra);
    str_format(problem, sizeof(problem), "this row has %zu column%s, but the %s has %zu; %s", count,
               count == 1 ? "" : "s", has_header ? "header" : "first", source->width,
               extra && reader->columns.has_quotes ? "put a cell with the separator in quotes"
                                                   : "check it and --colsep");
    if (extra && is_table && (has_header || reader->options->is_csv))
        source_fail(source, problem);
    else if (extra || (count < source->width && count >= options_use(reader->options).columns))
        warn_once(source, &reader->has_told_width, problem);
}

void source_split(struct source *source, const char *row, struct strbuf *values)
{
    struct reader *reader = source->reader;
    const size_t start = values->length;
    const char *problem = columns_split(&reader->columns, row, values);
    if (problem) {
        source_fail(source, problem);
        return;
    }
    if (!reader->options->colsep || (source->file && source->item))
        return;
    if (!reader->options->is_csv && columns_are_quoted(&reader->columns, row))
        warn_once(source, &reader->has_told_quotes,
                  "quotes enclose a column, where GNU parallel keeps them; --csv confirms that you "
                  "mean this");
    check_width(source,
                &(struct strbuf){.text = values->text + start, .length = values->length - start});
}

/* GNU parallel takes tabs in a header for separators. A command with only {} gets whole lines. */
static void try_tabs(struct source *source, const char *header)
{
    struct reader *reader = source->reader;
    struct strbuf *names = &reader->options->template.names;
    const size_t start = names->length;
    struct columns tabs;
    columns_init(&tabs, "\t", false);
    columns_split(&tabs, header, names);
    if (options_use(reader->options).columns > 0 || reader->options->is_gnu) {
        reader->options->colsep = "\t";
        reader->columns = tabs;
    } else {
        source_warn(source,
                    "each line is one input; --colsep '\\t' splits it as GNU parallel does");
    }
    text_cut(names, start);
}

/* Removes the first row and returns a copy, which the caller frees. */
static struct strbuf take_first(struct source *source)
{
    const char *row = source->file ? source_row(source, true) : words_at(&source->items, 0);
    struct strbuf copy = {0};
    if (row)
        text_add(&copy, row, strlen(row));
    if (row && !source->file)
        text_drop(&source->items, copy.length + 1);
    return copy;
}

void source_begin(struct source *source)
{
    struct options *options = source->reader->options;
    struct strbuf first = {0};
    if (options->skips_first && !source->reader->has_skipped)
        first = take_first(source);
    source->reader->has_skipped = true;
    strbuf_fini(&first);
    if (options->header_lines)
        first = take_first(source);
    if (first.text && !options->colsep && strchr(first.text, '\t'))
        try_tabs(source, first.text);
    if (first.text)
        source_split(source, first.text, &options->template.names);
    strbuf_fini(&first);
}

/* Rows are split here too, while their lines are known. */
void source_load(struct source *source)
{
    struct strbuf columns = {0};
    for (const char *row; source->file && (row = source_row(source, true));) {
        text_cut(&columns, 0);
        source_split(source, row, &columns);
        words_add(&source->items, row);
    }
    strbuf_fini(&columns);
    source->item = source->items.text;
}
