/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a command's words by its row, and words what is wrong with them. */
#include "console/commands/syntax.h"

#include "base/str.h"
#include "console/common/out.h"
#include "run/util/spelling.h"

#include <string.h>

/* ---- the options of a row ---- */

static const struct run_option {
    const char *name, *other;
    char letter;
    const char *value, *help;
} run_options[] = {
#define OPTION(name, other, letter, parser, member, value, help) {name, other, letter, value, help},
#include "run/options/options.def"
#undef OPTION
};

/* Each row has three spellings, of which some are empty. */
static bool run_option(size_t index, struct syntax_option *option)
{
    if (index / 3 >= ARRAY_LEN(run_options))
        return false;
    const struct run_option *row = &run_options[index / 3];
    const char letter[] = {row->letter, '\0'};
    const char *const names[] = {row->name, row->other, letter};
    *option = (struct syntax_option){.is_listed = index % 3 == 0 && *row->help};
    if (*names[index % 3])
        str_format(option->name, sizeof(option->name), "%s%s", index % 3 == 2 ? "-" : "--",
                   names[index % 3]);
    if (*row->value != '[')
        str_copy(option->value, sizeof(option->value), row->value);
    return true;
}

bool syntax_option(const struct command *command, size_t index, struct syntax_option *option)
{
    if (command->words == WORDS_RUN)
        return run_option(index, option);
    const char *at = command->options;
    for (; index > 0 && *at; index--) {
        at += strcspn(at, " ");
        at += *at == ' ';
    }
    const size_t length = strcspn(at, " =");
    const char *value = at + length + (at[length] == '=');
    str_format(option->name, sizeof(option->name), "%.*s", (int)length, at);
    str_format(option->value, sizeof(option->value), "%.*s", (int)strcspn(value, " "), value);
    option->is_listed = !str_equal(option->name, "-N");
    return length > 0;
}

static bool option_find(const struct command *command, const char *name, size_t length,
                        struct syntax_option *option)
{
    for (size_t i = 0; syntax_option(command, i, option); i++)
        if (strlen(option->name) == length && strncmp(option->name, name, length) == 0)
            return true;
    return false;
}

/* ---- reading ---- */

static bool long_option_read(const struct command *command, const char *word,
                             struct syntax_scan *scan)
{
    struct syntax_option option;
    const size_t length = strcspn(word, "=");
    if (!option_find(command, word, length, &option))
        return command->manner == MANNER_OWN && str_equal(word, "--");
    if (!word[length])
        str_copy(scan->value, sizeof(scan->value), option.value);
    return !word[length] || *option.value;
}

static bool letters_read(const struct command *command, const char *word, struct syntax_scan *scan)
{
    struct syntax_option option;
    if (word[1] >= '0' && word[1] <= '9' && strstr(command->options, "-N"))
        return true;
    for (const char *letter = word + 1; *letter; letter++) {
        if (!option_find(command, (char[]){'-', *letter}, 2, &option) ||
            (!option.is_listed && command->words != WORDS_RUN))
            return command->manner == MANNER_OWN;
        if (*option.value) {
            str_copy(scan->value, sizeof(scan->value), letter[1] ? "" : option.value);
            break;
        }
    }
    return true;
}

/* False if the row does not explain |word|. */
static bool word_read(const struct command *command, const char *word, struct syntax_scan *scan)
{
    if (*scan->value) {
        *scan->value = '\0';
        return true;
    }
    if (word[0] == '-' && word[1] && !scan->has_program && command->manner != MANNER_FREE)
        return word[1] == '-' ? long_option_read(command, word, scan)
                              : letters_read(command, word, scan);
    scan->operand_count++;
    scan->has_program |= command->manner == MANNER_OWN ||
                         (command->words == WORDS_LOGINS && str_equal(word, "ssh"));
    return command->words != WORDS_NONE;
}

