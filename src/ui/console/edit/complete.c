/* SPDX-License-Identifier: BSD-3-Clause */
/* Completes the first word as a command or alias, and later ones by the row of cmds.def. */
#include "console/edit/complete.h"

#include "base/each.h"
#include "console/commands/cmds.h"
#include "publish/host_table.h"
#include "publish/viewer.h"
#include "console/commands/daemon_options.h"
#include "console/common/usage.h"
#include "console/tasks/record.h"
#include "console/commands/syntax.h"

#include "base/mem.h"
#include "settings/settings.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>

extern char **environ;

enum { WORD_BYTES_MAX = 256 };

/* ---- kinds of words ---- */

static void offer_commands(struct candidates *candidates)
{
    ARRAY_EACH(command, command_table, command_count) {
        if (command->group != GROUP_HIDDEN)
            candidates_offer(candidates, command->name);
    }
}

static void offer_aliases(const struct console *console, struct candidates *candidates)
{
    LIST_EACH_ENTRY(struct alias, alias, &console->aliases.list, link)
        candidates_offer(candidates, alias->name);
}

static void offer_hosts(struct candidates *candidates, bool with_archs)
{
    HOST_TABLE_EACH(host) {
        candidates_offer(candidates, host->hi_name);
        if (with_archs)
            candidates_offer(candidates, host->hi_arch);
    }
}

static void offer_logins(struct candidates *candidates)
{
    offer_hosts(candidates, false);
    candidates_logins(candidates);
    candidates_offer(candidates, "local:");
    candidates_offer(candidates, "slurm:");
}

/* Adds the prefix t if the user typed it. */
static void offer_tasks(const struct console *console, struct candidates *candidates)
{
    const bool has_prefix = candidates->typed[candidates->lead_length] == 't';
    struct pvmtaskinfo *tasks;
    char word[16];
    int count;
    if (pvm_tasks(0, &count, &tasks) < 0)
        return;
    ARRAY_EACH(task, tasks, count) {
        if (task->ti_tid <= 0 || task->ti_tid == console->tid)
            continue;
        str_format(word, sizeof(word), "%s%x", has_prefix ? "t" : "", (unsigned)task->ti_tid);
        candidates_offer(candidates, word);
    }
}

static void offer_names(struct candidates *candidates, const char *(*name_of)(int index))
{
    for (int i = 0; name_of(i); i++)
        candidates_offer(candidates, name_of(i));
}

static void offer_runs(struct candidates *candidates)
{
    struct viewer viewer = {0};
    viewer_look(&viewer, false, 0);
    for (size_t i = 0; i < viewer.count; i++)
        candidates_offer(candidates, viewer.runs[i]->name);
    viewer_close(&viewer);
}

static void offer_variables(struct candidates *candidates)
{
    char name[WORD_BYTES_MAX];
    for (char **variable = environ; *variable; variable++) {
        str_format(name, sizeof(name), "%.*s", (int)strcspn(*variable, "="), *variable);
        candidates_offer(candidates, name);
    }
}

/* Where daemons look by default, for hosts of any kind. */
static void offer_spawnable(struct candidates *candidates)
{
    char pattern[4096];
    glob_t folders = {0};
    const char *search = settings_text(SETTING_PVM_PATH), *home = getenv("HOME");
    str_format(pattern, sizeof(pattern), "%s/pvm3/bin/*", home ? home : "");
    candidates_programs(candidates, search, false);
    if (!search && glob(pattern, 0, NULL, &folders) == 0)
        for (size_t i = 0; i < folders.gl_pathc; i++)
            candidates_programs(candidates, folders.gl_pathv[i], false);
    globfree(&folders);
}

/* Daemons do not search PATH, so for them its programs are written out. */
static void offer_programs(struct candidates *candidates, bool is_for_daemon)
{
    const bool is_name = !strchr(candidates->typed, '/');
    if (is_name && is_for_daemon)
        offer_spawnable(candidates);
    if (is_name && *candidates->typed && candidates->list.count == 0)
        candidates_programs(candidates, getenv("PATH"), is_for_daemon);
    if (candidates->list.count == 0)
        candidates_files(candidates, FILES_PROGRAMS);
    else if (!is_for_daemon)
        candidates_programs(candidates, ".", false);
}

