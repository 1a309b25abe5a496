/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the sources of a run and steps through their combinations. */
#include "run/input/input.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/rng.h"
#include "run/input/command.h"
#include "run/input/descriptor.h"
#include "run/input/group.h"
#include "run/input/source.h"
#include "run/worker/grants.h"
#include "system/rand.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_AHEAD_BYTES = 1 << 20, NAME_BYTES = 128 };

struct input {
    struct reader reader;
    size_t columns_needed;
    const char *inner_script; /* as command_inner_script() says */
    struct strbuf told_syntax; /* the characters of the inputs that a warning has named */
    bool has_told_descriptor;
    struct source *sources;
    size_t count, capacity;
    struct source *stream; /* the only source, if it is a file */
    bool is_starved;
    uint64_t total;
    struct group group; /* if options_group_inputs() */
};

/* ---- all sources ---- */

static struct source *add_source(struct input *input, const char *file, bool is_linked)
{
    need_memory(MEM_GROW(&input->sources, &input->capacity, input->count + 1) == 0);
    struct source *source = &input->sources[input->count];
    source_open(source, &input->reader, file);
    source->is_linked = input->count++ > 0 && (is_linked || input->reader.options->is_linked);
    if (source->is_linked)
        source[-1].is_paired = true;
    return source;
}

/* As in ::: "$(ls)". */
static void warn_of_lines(const struct input *input, char **word)
{
    const struct options *options = input->reader.options;
    if (is_source_mark(word[-1]) && (!word[1] || is_source_mark(word[1])) && strchr(*word, '\n') &&
        !options->is_gnu && !options->is_null && !options->delimiter.text)
        display_say(input->reader.display, "the word after ::: is one input; -d '\\n' makes one of "
                    "each line, as GNU parallel does, and -0 confirms that you mean one input");
}

static void add_sources(struct input *input)
{
    const struct options *options = input->reader.options;
    struct source *list = NULL;
    bool is_linked = false;
    WORDS_EACH(file, &options->arg_files)
        add_source(input, file, false);
    for (char **word = options->sources; *word; word++) {
        if (is_source_mark(*word)) {
            is_linked = strchr(*word, '+') != NULL;
            list = str_has_prefix(*word, "::::") ? NULL : add_source(input, NULL, is_linked);
        } else if (list) {
            warn_of_lines(input, word);
            source_add_word(list, *word);
        } else {
            add_source(input, *word, is_linked);
        }
    }
    if (input->count == 0 && !options->copies && !options->is_once)
        add_source(input, "-", false);
}

/* Linked sources end with the shortest one; with --link the shorter ones start again. */
static uint64_t count_combinations(struct input *input)
{
    uint64_t total = 1, period = 0;
    for (size_t i = input->count; i-- > 0;) {
        struct source *source = &input->sources[i];
        const uint64_t items = words_count(&source->items);
        if (items == 0 && input->count > 1 && input->reader.error->length == 0)
            display_say(input->reader.display, "source %zu is empty, so there are no jobs; for "
                        "GNU parallel it would be one empty input", i + 1);
        if (items == 0)
            return 0;
        const bool is_longest = !period || input->reader.options->is_linked;
        source->period = period = is_longest ? MAX_OF(period, items) : MIN_OF(period, items);
        if (!source->is_linked) {
            if (ckd_mul(&total, total, period))
                total = UINT64_MAX;
            period = 0;
        }
    }
    return total;
}

/* Counts like an odometer: the last source turns fastest. */
static void step_sources(struct input *input)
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

/* Sources that are linked get the same |rng|, and so stay in step. */
static void shuffle_source(struct source *source, size_t period, struct rng rng)
{
    char **items = words_array(&source->items), **order = allocate(period, sizeof(*order));
    const size_t count = words_count(&source->items);
    struct strbuf shuffled = {0};
    for (size_t i = 0; i < period; i++) {
        const size_t other = rng_below(&rng, i + 1);
        order[i] = order[other];
        order[other] = items[i % count];
    }
    for (size_t i = 0; i < period; i++)
        words_add(&shuffled, order[i]);
    strbuf_fini(&source->items);
    source->items = shuffled;
    source->item = shuffled.text;
    mem_free(items);
    mem_free(order);
}