int syntax_find_json(const struct command *command, int argc, char **argv)
{
    const bool is_text = command->manner == MANNER_FREE || command->words == WORDS_SPAWN;
    for (int i = 1; i < (is_text ? MIN_OF(argc, 2) : argc); i++)
        if (str_equal(argv[i], "--json"))
            return i;
    return 0;
}

struct syntax_scan syntax_scan(const struct command *command, int argc, char **argv)
{
    struct syntax_scan scan = {0};
    const int json = syntax_find_json(command, argc, argv);
    for (int i = 1; i < argc; i++) {
        const bool is_topic = command->words == WORDS_COMMANDS && command_find(argv[i]);
        if (i != json && !word_read(command, argv[i], &scan) && !is_topic && !scan.stray)
            scan.stray = argv[i];
    }
    return scan;
}

/* ---- judging ---- */

static int word_count(const struct command *command, int argc, char **argv)
{
    return argc - (syntax_find_json(command, argc, argv) > 0);
}

static bool count_fits(const struct command *command, int count)
{
    return count >= command->words_min && count <= command->words_max;
}

enum syntax_verdict syntax_judge(const struct command *command, int argc, char **argv)
{
    if (!count_fits(command, word_count(command, argc, argv)))
        return SYNTAX_REFUSED;
    if (!syntax_scan(command, argc, argv).stray || command->manner == MANNER_NAMES)
        return SYNTAX_RIGHT;
    return command->manner == MANNER_LENIENT ? SYNTAX_FAULTY : SYNTAX_REFUSED;
}

/* Ends with the first line of the usage, which is "Syntax:  " and a form. */
static void explain_with_usage(const struct command *command, const char *word, const char *fault)
{
    const char *form = strstr(command->usage, command->name);
    const char *gap = strstr(form, "  "); /* before a remark */
    const size_t length = MIN_OF(strcspn(form, "\n"), gap ? (size_t)(gap - form) : SIZE_MAX);
    out_refuse("%s: %s%s; write `%.*s`, or see `help %s`", command->name, word, fault, (int)length,
               form, command->name);
}

void syntax_explain_missing(const struct command *command)
{
    explain_with_usage(command, "a word", " is missing");
}

static void explain_surplus(const struct command *command, const char *word)
{
    explain_with_usage(command, word, " is a word too many");
}

static void explain_option(const struct command *command, const char *word)
{
    struct syntax_option option;
    struct spelling spelling = {.typed = word};
    char nearest[sizeof(option.name)] = "--json";
    spelling_offer(&spelling, nearest);
    for (size_t i = 0; syntax_option(command, i, &option); i++) {
        spelling_offer(&spelling, option.name);
        if (spelling.nearest == option.name) {
            str_copy(nearest, sizeof(nearest), option.name);
            spelling.nearest = nearest;
        }
    }
    if (spelling.nearest && nearest[1] == '-' && strlen(word) > 2)
        out_refuse("%s: unknown option %s; did you mean %s?", command->name, word, nearest);
    else
        out_refuse("%s: unknown option %s; `help %s` lists the options%s", command->name, word,
                   command->name,
                   command->manner == MANNER_OWN ? ", and the program's go after its name" : "");
}

void syntax_explain(const struct command *command, int argc, char **argv, bool reads_commands)
{
    const char *stray = syntax_scan(command, argc, argv).stray;
    const int count = word_count(command, argc, argv), most = command->words_max;
    const int json = syntax_find_json(command, argc, argv);
    if (!count_fits(command, count) && reads_commands)
        out_say("%s: wrong #args\n", argv[0]);
    if (stray && command->manner == MANNER_NAMES)
        out_explain("%s: unknown option %s; it is taken as a name", command->name, stray);
    else if (stray && stray[0] == '-' && stray[1])
        explain_option(command, stray);
    else if (stray)
        explain_surplus(command, stray);
    if (stray && command->manner != MANNER_NAMES)
        return;
    if (count < command->words_min)
        syntax_explain_missing(command);
    else if (count > most)
        explain_surplus(command, argv[most + (json && json <= most)]);
}
