/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the sources of a run and steps through their combinations. */
#include "run/input.h"

#include "base/mem.h"
#include "run/system.h"
#include "run/table.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_AHEAD_BYTES = 1 << 20 };

struct source {
    const char *file; /* NULL for a list on the command line */
    int fd;
    struct lines lines;
    struct strbuf items; /* word list, unless the source is streamed */
    const char *item;    /* the current one */
    bool is_linked;      /* it steps together with the source before it */
    uint64_t period;     /* of the linked sources that it leads: steps until they start again */
    uint64_t step;
};

struct input {
    struct options *options;
    struct strbuf *error;
    struct columns columns;
    size_t columns_needed;
    struct source *sources;
    size_t count, capacity;
    struct source *stream; /* the only source, if it is a file */
    bool is_starved;
    uint64_t given, total;
};

/* ---- one source ---- */

static int source_fail(struct input *input, const struct source *source, const char *problem)
{
    if (source->file && !source->item)
        return text_fail(input->error, "%s, line %" PRIu64 ": %s", source->file,
                         source->lines.number, problem);
    return text_fail(input->error, "input %" PRIu64 ": %s", input->given + 1, problem);
}

static void source_unreadable(struct input *input, struct source *source)
{
    text_fail(input->error, "cannot read the inputs in %s: %s; check the path", source->file,
              strerror(errno));
    source->lines.has_ended = true;
}

static struct source *source_add(struct input *input, const char *file, bool is_linked)
{
    void *sources = input->sources;
    need_memory(mem_grow(&sources, &input->capacity, input->count + 1, sizeof(struct source)) == 0);
    input->sources = sources;
    struct source *source = &input->sources[input->count];
    *source = (struct source){.file = file, .lines.is_null = input->options->is_null};
    source->is_linked = input->count++ > 0 && (is_linked || input->options->is_linked);
    if (file && str_equal(file, "-"))
        source->file = "standard input";
    else if (file && (source->fd = open(file, O_RDONLY | O_CLOEXEC)) < 0)
        source_unreadable(input, source);
    return source;
}

static void source_read(struct input *input, struct source *source)
{
    char bytes[CHUNK_BYTES];
    const ssize_t got = read(source->fd, bytes, sizeof(bytes));
    if (got > 0)
        lines_add(&source->lines, bytes, (size_t)got);
    else if (got == 0)
        source->lines.has_ended = true;
    else if (errno != EINTR && errno != EAGAIN)
        source_unreadable(input, source);
}

/* The next line that is an input; NULL if there is none now. */
static const char *source_line(struct input *input, struct source *source, bool may_block)
{
    const char blanks[] = {' ', '\t', input->columns.character, '\0'};
    const bool keep_empty = input->options->keep_empty || input->options->is_null;
    while (input->error->length == 0) {
        const char *problem, *line = lines_next(&source->lines, &problem);
        if (line && (keep_empty || line[strspn(line, blanks)]))
            return line;
        if (problem)
            source_fail(input, source, problem);
        else if (!line && (source->lines.has_ended || !may_block))
            break;
        else if (!line)
            source_read(input, source);
    }
    return NULL;
}

static int source_split(struct input *input, const struct source *source, const char *line,
                        struct strbuf *values)
{
    const char *problem = columns_split(&input->columns, line, values);
    return problem ? source_fail(input, source, problem) : 0;
}

static void source_load(struct input *input, struct source *source)
{
    const char *line;
    if (input->options->has_header) {
        line = source->file ? source_line(input, source, true) : words_at(&source->items, 0);
        if (line)
            source_split(input, source, line, &input->options->template.names);
        if (line && !source->file)
            text_drop(&source->items, strlen(line) + 1);
    }
    while (source->file && !input->stream && (line = source_line(input, source, true)))
        words_add(&source->items, line);
    source->item = source->items.text;
}

/* ---- all sources ---- */

static void sources_add(struct input *input)
{
    struct source *list = NULL;
    bool is_linked = false;
    WORDS_EACH(file, &input->options->arg_files)
        source_add(input, file, false);
    for (char **word = input->options->sources; *word; word++) {
        if (is_source_mark(*word)) {
            is_linked = strchr(*word, '+') != NULL;
            list = str_has_prefix(*word, "::::") ? NULL : source_add(input, NULL, is_linked);
        } else if (list) {
            words_add(&list->items, *word);
        } else {
            source_add(input, *word, is_linked);
        }
    }
    if (input->count == 0 && !input->options->copies)
        source_add(input, "-", false);
}

/* Linked sources end with the shortest one; with --link the shorter ones start again. */
static uint64_t sources_count(struct input *input)
{
    uint64_t total = 1, period = 0;
    for (size_t i = input->count; i-- > 0;) {
        struct source *source = &input->sources[i];
        const uint64_t items = words_count(&source->items);
        if (items == 0)
            return 0;
        const bool is_longest = !period || input->options->is_linked;
        source->period = period = is_longest ? MAX_OF(period, items) : MIN_OF(period, items);
        if (!source->is_linked) {
            total = total > UINT64_MAX / period ? UINT64_MAX : total * period;
            period = 0;
        }
    }
    return total;
}