static void shuffle_sources(struct input *input)
{
    struct rng rng = {0};
    size_t period = 0;
    for (struct source *source = input->sources; source < input->sources + input->count; source++) {
        if (!source->is_linked) {
            rng_seed(&rng, rand_u64());
            period = source->period;
        }
        shuffle_source(source, period, rng);
    }
}

/* ---- names of columns ---- */

/* True if the two names differ at most in case, and in two neighbouring bytes. */
static bool is_alike(const char *name, const char *known)
{
    for (; *name && strncasecmp(name, known, 1) == 0; known++)
        name++;
    size_t length = strlen(name), known_length = strlen(known);
    while (length > 0 && known_length > 0 &&
           strncasecmp(name + length - 1, known + known_length - 1, 1) == 0) {
        length--;
        known_length--;
    }
    return length <= 2 && known_length <= 2;
}

/* Braces round several words are more likely code, unless these resemble a name. */
static bool means_column(const struct template *template, char *inside)
{
    for (size_t length = strlen(inside); length > 0 && strchr("./", inside[length - 1]);)
        inside[--length] = '\0';
    if (!strpbrk(inside, " $\",."))
        return *inside;
    WORDS_EACH(known, &template->names)
        if (strpbrk(known, " $\",.") && is_alike(inside, known))
            return true;
    return false;
}

/* With a header, a {name} that stays as it is shows a wrong name or separator. */
static void check_names(struct input *input, const char *word)
{
    const struct template *template = &input->reader.options->template;
    for (const char *at = word; (at = strchr(at, '{')); at++) {
        const int length = (int)strcspn(at + 1, "{}");
        struct field field;
        char inside[NAME_BYTES];
        str_format(inside, sizeof(inside), "%.*s", length, at + 1);
        if (at[length + 1] == '}' && !(at > word && at[-1] == '$') &&
            !template_field(template, word, at, &field) && means_column(template, inside))
            text_fail(input->reader.error, "the header has no column %.*s: it begins with "
                      "\"%.80s\"; check the name and --colsep, or put a blank inside braces that "
                      "mean no column", length + 2, at, template->names.text);
    }
}

/* Refuses a column such as {Sample Name} that the user's shell has split for lack of quotes. */
static void check_split_names(struct input *input)
{
    const struct template *template = &input->reader.options->template;
    struct strbuf line = {0};
    WORDS_EACH(word, &template->words)
        text_addf(&line, "%s ", word);
    for (const char *at = strbuf_text(&line); (at = strchr(at, '{')); at++) {
        const char *in_word = template->words.text + (at - line.text);
        struct field field;
        if (template_field(template, line.text, at, &field) && memchr(in_word, 0, field.length))
            WORDS_EACH(known, &template->names)
                if (strchr(known, ' ') && str_has_prefix(at + 1, known))
                    text_fail(input->reader.error,
                              "your shell has split the column %.*s into several words; put it "
                              "in quotes",
                              (int)field.length, at);
    }
    strbuf_fini(&line);
}

/* ---- begin and end ---- */

/* Other hosts are not there yet; each that the options name is taken to be like this one. */
static size_t slots_expected(const struct options *options)
{
    size_t hosts = options->slurm_nodes + (options->no_local ? 0 : 1);
    ARRAY_EACH(host, options->host_list.hosts, options->host_list.count)
        if (host->kind != LISTED_HERE)
            hosts++;
    return MAX_OF(hosts, 1) * options_slots(options, grants_processors(NULL));
}

