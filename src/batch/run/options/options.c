/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the command line of pvm run by the table in options.def. */
#include "run/options/options.h"

#include "base/each.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/size.h"
#include "base/software.h"
#include "jobs/run_report.h"
#include "run/options/unsupported.h"
#include "run/util/quantity.h"
#include "run/util/spelling.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { NUMBER_MAX = 100000, LIMIT_MAX = 1000000000, SLOTS_FOR_ZERO = 250, LINGER_US = 5000000 };

/* ---- values: each parser returns NULL, or says what it expects ---- */

static const char *parse_flag(void *member, const char *value)
{
    *(bool *)member = true;
    return value ? "no value" : NULL;
}

static const char *parse_any(void *member, const char *value)
{
    *(const char **)member = value;
    return NULL;
}

static const char *parse_text(void *member, const char *value)
{
    *(const char **)member = value;
    return *value ? NULL : "a value";
}

static const char *parse_name(void *member, const char *value)
{
    *(const char **)member = value;
    return *value && *value != '-' && strlen(value) <= RUN_NAME_BYTES_MAX
               ? NULL
               : "a name of up to 64 bytes that does not begin with -";
}

static const char *parse_software(void *member, const char *value)
{
    *(const char **)member = value;
    return software_read_choice(value) == SOFTWARE_AUTOMATIC ? "mine or host" : NULL;
}

static const char *parse_word(void *member, const char *value)
{
    words_add(member, value);
    return *value ? NULL : "a value";
}

/* With \t, \n, \r, \\ and octal or hexadecimal bytes. \0 alone gives an empty text. */
static const char *parse_escapes(void *member, const char *value)
{
    static const char letters[] = "tnr\\", bytes[] = "\t\n\r\\";
    strbuf_fini(member);
    text_add(member, "", 0);
    for (const char *at = value; *at;) {
        char byte = *at++, digits[4], *end;
        const char *letter = byte == '\\' && *at ? strchr(letters, *at) : NULL;
        const bool is_hex = byte == '\\' && *at == 'x' && isxdigit((unsigned char)at[1]);
        if (letter) {
            byte = bytes[letter - letters];
            at++;
        } else if (is_hex || (byte == '\\' && *at >= '0' && *at <= '7')) {
            if (is_hex)
                at++;
            str_format(digits, sizeof(digits), "%.*s", is_hex ? 2 : 3, at);
            byte = (char)strtol(digits, &end, is_hex ? 16 : 8);
            at += end - digits;
        }
        if (!byte && (*at || ((struct strbuf *)member)->length > 0))
            return "text without \\0";
        if (byte)
            text_add(member, &byte, 1);
    }
    return NULL;
}

static const char *parse_trim(void *member, const char *value)
{
    *(struct trim *)member = (struct trim){true, strchr(value, 'l'), strchr(value, 'r')};
    return is_one_of(value, NAMES("n", "l", "r", "lr", "rl")) ? NULL : "n, l, r or lr";
}

/* Appends the words between commas to a word list. A backslash before a comma quotes the comma. */
static const char *parse_list(void *member, const char *value)
{
    for (size_t length; *(value += strspn(value, ",")); value += length) {
        length = strcspn(value, ",");
        const bool is_escaped = value[length] && value[length - 1] == '\\';
        text_add(member, value, is_escaped ? length - 1 : length);
        text_add(member, is_escaped && value[length + 1] ? "," : "", 1);
    }
    return NULL;
}

/* Refuses an empty name. It mostly comes from `--after "$(pvm run ...)"` whose run has failed. */
static const char *parse_runs(void *member, const char *value)
{
    parse_list(member, value);
    return !*value || *value == ',' || strstr(value, ",,") || value[strlen(value) - 1] == ','
               ? "the name of a detached run, or several between commas"
               : NULL;
}

static bool read_integer(int32_t *member, const char *value, long least)
{
    char *end;
    const long number = strtol(value, &end, 10);
    *member = (int32_t)number;
    return end > value && !*end && number >= least && number <= NUMBER_MAX;
}

static const char *parse_number(void *member, const char *value)
{
    return read_integer(member, value, 0) ? NULL : "a number up to 100000";
}

