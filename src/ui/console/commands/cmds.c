/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs a command line: expands aliases, finds the command in the table of cmds.def and checks its
 * words. Also has the commands alias, unalias and echo. */
#include "console/commands/cmds.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"
#include "console/commands/syntax.h"
#include "run/util/spelling.h"

#include <stdio.h>
#include <string.h>

#define STRICT(options) MANNER_STRICT, options
#define LENIENT(options) MANNER_LENIENT, options
#define NAMES(options) MANNER_NAMES, options
#define OWN(options) MANNER_OWN, options
#define FREE MANNER_FREE, ""
#define COMMAND(name, ...) {#name, __VA_ARGS__},
const struct command command_table[] = {
#include "console/commands/cmds.def"
};
#undef COMMAND
const size_t command_count = ARRAY_LEN(command_table);

const struct command *command_find(const char *name)
{
    if (str_equal(name, "--help") || str_equal(name, "--version"))
        name += strlen("--");
    ARRAY_EACH(command, command_table, command_count) {
        if (str_equal(command->name, name))
            return command;
    }
    return NULL;
}

void command_suggest(const char *word, const char *complaint)
{
    /* Names that other tools use for our commands. */
    static const char *const synonyms[][2] = {
        {"map", "run"},       {"exec", "spawn"},     {"stop", "halt"},     {"shutdown", "halt"},
        {"hosts", "conf"},    {"ls", "ps"},          {"remove", "delete"}, {"rm", "delete"},
        {"mpic++", "mpicxx"}, {"mpif77", "mpifort"}, {"mpif90", "mpifort"}};
    struct spelling spelling = {.typed = word};
    ARRAY_EACH(command, command_table, command_count)
        spelling_offer(&spelling, command->name);
    for (size_t i = 0; i < ARRAY_LEN(synonyms); i++)
        if (str_equal(word, synonyms[i][0]))
            spelling.nearest = synonyms[i][1];
    if (str_equal(word, "start"))
        out_explain("\"%s\" %s; `pvm add HOST` starts PVM here and on HOST, and `pvm` starts it "
                    "here; `pvm run` and `pvm -np N` start PVM by themselves",
                    word, complaint);
    else if (spelling.nearest)
        out_explain("\"%s\" %s; did you mean `%s`?", word, complaint, spelling.nearest);
    else
        out_explain("\"%s\" %s; `help` lists the commands; to start a program, use `pvm run`, "
                    "`pvm -np N` or `spawn`",
                    word, complaint);
}

bool command_asks_help(int argc, char **argv)
{
    const struct command *command = command_find(argv[0]);
    return command && command->function != command_echo && command->function != command_complete &&
           argc == 2 && str_equal(argv[1], "--help");
}

bool command_has_json(int argc, char **argv)
{
    const struct command *command = command_find(argv[0]);
    return command && syntax_find_json(command, argc, argv) > 0;
}

/* Leaves out the word at index |json|, unless that is 0. */
static int call_command(struct console *console, const struct command *command, int argc,
                        char **argv, int json)
{
    if (!json)
        return command->function(console, argc, argv);
    char **words = mem_calloc((size_t)argc, sizeof(*words));
    if (!words) {
        out_refuse("no memory");
        return 1;
    }
    int count = 0;
    for (int i = 0; i < argc; i++)
        if (i != json)
            words[count++] = argv[i];
    const int status = command->function(console, count, words);
    mem_free(words);
    return status;
}

int console_run_words(struct console *console, int argc, char **argv)
{
    const struct command *command = command_find(argv[0]);
    if (!command) {
        out_say("%s: not found\n", argv[0]);
        command_suggest(argv[0], "is not a command");
        return 1;
    }
    if (command_is_helper(command)) { /* --help and --json are its own */
        fflush(stdout);
        return command->function(console, argc, argv);
    }
    if (command_asks_help(argc, argv)) {
        help_print(command);
        return 0;
    }
    const enum syntax_verdict verdict = syntax_judge(command, argc, argv);
    const int json = syntax_find_json(command, argc, argv);
    if (json)
        out_begin(command->name);
    syntax_explain(command, argc, argv, console->is_interactive);
    fflush(stdout); /* keep earlier output ahead of the library's errors on stderr */
    const int status = verdict == SYNTAX_REFUSED ? 1
                                                 : call_command(console, command, argc, argv, json);
    return out_end(status == 0 && verdict == SYNTAX_FAULTY ? 1 : status);
}

int console_run_line(struct console *console, const char *line)
{
    struct word_list words;
    char unmatched;
    int status = 1;

    const enum line_result split = line_split(line, &words, &unmatched);
    const enum alias_result expansion = alias_expand(&console->aliases, &words);
    if (split == LINE_UNMATCHED) {
        out_say("unmatched %c\ncommand too long\n", unmatched);
        out_explain("the line ends inside a quotation; close it, or write \\%c", unmatched);
    } else if (split != LINE_OK || expansion != ALIAS_OK) {
        out_say(expansion == ALIAS_LOOP ? "alias loop\n" : "no memory\n");
    } else {
        status = words.count > 0 ? console_run_words(console, words.count, words.words) : 0;
    }
    word_list_fini(&words);
    return status;
}

/* ---- aliases and echo ---- */

static void print_alias(const struct alias *alias)
{
    struct strbuf text = {0};
    words_join(&text, alias->words.count, alias->words.words);
    out_row();
    out_text("name", "%s\t", alias->name);
    out_text("words", "%s", strbuf_text(&text));
    out_row_end();
    strbuf_fini(&text);
}

static int explain_no_alias(const char *name)
{
    out_refuse("no alias is called \"%s\"; `alias` lists them", name);
    return 1;
}

int command_alias(struct console *console, int argc, char **argv)
{
    if (argc <= 2) {
        bool found = argc == 1;
        out_list("aliases");
        LIST_EACH_ENTRY(struct alias, alias, &console->aliases.list, link) {
            if (argc == 1 || str_equal(alias->name, argv[1])) {
                print_alias(alias);
                found = true;
            }
        }
        out_list_end();
        return found ? 0 : explain_no_alias(argv[1]);
    }
    if (alias_define(&console->aliases, argv[1], argv + 2, argc - 2) != ALIAS_OK) {
        out_say("alias: no memory\n");
        return 1;
    }
    return 0;
}

int command_unalias(struct console *console, int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        if (alias_remove(&console->aliases, argv[i]) < 0)
            explain_no_alias(argv[i]);
    }
    return 0;
}

int command_echo(struct console *console, int argc, char **argv)
{
    struct strbuf text = {0};
    words_join(&text, argc - 1, argv + 1);
    out_text("words", "%s\n", strbuf_text(&text));
    strbuf_fini(&text);
    return 0;
}