static void complete_template(struct input *input)
{
    struct options *options = input->reader.options;
    struct template *template = &options->template;
    struct strbuf patterns = {0};
    options_patterns(options, &patterns);
    WORDS_EACH(pattern, &patterns)
        if (template->names.length > 0)
            check_names(input, pattern);
    strbuf_fini(&patterns);
    if (template->names.length > 0)
        check_split_names(input);
    if (!options_use(options).any && !options_pin_jobs(options) && !options->is_once &&
        template->words.length > 0)
        words_add(&template->words, template->hides_braces ? template->mark.text : "{}");
    input->columns_needed = options_use(options).columns;
    input->inner_script = command_inner_script(template);
}

static void open_sources(struct input *input)
{
    const struct options *options = input->reader.options;
    add_sources(input);
    for (size_t i = 0; i < input->count; i++)
        source_begin(&input->sources[i]);
    complete_template(input);
    input->reader.names_columns = input->columns_needed > 0;
    if (input->count == 1 && input->sources->file && !options->shuffles)
        input->stream = input->sources;
    for (size_t i = 0; i < input->count && !input->stream; i++)
        source_load(&input->sources[i]);
    input->total = options->copies ? options->copies : count_combinations(input);
    if (options->shuffles && input->total > 0)
        shuffle_sources(input);
}

static void open_columns(struct reader *reader)
{
    const struct options *options = reader->options;
    struct columns *columns = &reader->columns;
    const int status = columns_init(columns, options->colsep, options->is_csv);
    if (columns->refused.text)
        text_fail(reader->error, "--colsep lacks Perl's %.*s; it takes an extended regular "
                  "expression with escapes such as \\t, \\x1f, \\d, \\s and \\w",
                  (int)columns->refused.length, columns->refused.text);
    else if (status < 0)
        text_fail(reader->error, "\"%s\" cannot separate columns; give a character, \\t, or "
                  "without --csv a regular expression such as ' +'", options->colsep);
    else if (columns->captures)
        display_say(reader->display, "a group in --colsep makes no column, unlike with GNU "
                    "parallel; with (?:...) both agree");
    columns->has_quotes &= options->is_csv || !options->is_gnu;
    if (options->trim.is_set) {
        columns->trims_left = options->trim.left;
        columns->trims_right = options->trim.right;
    }
}

struct input *input_open(struct options *options, struct display *display, struct strbuf *error)
{
    struct input *input = allocate(1, sizeof(*input));
    input->reader = (struct reader){.options = options, .display = display, .error = error};
    open_columns(&input->reader);
    open_sources(input);
    if (options_group_inputs(options))
        group_init(&input->group, options, slots_expected(options));
    if (error->length == 0)
        return input;
    input_close(input);
    return NULL;
}

void input_close(struct input *input)
{
    for (size_t i = 0; i < input->count; i++)
        source_close(&input->sources[i]);
    columns_fini(&input->reader.columns);
    group_fini(&input->group);
    strbuf_fini(&input->told_syntax);
    mem_free(input->sources);
    mem_free(input);
}

/* ---- inputs and jobs ---- */

static void check_columns(struct input *input, const struct strbuf *values)
{
    const size_t inputs = input->group.template ? input->group.inputs_max : 1;
    char problem[256];
    if (inputs >= input->columns_needed || words_count(values) * inputs >= input->columns_needed)
        return;
    str_format(problem, sizeof(problem), "the command needs %zu columns, but there are %zu, the "
               "first being \"%.80s\"; check the input and --colsep", input->columns_needed,
               words_count(values) * inputs, strbuf_text(values));
    source_fail(input->sources, problem);
}

static enum input_result next_input(struct input *input, struct strbuf *values)
{
    text_cut(values, 0);
    if (input->stream) {
        const char *row = source_row(input->stream, false);
        input->is_starved = !row;
        if (row)
            source_split(input->stream, row, values);
        else if (input->reader.error->length == 0)
            return input->stream->lines.has_ended ? INPUT_END : INPUT_WAIT;
    } else if (input->reader.given == input->total) {
        return INPUT_END;
    } else if (input->reader.options->copies) {
        text_addf(values, "%" PRIu64 "%c", input->reader.given, 0);
    } else {
        ARRAY_EACH(source, input->sources, input->count)
            source_split(source, source->item, values);
        step_sources(input);
    }
    check_columns(input, values);
    return input->reader.error->length > 0 ? INPUT_ERROR : INPUT_JOB;
}