static const char *parse_count(void *member, const char *value)
{
    return read_integer(member, value, 1) ? NULL : "a number from 1 to 100000";
}

static const char *parse_header(void *member, const char *value)
{
    if (str_equal(value, ":") || str_equal(value, ".*\\n"))
        value = "1";
    return parse_number(member, value) ? "a colon, or with --pipe a number of lines" : NULL;
}

static const char *parse_block(void *member, const char *value)
{
    double bytes;
    if (!size_parse(value, SIZE_OF_PARALLEL, &bytes) || (bytes > -1 && bytes < 1))
        return "a size such as 500k, 10M or 1.5G";
    *(int64_t *)member = (int64_t)bytes;
    return NULL;
}

static const char *parse_limit(void *member, const char *value)
{
    double count;
    if (!size_parse(value, SIZE_OF_PARALLEL, &count) || count < 0 || count > LIMIT_MAX ||
        count != (uint32_t)count)
        return "a number such as 2 or 100k";
    *(struct limit *)member = (struct limit){true, (uint32_t)count};
    return NULL;
}

static const char *parse_copies(void *member, const char *value)
{
    return parse_count(member, value) ? "a number from 1 to 100000 (--max-args counts inputs)"
                                      : NULL;
}

static const char *parse_slots(void *member, const char *value)
{
    struct slots *slots = member;
    char *end;
    const long number = strtol(value, &end, 10);
    const bool is_relative = *value == '+' || *value == '-';
    if (end == value || number < -SLOTS_MAX || number > SLOTS_MAX ||
        (*end && (is_relative || !str_equal(end, "%"))))
        return "a number up to 4096, such as 8, 50%, +1 or -1";
    if (*end)
        *slots = (struct slots){(int)number, 0, true};
    else if (is_relative)
        *slots = (struct slots){100, (int)number, true};
    else
        *slots = (struct slots){0, number ? (int)number : SLOTS_FOR_ZERO, true};
    return NULL;
}

static const char *parse_priority(void *member, const char *value)
{
    return read_integer(member, value, -NUMBER_MAX) ? NULL : "a number from -100000 to 100000";
}

static const char *parse_nice(void *member, const char *value)
{
    *(const char **)member = value;
    return parse_priority(&(int32_t){0}, value) ? "a number such as 10 or 19" : NULL;
}

static const char *parse_duration(void *member, const char *value)
{
    const double total_s = quantity_seconds(value);
    if (total_s < 1e-3)
        return QUANTITY_TIME;
    *(uint64_t *)member = (uint64_t)(total_s * 1e6);
    return NULL;
}

static const char *parse_pause(void *member, const char *value)
{
    *(uint64_t *)member = 0;
    return *value == '0' && !value[strspn(value, "0.s")] ? NULL : parse_duration(member, value);
}

static const char *parse_timeout(void *member, const char *value)
{
    char *end;
    const double percent = strtod(value, &end);
    const bool is_relative = str_equal(end, "%") && percent > 0 && percent < 1e9;
    *(struct timeout *)member = (struct timeout){.factor = is_relative ? percent / 100 : 0};
    if (is_relative || !parse_duration(&((struct timeout *)member)->us, value))
        return NULL;
    return "a time such as 90, 0.5s, 10m or 2h30m, or 200% of the usual one";
}

static const char *parse_size(void *member, const char *value)
{
    double bytes;
    if (!size_parse(value, SIZE_BINARY, &bytes) || bytes < 0x1p20)
        return "a size of 1M or more, such as 500M or 2G";
    *(uint64_t *)member = (uint64_t)bytes;
    return NULL;
}

static const char *parse_gpus(void *member, const char *value)
{
    char *end;
    const double count = strtod(value, &end);
    return end > value && !*end && needs_set_gpus(member, count)
               ? NULL
               : "a whole number up to 64, or a part of one GPU such as 0.25 (--gpu-model names a "
                 "kind)";
}

static const char *parse_load(void *member, const char *value)
{
    return thresholds_set_load(member, value) ? NULL : THRESHOLD_LOAD_FORMS;
}

static const char *parse_memfree(void *member, const char *value)
{
    return thresholds_set_memfree(member, value) ? NULL : THRESHOLD_MEMFREE_FORMS;
}