/* Counts like an odometer: the last source turns fastest. */
static void sources_step(struct input *input)
{
    for (size_t i = input->count, end = i; i-- > 0;) {
        struct source *leader = &input->sources[i];
        if (leader->is_linked)
            continue;
        leader->step = (leader->step + 1) % leader->period;
        for (struct source *source = leader; source < input->sources + end; source++) {
            const char *next = leader->step ? words_next(&source->items, source->item) : NULL;
            source->item = next ? next : source->items.text;
        }
        if (leader->step)
            return;
        end = i;
    }
}

/* With a header, a {name} that stays as it is shows a wrong name or separator. */
static void check_names(struct input *input, const char *word)
{
    const struct template *template = &input->options->template;
    for (const char *at = word; (at = strchr(at, '{')); at++) {
        struct template_use use = {0};
        char field[128];
        const size_t length = 1 + strcspn(at + 1, " $\",.{}");
        if (at[length] != '}' || (at > word && at[-1] == '$'))
            continue;
        str_format(field, sizeof(field), "%.*s}", (int)length, at);
        template_scan(template, field, &use);
        if (!use.any)
            text_fail(input->error, "the header has no column %s: it begins with \"%.80s\"; check "
                      "the name and --colsep, or put a blank inside braces that mean no column",
                      field, template->names.text);
    }
}

struct input *input_open(struct options *options, struct strbuf *error)
{
    struct input *input = allocate(1, sizeof(*input));
    *input = (struct input){.options = options, .error = error};
    if (columns_init(&input->columns, options->colsep, options->is_csv) < 0)
        text_fail(error, "\"%s\" cannot separate columns; give a character, \\t, or without --csv "
                  "a regular expression such as ' +'", options->colsep);
    sources_add(input);
    if (input->count == 1 && input->sources->file)
        input->stream = input->sources;
    for (size_t i = 0; i < input->count; i++)
        source_load(input, &input->sources[i]);
    input->total = options->copies ? options->copies : sources_count(input);
    WORDS_EACH(word, &options->template.words)
        if (options->template.names.length > 0)
            check_names(input, word);
    const struct template_use use = options_use(options);
    input->columns_needed = use.columns;
    if (!use.any && !options->copies && options->template.words.length > 0)
        words_add(&options->template.words, "{}");
    if (error->length == 0)
        return input;
    input_close(input);
    return NULL;
}

void input_close(struct input *input)
{
    for (size_t i = 0; i < input->count; i++) {
        if (input->sources[i].fd > 0)
            close(input->sources[i].fd);
        strbuf_fini(&input->sources[i].lines.buffer);
        strbuf_fini(&input->sources[i].items);
    }
    columns_fini(&input->columns);
    mem_free(input->sources);
    mem_free(input);
}

static void check_columns(struct input *input, const struct strbuf *values)
{
    char problem[256];
    if (words_count(values) >= input->columns_needed)
        return;
    str_format(problem, sizeof(problem), "the command needs %zu columns, but there are %zu, the "
               "first being \"%.80s\"; check the input and --colsep", input->columns_needed,
               words_count(values), strbuf_text(values));
    source_fail(input, input->sources, problem);
}

enum input_result input_next(struct input *input, struct strbuf *values)
{
    text_cut(values, 0);
    if (input->stream) {
        const char *line = source_line(input, input->stream, false);
        input->is_starved = !line;
        if (line)
            source_split(input, input->stream, line, values);
        else if (input->error->length == 0)
            return input->stream->lines.has_ended ? INPUT_END : INPUT_WAIT;
    } else if (input->given == input->total) {
        return INPUT_END;
    } else if (input->options->copies) {
        text_addf(values, "%" PRIu64 "%c", input->given, 0);
    } else {
        for (size_t i = 0; i < input->count; i++)
            source_split(input, &input->sources[i], input->sources[i].item, values);
        sources_step(input);
    }
    check_columns(input, values);
    input->given++;
    return input->error->length > 0 ? INPUT_ERROR : INPUT_JOB;
}

int input_descriptor(const struct input *input)
{
    if (!input->stream || input->stream->lines.has_ended)
        return -1;
    const struct lines *lines = &input->stream->lines;
    const bool has_room = lines->buffer.length - lines->offset + CHUNK_BYTES < READ_AHEAD_BYTES;
    return has_room || input->is_starved ? input->stream->fd : -1;
}

void input_read(struct input *input)
{
    input->is_starved = false;
    source_read(input, input->stream);
}

uint64_t input_total(const struct input *input)
{
    const struct source *stream = input->stream;
    struct stat status;
    if (!stream)
        return input->total;
    const uint64_t seen = input->given + lines_left(&stream->lines);
    if (stream->lines.has_ended)
        return seen;
    const off_t position = lseek(stream->fd, 0, SEEK_CUR);
    if (position <= 0 || fstat(stream->fd, &status) < 0)
        return 0;
    return (uint64_t)((double)seen * (double)status.st_size / (double)position);
}