static enum input_result next_group(struct input *input, struct strbuf *values)
{
    const struct limit limit = options_inputs_a_job(input->reader.options);
    enum input_result result = INPUT_JOB;
    while (!group_take(&input->group, result == INPUT_END, values)) {
        if (result != INPUT_JOB)
            return result;
        result = next_input(input, values);
        if (result == INPUT_JOB && limit.is_set && limit.count == 0)
            text_cut(values, 0);
        if (result == INPUT_JOB) {
            group_add(&input->group, values);
            input->reader.given++;
        }
    }
    return INPUT_JOB;
}

/* Each kind of syntax is told once, so that a harmless input hides no harmful one. */
static void warn_of_code(struct input *input, const char *value)
{
    const bool has_quotes = strpbrk(input->inner_script, "'\"") != NULL;
    const size_t told = input->told_syntax.length;
    if (!strpbrk(value, "\n$`\\'\";&|<>") && (has_quotes || !strpbrk(value, " \t*()")))
        return;
    for (const char *at = value; (at = strpbrk(at, "\n$`\\'\";&|<> \t*()")); at++)
        if (!strchr(strbuf_text(&input->told_syntax), *at))
            text_add(&input->told_syntax, at, 1);
    if (input->told_syntax.length > told)
        display_say(input->reader.display, "the shell of the command can read \"%.80s\" as code, "
                    "and inputs like it; give the script alone, without sh -c, and inputs stay "
                    "text", value);
}

static void check_values(struct input *input, const struct strbuf *values)
{
    const struct binding binding = {*values, .number = 1, .slot = 1};
    const bool is_code = template_runs_value(&input->reader.options->template) ||
                         input->reader.options->template.words.length == 0;
    struct strbuf problem = {0};
    WORDS_EACH(value, values) {
        if (input->inner_script)
            warn_of_code(input, value);
        if (!input->has_told_descriptor)
            input->has_told_descriptor = descriptor_warn(input->reader.display, value, is_code);
    }
    if (input->count == 0 || !template_check(&input->reader.options->template, &binding, &problem))
        return;
    if (input->group.template)
        text_fail(input->reader.error, "%s", problem.text);
    else
        source_fail(input->sources, problem.text);
    strbuf_fini(&problem);
}

enum input_result input_next(struct input *input, struct strbuf *values)
{
    const bool is_grouped = input->group.template != NULL;
    const enum input_result result = is_grouped ? next_group(input, values)
                                                : next_input(input, values);
    if (result != INPUT_JOB)
        return result;
    check_values(input, values);
    if (!is_grouped)
        input->reader.given++;
    return input->reader.error->length > 0 ? INPUT_ERROR : INPUT_JOB;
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
    source_read(input->stream);
}

static uint64_t inputs_in_all(const struct input *input)
{
    const struct source *stream = input->stream;
    struct stat status;
    if (!stream)
        return input->total;
    const uint64_t seen = input->reader.given + lines_left(&stream->lines);
    if (stream->lines.has_ended)
        return seen;
    const off_t position = lseek(stream->fd, 0, SEEK_CUR);
    if (position <= 0 || fstat(stream->fd, &status) < 0)
        return 0;
    return (uint64_t)((double)seen * (double)status.st_size / (double)position);
}

uint64_t input_total(const struct input *input)
{
    const uint64_t inputs = inputs_in_all(input);
    const size_t each = input->group.template ? input->group.inputs_max : 1;
    if (each == SIZE_MAX || input->reader.options->spreads || input->reader.options->spreads_words)
        return 0;
    return inputs / each + (inputs % each > 0 ? 1 : 0);
}