static const char *parse_models(void *member, const char *value)
{
    return gpu_kind_set_models(member, value)
               ? NULL
               : "words of a GPU's name such as A100, or several between commas, in 95 bytes";
}

static bool skip_prefix(const char **at, const char *prefix)
{
    const bool is_there = str_has_prefix(*at, prefix);
    *at += is_there ? strlen(prefix) : 0;
    return is_there;
}

static const char *parse_halt(void *member, const char *value)
{
    static const char expected[] = "never, soon, now, or forms like soon,fail=3 and now,success=1";
    struct halt *halt = member;
    *halt = (struct halt){.count = 1};
    if (!value)
        return NULL;
    if (skip_prefix(&value, "never") || skip_prefix(&value, "0"))
        halt->count = 0;
    else if (skip_prefix(&value, "now") || skip_prefix(&value, "2"))
        halt->is_now = true;
    else if (!skip_prefix(&value, "soon") && !skip_prefix(&value, "1"))
        return expected;
    halt->counts_successes = skip_prefix(&value, ",success=");
    if (halt->counts_successes || skip_prefix(&value, ",fail="))
        return parse_count(&halt->count, value) ? expected : NULL;
    return *value ? expected : NULL;
}

/* ---- options ---- */

static const struct option {
    const char *name, *other_name;
    char letter;
    const char *(*parse)(void *member, const char *value);
    size_t offset;
    const char *value, *help;
} table[] = {
#define OPTION(name, other, letter, parser, member, value, help)                                   \
    {name, other, letter, parse_##parser, offsetof(struct options, member), value, help},
#include "run/options/options.def"
#undef OPTION
};

struct parser {
    struct options *options;
    char **next;
    struct strbuf *error;
    bool takes_only_limits;
};

#define LIMITS_USAGE "set takes -j N, --max-running N and --priority N"

static bool takes_word(const struct option *option, const char *word)
{
    if (word && option->parse == parse_halt)
        return !parse_halt(&(struct halt){0}, word) || str_has_prefix(word, "now,") ||
               str_has_prefix(word, "soon,");
    return word && *option->value;
}

/* |value| is NULL unless it was attached to the option, which was |typed| in this way. */
static int apply_option(struct parser *parser, const struct option *option, const char *typed,
                        const char *value)
{
    if (parser->takes_only_limits &&
        option->offset - offsetof(struct options, limits) >= sizeof(struct limits))
        return text_fail(parser->error, LIMITS_USAGE);
    if (!value && takes_word(option, *parser->next))
        value = *parser->next++;
    if (!value && takes_word(option, ""))
        return text_fail(parser->error, "--%s needs a value: %s", option->name, option->value);
    if ((option->letter == 'S' && !str_equal(typed, option->name)) ||
        is_one_of(typed, NAMES("slf", "sshloginfile")))
        parser->options->has_logins = true;
    parser->options->has_short_copies |= option->letter == 'n' && !*typed;
    if (option->letter == 'n' && !*typed && *value == 'p')
        return text_fail(parser->error,
                         "-np is not an option here; `pvm run -n 2 PROGRAM` runs "
                         "two copies, and `pvm -np 2 PROGRAM` two tasks as mpirun would");
    const char *expected = option->parse((char *)parser->options + option->offset, value);
    if (expected)
        return text_fail(parser->error, "--%s takes %s, not \"%s\"", option->name, expected, value);
    return 0;
}

/* The first long name that begins with |start|, or NULL. */
static const char *complete_name(const char *start)
{
    for (size_t i = 0; i < 2 * ARRAY_LEN(table) && *start; i++) {
        const char *known = i % 2 ? table[i / 2].other_name : table[i / 2].name;
        if (str_has_prefix(known, start))
            return known;
    }
    return NULL;
}

/* An abbreviation is refused too: a later option could make it ambiguous. */
static int refuse_option(struct parser *parser, const char *dashes, const char *name)
{
    const char *remedy = unsupported_remedy(name);
    if (remedy)
        return text_fail(parser->error, "unknown option %s%s, which GNU parallel has; %s", dashes,
                         name, remedy);
    if (dashes[1] && complete_name(name))
        return text_fail(parser->error, "unknown option --%s; write names in full, as --%s", name,
                         complete_name(name));
    struct spelling spelling = {.typed = name};
    ARRAY_EACH(option, table, ARRAY_LEN(table)) {
        spelling_offer(&spelling, option->name);
        spelling_offer(&spelling, option->other_name);
    }
    if (spelling.nearest && dashes[1] && *name)
        return text_fail(parser->error, "unknown option --%s; did you mean --%s?", name,
                         spelling.nearest);
    return text_fail(parser->error, "unknown option %s%s; `pvm run --help-all` lists the options",
                     dashes, name);
}

static const struct option *find_long_option(const char *name)
{
    ARRAY_EACH(option, table, ARRAY_LEN(table))
        if (isalnum((unsigned char)*name) &&
            (option_names_match(name, option->name) ||
             option_names_match(name, option->other_name) ||
             (!name[1] && *name == option->letter && *name != 'n')))
            return option;
    return NULL;
}

static int take_long_option(struct parser *parser, const char *word)
{
    char name[64];
    const size_t length = strcspn(word, "=");
    str_format(name, sizeof(name), "%.*s", (int)length, word);
    const struct option *option = find_long_option(name);
    if (!option)
        return refuse_option(parser, "--", name);
    return apply_option(parser, option, name, word[length] ? word + length + 1 : NULL);
}

static int take_short_options(struct parser *parser, const char *letters)
{
    for (; *letters; letters++) {
        size_t i = 0;
        while (i < ARRAY_LEN(table) && table[i].letter != *letters)
            i++;
        if (i == ARRAY_LEN(table))
            return refuse_option(parser, "-", (char[]){*letters, '\0'});
        if (*table[i].value)
            return apply_option(parser, &table[i], "", letters[1] ? letters + 1 : NULL);
        if (apply_option(parser, &table[i], "", NULL) < 0)
            return -1;
    }
    return 0;
}

/* Takes the next word, which begins with a dash, and any value that follows it. */
static int take_option(struct parser *parser)
{
    const char *word = *parser->next++;
    if (word[1] == '-')
        return take_long_option(parser, word + 2);
    if (take_short_options(parser, word + 1) == 0)
        return 0;
    if (strlen(word) <= strlen("-ab") || !complete_name(word + 1))
        return -1;
    text_cut(parser->error, 0); /* the complaint about a single letter would mislead */
    return text_fail(parser->error, "unknown option %s; a long option has two dashes: write -%s",
                     word, word);
}

/* ---- the command ---- */

bool is_source_mark(const char *word)
{
    return (skip_prefix(&word, "::::") || skip_prefix(&word, ":::")) &&
           (!*word || str_equal(word, "+"));
}

/* A letter counts alone, with a number or with hosts, also behind flags, as in -kj4. So -0, -1.5
 * and -Ofast are plain inputs. */
static bool are_short_options(const char *letters)
{
    ARRAY_EACH(option, table, ARRAY_LEN(table)) {
        if (option->letter != *letters || !isalpha((unsigned char)*letters))
            continue;
        if (!letters[1] || strchr("HS", *letters))
            return true;
        return *option->value ? isdigit((unsigned char)letters[1]) : are_short_options(letters + 1);
    }
    return false;
}

static bool is_option(const char *word)
{
    char name[64];
    if (skip_prefix(&word, "--")) {
        str_format(name, sizeof(name), "%.*s", (int)strcspn(word, "="), word);
        return find_long_option(name) != NULL;
    }
    return skip_prefix(&word, "-") && are_short_options(word);
}

const char *options_among_inputs(const struct options *options)
{
    for (char **at = options->sources; !options->is_literal && *at; at++)
        if (is_option(*at))
            return *at;
    return NULL;
}

void options_patterns(const struct options *options, struct strbuf *patterns)
{
    text_add(patterns, options->template.words.text, options->template.words.length);
    text_add(patterns, options->transfers.text, options->transfers.length);
    text_add(patterns, options->returns.text, options->returns.length);
    words_add(patterns, options->results ? options->results : "");
    words_add(patterns, options->workdir ? options->workdir : "");
    words_add(patterns, strbuf_text(&options->tag));
}

struct template_use options_use(const struct options *options)
{
    struct template_use use = {0};
    WORDS_EACH(word, &options->template.words)
        template_scan(&options->template, word, &use);
    return use;
}

static int refuse_foreign_strings(const struct options *options, struct strbuf *error)
{
    struct strbuf patterns = {0};
    options_patterns(options, &patterns);
    /* Without quotes, {= and =} are in different words. */
    for (size_t i = 0; i + 1 < options->template.words.length; i++)
        if (!patterns.text[i])
            patterns.text[i] = ' ';
    WORDS_EACH(pattern, &patterns) {
        const struct span found = template_use_of(&options->template, pattern).foreign;
        if (found.text)
            text_fail(error,
                      "only GNU parallel replaces %.*s; --plus has {%%end} and {/old/new} "
                      "for plain text, and a script can do more: x={}; echo \"${x%%_*}\"",
                      (int)MIN_OF(found.length, 80), found.text);
    }
    strbuf_fini(&patterns);
    return text_status(error);
}

/* In `job {1} {2} --colsep ,` the option is ours: the command needs columns that it makes. */
static bool is_trailing_colsep(const struct options *options, char **at)
{
    return str_equal(at[0], "--colsep") && at[1] && (!at[2] || is_source_mark(at[2])) &&
           !options->colsep && options_use(options).columns > 0;
}

static const char *find_conflict(const struct options *options)
{
    const bool has_inputs = *options->sources || options->arg_files.length > 0;
    if (options->copies && (has_inputs || options_use(options).values))
        return "-n starts copies of a program and takes no inputs; -j sets the jobs at a time, "
               "and --max-args is the -n of xargs and GNU parallel";
    if (options->is_once && (has_inputs || (options_use(options).values && !options->launch) ||
                             options_pin_jobs(options) || options_have_blocks(options) ||
                             options_group_inputs(options) || options->template.words.length == 0))
        return "--once runs a command as one job; give it a command, and no inputs, {} or -n";
    if (options->launch && !(options->detaches && options->is_once))
        return "only `pvm` itself starts a launch; write `pvm --detach -np N PROGRAM`";
    if (options->prints_name && !options->detaches)
        return "--print-name is only for a detached run; add --detach";
    if (options->copies && options->template.words.length == 0)
        return "-n needs a program: pvm run -n 4 ./program";
    if (options->copies && (options->resumes || options->tries > 1))
        return "the copies of -n run together and only once; leave out --resume and --retries";
    if (options->copies && options_have_blocks(options))
        return "-n starts copies of a program; -N sets the records of a block";
    if (options->copies && needs_any(&options->needs))
        return "the copies of -n cannot wait for each other's resources; leave out --cpus, --gpus "
               "and --needs-memory";
    if (options->copies && options->limits.max_running)
        return "the copies of -n run together; leave out --max-running";
    if (options->copies && thresholds_any(&options->thresholds))
        return "the copies of -n start together; leave out --load and --memfree";
    if (options->only_hosts && options->hosts.length + options->hostfiles.length == 0)
        return "--only-hosts needs hosts; name them with -S or -H, and write : for this computer";
    if (options->header_lines > 1 && !options_have_blocks(options))
        return "without --pipe a header is one line; write --header :";
    if (!options->log && (options->resumes_failed || (options->resumes && !options->results)))
        return "resuming needs the log of the earlier run; add --log FILE to both";
    if (options->copies && options_group_inputs(options))
        return "-n starts copies of a program and takes no inputs; leave it out";
    if (options->watches && (options->keep_order || options->is_json ||
                             (options->results && str_has_prefix(options->results, "-."))))
        return "--watch prints lines as they come; leave out -k, --json and a table on standard "
               "output";
    if (options->is_live && template_use_of(&options->template, options->tag.text).slot)
        return "the slot of a job is known at its end; leave out {%} in --tagstring, or -u";
    return NULL;
}

static void add_implied(struct options *options)
{
    needs_complete(&options->needs);
    launch_description_read(&options->description, options->launch);
    options->copies_folder |= options->has_same_path || options->read_only.length > 0;
    if (options->retries_failed)
        strbuf_fini(&options->template.words);
    options->template.is_shell |= options->template.words.length == 0;
    options->resumes_failed |= options->retries_failed;
    options->resumes |= options->resumes_failed;
    if (options->is_gnu && options->copies) {
        options->max_args = (struct limit){true, options->copies};
        options->copies = 0;
    }
    options->is_live = options->watches || ((options->is_live || options->copies) &&
                                            !options->keep_order && !options->results);
    options->template.repeats = options->spreads_words || options->max_records.is_set ||
                                options->max_lines.is_set;
    if (options->replace)
        text_addf(&options->template.mark, "%s", options->replace);
    options->template.hides_braces = options->replace && options->is_gnu;
    if (options->is_tagged || options->tag.text)
        text_addf(&options->tag, "%s\t", options->tag.text ? "" : "{}");
    if (options->is_csv && !options->colsep)
        options->colsep = ",";
    text_add(&options->returns, options->trcs.text, options->trcs.length);
    if (options->transfers_input || options->trcs.length > 0)
        words_add(&options->transfers, "{}");
    if (options->slurm_nodes)
        text_addf(&options->daemon_words, "--slurm%c%u%c", 0, options->slurm_nodes, 0);
}

int options_parse(struct options *options, char **argv, struct strbuf *error)
{
    struct parser parser = {options, argv, .error = error};
    bool is_literal = false;
    *options = (struct options){.limits.slots.percent = 100, .linger_us = LINGER_US};
    while (!is_literal && *parser.next && **parser.next == '-') {
        is_literal = str_equal(*parser.next, "--");
        if (is_literal)
            parser.next++;
        else if (take_option(&parser) < 0)
            return -1;
    }
    for (; *parser.next && !is_source_mark(*parser.next); parser.next++) {
        if (!is_literal && is_trailing_colsep(options, parser.next))
            options->colsep = *++parser.next;
        else
            words_add(&options->template.words, *parser.next);
    }
    options->sources = parser.next;
    options->is_literal = is_literal;
    add_implied(options);
    const char *problem = find_conflict(options);
    return problem ? text_fail(error, "%s", problem) : refuse_foreign_strings(options, error);
}

void options_fini(struct options *options)
{
    ARRAY_EACH(row, table, ARRAY_LEN(table))
        if (row->parse == parse_word || row->parse == parse_list || row->parse == parse_runs ||
            row->parse == parse_escapes)
            strbuf_fini((void *)((char *)options + row->offset));
    template_fini(&options->template);
    host_list_fini(&options->host_list);
    launch_description_fini(&options->description);
}

struct limit options_inputs_a_job(const struct options *options)
{
    if (options->max_records.is_set)
        return options->max_records;
    return options->max_args.is_set ? options->max_args : options->max_lines;
}

bool options_group_inputs(const struct options *options)
{
    return options_inputs_a_job(options).is_set || options->fills || options->spreads ||
           options->spreads_words;
}

bool options_have_blocks(const struct options *options)
{
    return options->splits_input || options->splits_files;
}

bool options_pin_jobs(const struct options *options)
{
    return options->copies || options->is_nonall;
}

uint32_t options_slots(const struct options *options, uint32_t processors)
{
    return limits_slots(&options->limits, options, processors);
}

/* ---- limits ---- */

uint32_t limits_slots(const struct limits *limits, const struct options *options,
                      uint32_t processors)
{
    const int64_t count = (int64_t)processors * limits->slots.percent / 100 + limits->slots.offset;
    return options_pin_jobs(options) ? 1 : (uint32_t)MAX_OF(MIN_OF(count, SLOTS_MAX), 1);
}

bool limits_share(const struct limits *limits, const struct options *options)
{
    return !limits->slots.is_given && !needs_any(&options->needs) && !options_pin_jobs(options);
}

int limits_change(struct limits *limits, const struct options *options, const char *words,
                  struct strbuf *error)
{
    struct options changed = {.limits = *limits};
    struct strbuf list = {0};
    for (size_t length; *(words += strspn(words, " ")); words += length) {
        length = strcspn(words, " ");
        text_addf(&list, "%.*s%c", (int)length, words, 0);
    }
    char **argv = words_array(&list);
    struct parser parser = {&changed, argv, error, .takes_only_limits = true};
    int status = options->copies ? text_fail(error, "the copies of -n run together") : 0;
    while (status == 0 && *parser.next) {
        const char *word = *parser.next;
        status = *word == '-' && word[1] ? take_option(&parser) : text_fail(error, LIMITS_USAGE);
    }
    if (status == 0)
        *limits = changed.limits;
    mem_free((void *)argv);
    strbuf_fini(&list);
    return status;
}

void limits_describe(const struct limits *limits, const struct options *options,
                     struct strbuf *text)
{
    const struct slots *slots = &limits->slots;
    if (!slots->is_given)
        text_addf(text, "no -j");
    else if (!slots->offset)
        text_addf(text, "-j %d%%", slots->percent);
    else
        text_addf(text, slots->percent ? "-j %+d" : "-j %d", slots->offset);
    if (limits->max_running)
        text_addf(text, ", --max-running %u", limits->max_running);
    else
        text_addf(text, ", no --max-running");
    text_addf(text, ", --priority %d", limits->priority);
    if (limits->priority && !limits_share(limits, options) && !needs_any(&options->needs))
        text_addf(text, ", which has no effect, since this run waits for no other");
}

/* ---- help ---- */

static bool is_usual(const struct option *option)
{
    return is_one_of(option->name,
                     NAMES("dry-run", "jobs", "cpus", "hostfile", "hosts", "no-local",
                           "copy-folder", "basefile", "transfer", "return", "retries", "timeout",
                           "keep-order", "tag", "results", "log", "resume", "detach"));
}

static void name_other_options(struct strbuf *text)
{
    enum { COLUMNS_MAX = 79 };
    size_t column = COLUMNS_MAX;
    text_addf(text, "\nOther options, explained by `pvm run --help-all`:");
    for (const struct option *option = table; *option->help; option++) {
        const size_t width = strlen(" --") + strlen(option->name);
        if (is_usual(option))
            continue;
        if (column + width > COLUMNS_MAX) {
            text_addf(text, "\n ");
            column = 1;
        }
        text_addf(text, " --%s", option->name);
        column += width;
    }
    text_addf(text, "\n");
}

void options_help(struct strbuf *text, bool lists_all)
{
    /* The first option of each part, and its heading. */
    static const char *const parts[][2] = {
        {"arg-file", "Inputs"},         {"replace", "The command"},
        {"jobs", "Resources"},          {"hostfile", "Hosts"},
        {"env", "Variables and files"}, {"retries", "Failures and limits"},
        {"keep-order", "Output"},       {"log", "Resuming"},
        {"name", "Detached runs"},      {"json", "Reports"}};
    text_addf(text,
              "usage: pvm run [OPTION ...] PROGRAM [ARGUMENT ...] ::: INPUT ...\n"
              "       pvm run [OPTION ...] PROGRAM [ARGUMENT ...] < LIST\n"
              "       pvm run [OPTION ...] -n COPIES PROGRAM [ARGUMENT ...]\n\n"
              "Runs PROGRAM once for each input, on all hosts in parallel; see pvm-run(1).\n"
              "In the command, {} stands for the input, {.} for the input without extension,\n"
              "{/} for its file name, {//} for its directory, and {1} for its first column.\n"
              "{#} is the number of the job, and {%%} is the job's slot on its host.\n\n"
              "Example:  pvm run gzip ::: *.log\n"
              "          pvm run -H hosts.txt ./simulate --seed {} ::: $(seq 200)\n%s",
              lists_all ? "" : "\nCommon options:\n");
    for (const struct option *option = table; *option->help; option++) {
        for (size_t i = 0; lists_all && i < ARRAY_LEN(parts); i++)
            if (str_equal(option->name, parts[i][0]))
                text_addf(text, "\n%s:\n", parts[i][1]);
        const char letter[] = {'-', option->letter, ',', '\0'};
        if (lists_all || is_usual(option))
            text_addf(text, "%3s --%s %-*s%s\n", option->letter ? letter : "", option->name,
                      20 - (int)strlen(option->name), option->value, option->help);
    }
    if (!lists_all)
        name_other_options(text);
}