static void offer_operands(const struct console *console, const struct command *command,
                           const struct syntax_scan *scan, struct candidates *candidates)
{
    switch (command->words) {
    case WORDS_NONE: break;
    case WORDS_PLAIN:
        if (command->manner == MANNER_FREE)
            candidates_files(candidates, FILES_ALL);
        break;
    case WORDS_COMMANDS:
        offer_commands(candidates);
        offer_names(candidates, usage_topic_name);
        candidates_offer(candidates, "all");
        break;
    case WORDS_HOSTS:
        offer_hosts(candidates, false);
        break;
    case WORDS_LOGINS:
        offer_logins(candidates);
        if (command->function == command_check && candidates->list.count == 0)
            candidates_files(candidates, FILES_ALL);
        break;
    case WORDS_TASKS:
        offer_tasks(console, candidates);
        break;
    case WORDS_SIGNAL:
        if (scan->operand_count == 0)
            offer_names(candidates, signal_name);
        else
            offer_tasks(console, candidates);
        break;
    case WORDS_VARIABLES:
        if (command->manner == MANNER_FREE && scan->operand_count > 0)
            candidates_files(candidates, FILES_ALL);
        else
            offer_variables(candidates);
        break;
    case WORDS_RUNS:
        if (scan->operand_count > 0)
            offer_names(candidates, runs_verb_name);
        if (candidates->list.count == 0)
            offer_runs(candidates);
        break;
    case WORDS_OPTIONS:
        offer_names(candidates, option_name);
        break;
    case WORDS_EVENTS:
        offer_names(candidates, event_name);
        break;
    case WORDS_SETTINGS:
        offer_names(candidates, setting_of_users);
        break;
    case WORDS_ALIASES:
        offer_aliases(console, candidates);
        break;
    case WORDS_RUN:
    case WORDS_SPAWN:
        if (scan->has_program)
            candidates_files(candidates, FILES_ALL);
        else
            offer_programs(candidates, command->words == WORDS_SPAWN);
        break;
    }
}

/* ---- options ---- */

/* |value| is its name in the table. */
static void offer_values(const struct console *console, const char *value,
                         struct candidates *candidates)
{
    const char *comma = strrchr(candidates->typed, ',');
    if (str_equal(value, "FILE") || str_equal(value, "DIR")) {
        candidates_files(candidates, *value == 'D' ? FILES_FOLDERS : FILES_ALL);
    } else if (str_equal(value, "HOST")) {
        offer_hosts(candidates, false);
    } else if (str_equal(value, "TID")) {
        offer_tasks(console, candidates);
    } else if (str_equal(value, "A,B")) {
        if (comma)
            candidates->lead_length = (size_t)(comma + 1 - candidates->typed);
        offer_logins(candidates);
    }
}

/* True if the typed word is an option with the beginning of its value. */
static bool offer_attached_value(const struct console *console, const struct syntax_option *option,
                                 struct candidates *candidates)
{
    const size_t length = strlen(option->name);
    const bool is_long = option->name[1] == '-';
    if (!*option->value || !*option->name || !str_has_prefix(candidates->typed, option->name) ||
        !candidates->typed[length] || (is_long && candidates->typed[length] != '='))
        return false;
    candidates->lead_length = is_long ? length + 1 : length;
    offer_values(console, option->value, candidates);
    return true;
}

/* The options of one dash: -host, -~ARCH, ->FILE, -@FILE and -:DIR. */
static void offer_places(struct candidates *candidates)
{
    const char *typed = candidates->typed, *colon = strchr(typed, ':');
    const size_t marks = strspn(typed + 1, ">@");
    if (marks || colon) {
        candidates->lead_length = marks ? 1 + marks : (size_t)(colon + 1 - typed);
        candidates_files(candidates, marks ? FILES_ALL : FILES_FOLDERS);
        return;
    }
    candidates->lead_length = typed[1] == '~' ? 2 : 1;
    offer_hosts(candidates, true);
}

static void offer_options(const struct console *console, const struct command *command,
                          struct candidates *candidates)
{
    struct syntax_option option;
    char word[WORD_BYTES_MAX];
    const bool is_spawn = command->words == WORDS_SPAWN;
    for (size_t i = 0; syntax_option(command, i, &option); i++) {
        if (offer_attached_value(console, &option, candidates))
            return;
        str_format(word, sizeof(word), "%s%s", option.name, is_spawn && *option.value ? "=" : "");
        if (option.is_listed)
            candidates_offer(candidates, word);
    }
    candidates_offer(candidates, "--help");
    if (!command_is_helper(command))
        candidates_offer(candidates, "--json");
    if (is_spawn)
        offer_places(candidates);
}

/* ---- lines ---- */

/* |argv| are the words before the typed one. */
static void offer_arguments(const struct console *console, int argc, char **argv,
                            struct candidates *candidates)
{
    const struct command *command = command_find(argv[0]);
    if (!command) {
        candidates_files(candidates, FILES_ALL);
        return;
    }
    const struct syntax_scan scan = syntax_scan(command, argc, argv);
    const int word_count = syntax_find_json(command, argc, argv) > 0 ? argc - 1 : argc;
    if (*scan.value)
        offer_values(console, scan.value, candidates);
    else if (*candidates->typed == '-' && !scan.has_program && command->manner != MANNER_FREE)
        offer_options(console, command, candidates);
    else if (record_is_command(argc, argv) && !scan.has_program)
        offer_programs(candidates, true);
    else if (record_is_command(argc, argv))
        candidates_files(candidates, FILES_ALL);
    else if (word_count < command->words_max)
        offer_operands(console, command, &scan, candidates);
}

/* Handles the options of pvm itself. Returns how many of the |argc| words they are, or -1 if the
 * typed word is no command. */
static int offer_own_options(int argc, char **argv, struct candidates *candidates)
{
    bool is_launch = false;
    int count = 0;
    while (count < argc && *argv[count] == '-') {
        const bool has_value = usage_option_has_value(argv[count]);
        is_launch |= has_value;
        count += has_value || daemon_option_has_value(argv[count]) ? 2 : 1;
    }
    const bool is_option = *candidates->typed == '-';
    if (count != argc || (!is_option && !is_launch))
        return count > argc || is_launch ? -1 : count;
    if (is_option)
        offer_names(candidates, usage_option_name);
    else
        offer_programs(candidates, false);
    return -1;
}

static void complete_line(const struct console *console, struct word_list *before, bool is_of_shell,
                          struct candidates *candidates)
{
    if (before->count > 0 && alias_expand(&console->aliases, before) != ALIAS_OK)
        return;
    const int first = is_of_shell ? offer_own_options(before->count, before->words, candidates) : 0;
    if (first == before->count) {
        offer_commands(candidates);
        offer_aliases(console, candidates);
    } else if (first >= 0) {
        offer_arguments(console, before->count - first, before->words + first, candidates);
    }
}

void complete(const struct console *console, const char *line, bool is_of_shell,
              struct completion *completion)
{
    struct word_list *words = &completion->words, before = {0};
    *completion = (struct completion){.candidates.has_files = !is_of_shell};
    if (line_split_typed(line, words, &completion->start) != LINE_OK)
        return;
    completion->candidates.typed = words->words[words->count - 1];
    const int report = pvm_setopt(PvmAutoErr, 0); /* errors would garble the line being typed */
    if (word_list_add_all(&before, words->words, words->count - 1) == 0)
        complete_line(console, &before, is_of_shell, &completion->candidates);
    pvm_setopt(PvmAutoErr, report);
    word_list_fini(&before);
    candidates_sort(&completion->candidates);
}

void completion_fini(struct completion *completion)
{
    word_list_fini(&completion->candidates.list);
    word_list_fini(&completion->words);
}

bool completion_text(const struct completion *completion, struct strbuf *text)
{
    const struct candidates *candidates = &completion->candidates;
    const size_t common = candidates_common(candidates);
    char *word = common ? mem_strndup(candidates->list.words[0], common) : NULL;
    if (!word)
        return false;
    /* A candidate may have another folder than was typed, but the name must not get shorter. */
    const char *slash = strrchr(candidates->typed, '/');
    const bool is_longer = strstr(word, slash ? slash : candidates->typed) &&
                           !str_equal(word, candidates->typed);
    const bool is_only = candidates->list.count == 1;
    line_quote(text, word);
    if (is_only && !strchr("/=:", word[common - 1]))
        strbuf_add(text, " ", 1);
    mem_free(word);
    return (is_only || is_longer) && !text->failed;
}

int command_complete(struct console *console, int argc, char **argv)
{
    struct completion completion;
    struct strbuf line = {0};
    words_join(&line, argc - 1, argv + 1);
    complete(console, strbuf_text(&line), true, &completion);
    out_list("words");
    for (int i = 0; i < completion.candidates.list.count; i++)
        out_text(NULL, "%s\n", completion.candidates.list.words[i]);
    out_list_end();
    completion_fini(&completion);
    strbuf_fini(&line);
    return 0;
}
