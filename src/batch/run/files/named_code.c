/* SPDX-License-Identifier: BSD-3-Clause */
/* Cuts a command into words, as far as they need no expansion, and looks at the files here. */
#include "run/files/named_code.h"

#include "base/command_words.h"
#include "base/names.h"
#include "os/program_files.h"
#include "os/spawn.h"
#include "run/util/file.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NESTING_MAX = 4 };

static const char word_ends[] = " \t\n;&|()<>";
static const char *const *const make_no_code = NAMES(
    "cd", "export", "unset", "source", ".", "module", "conda", "set", "ulimit", "umask", "mkdir",
    "sleep", "echo", "printf", "for", "done", "fi");

struct finder {
    const struct named_code_search *search;
    struct strbuf *list;
    struct command_reader reader;
    unsigned nesting;
    char folder[PATH_BYTES]; /* after each cd; "" = unknown */
    bool has_moved, is_moving;
    bool is_target;     /* the next word belongs to a redirection */
    bool may_make;      /* this command or pipeline may write code, */
    bool may_have_made; /* and so may an earlier one */
    bool is_over_limit;
};

/* ---- the list ---- */

void named_code_put(struct strbuf *list, const struct named_code *code)
{
    text_addf(list, "%c %zu %zu%c%s%c%s%c", (int)code->use, code->offset, code->length, 0,
              code->name, 0, code->path, 0);
}

bool named_code_at(const struct strbuf *list, size_t index, struct named_code *code)
{
    const char *head = words_at(list, 3 * index);
    char *rest;
    code->path = words_at(list, 3 * index + 2);
    if (index >= NAMED_CODE_MAX || !code->path || !*head)
        return false;
    code->name = words_next(list, head);
    code->use = (enum code_use)head[0];
    code->offset = strtoul(head + 1, &rest, 10);
    code->length = strtoul(rest, NULL, 10);
    return true;
}

/* ---- files ---- */

/* Writes the name of |word| in the run's folder. False if that is unknown. */
static bool name_of(const struct finder *finder, const char *word, char name[PATH_BYTES])
{
    const bool is_whole = *word == '/' || str_has_prefix(word, "~/");
    while (str_has_prefix(word, "./"))
        word += 1 + strspn(word + 1, "/");
    path_format(name, "%s%s%s", is_whole ? "" : finder->folder, is_whole ? "" : "/", word);
    return is_whole || *finder->folder;
}

static void path_of(const struct finder *finder, const char *name, char path[PATH_BYTES])
{
    const char *home = getenv("HOME");
    if (*name == '/')
        str_copy(path, PATH_BYTES, name);
    else
        path_format(path, "%s%s", *name == '~' && home ? home : finder->search->folder, name + 1);
}

static bool is_same_file(const char *path, const struct stat *status)
{
    struct stat other;
    return stat(path, &other) == 0 && other.st_dev == status->st_dev &&
           other.st_ino == status->st_ino;
}

/* A file that an earlier command may have made is CODE_RUN_LATER. But if the command has started
 * that file before, it stays CODE_RUN, so that all its starts run the same build. */
static enum code_use use_of(const struct finder *finder, const struct stat *status)
{
    struct named_code earlier;
    bool is_run = !finder->may_have_made || is_same_file(finder->search->first_path, status);
    for (size_t i = 0; named_code_at(finder->list, i, &earlier); i++)
        is_run |= earlier.use == CODE_RUN && is_same_file(earlier.path, status);
    return is_run ? CODE_RUN : CODE_RUN_LATER;
}

static void consider_word(struct finder *finder, const char *word, enum word_role role,
                          struct named_code code)
{
    const bool is_started = role == WORD_RUNNER || role == WORD_PROGRAM;
    const char *search = getenv("PATH");
    char name[PATH_BYTES], path[PATH_BYTES];
    struct stat status;
    const bool is_in_path = is_started && !strchr(word, '/') && search &&
                            spawn_find(word, search, path, sizeof(path)) == 0;
    if (!is_in_path && !name_of(finder, word, name))
        return;
    if (!is_in_path)
        path_of(finder, name, path);
    if (stat(path, &status) < 0 || !S_ISREG(status.st_mode) || access(path, R_OK) < 0)
        return;
    const bool is_run = role == WORD_SCRIPT || is_in_path ||
                        (is_started && strchr(word, '/') && access(path, X_OK) == 0);
    if (is_run && finder->search->runs)
        words_add(finder->search->runs, path);
    if (!is_run || !program_files_belong_to_user(path, getenv("HOME")))
        return;
    code.use = use_of(finder, &status);
    code.name = is_in_path ? word : name;
    code.path = path;
    finder->is_over_limit |= words_count(finder->list) == (size_t)3 * NAMED_CODE_MAX;
    if (!finder->is_over_limit)
        named_code_put(finder->list, &code);
}

/* ---- words ---- */

static void take_script(struct finder *finder, const char *at, const char *end);

static void follow_cd(struct finder *finder, const char *word)
{
    char name[PATH_BYTES];
    const bool is_known = name_of(finder, word, name);
    str_copy(finder->folder, sizeof(finder->folder), is_known ? name : "");
    finder->has_moved = true;
}

static void take_inner_script(struct finder *finder, const char *at, const char *end)
{
    struct finder inner = *finder;
    inner.reader = (struct command_reader){0};
    if (++inner.nesting <= NESTING_MAX)
        take_script(&inner, at, end);
    finder->is_over_limit = inner.is_over_limit;
    finder->may_make = true;
}

/* The word is the |length| bytes at |at|, of which the first and last are quotes if |is_quoted|. */
static void take_word(struct finder *finder, const char *at, size_t length, bool is_quoted)
{
    const struct template *template = finder->search->template;
    const struct named_code code = {.offset = (size_t)(at - template->words.text),
                                    .length = length};
    char word[PATH_BYTES];
    if (is_quoted) {
        at++;
        length -= 2;
    }
    path_format(word, "%.*s", (int)length, at);
    const enum word_role role = command_read(&finder->reader, word);
    if (finder->is_moving)
        follow_cd(finder, word);
    finder->is_moving = role == WORD_PROGRAM && is_one_of(word, NAMES("cd", "pushd"));
    finder->may_make |= role == WORD_SCRIPT ||
                        (role == WORD_PROGRAM && !is_one_of(word, make_no_code));
    if (role == WORD_COMMANDS)
        take_inner_script(finder, at, at + length);
    else if (!template_use_of(template, word).any &&
             (code.offset > 0 || !*finder->search->first_path))
        consider_word(finder, word, role, code);
}

/* Returns where the word at |at| ends. */
static const char *word_end(const char *at, const char *end)
{
    char quote = 0;
    for (; at < end && (quote || !strchr(word_ends, *at)); at++) {
        if (*at == '\\' && quote != '\'' && at + 1 < end)
            at++;
        else if (*at == quote)
            quote = 0;
        else if (!quote && strchr("'\"", *at))
            quote = *at;
    }
    return at;
}

/* Returns what follows the operator at |at|. */
static const char *take_operator(struct finder *finder, const char *at, const char *end)
{
    const bool is_double = at + 1 < end && at[1] == *at;
    if (strchr("<>", *at)) {
        finder->is_target = true;
        finder->may_make |= *at == '>';
        return at + 1 < end && strchr("&|", at[1]) ? at + 2 : at + 1;
    }
    if (finder->is_moving || (*at == ')' && finder->has_moved))
        *finder->folder = '\0';
    if (strchr(";&\n", *at) || (*at == '|' && is_double))
        finder->may_have_made |= finder->may_make;
    finder->reader = (struct command_reader){.next = *at == ')' ? WORD_ARGUMENT : WORD_PREFIX};
    finder->is_moving = finder->is_target = false;
    return at + 1;
}

static void take_script(struct finder *finder, const char *at, const char *end)
{
    while (at < end) {
        const char *next = word_end(at, end);
        const size_t length = (size_t)(next - at);
        if (*at == '#')
            next = MIN_OF(at + strcspn(at, "\n"), end);
        else if (strchr(" \t", *at))
            next = at + 1;
        else if (*at == '\\' && at[1] == '\n')
            next = at + 2;
        else if (length == 0)
            next = take_operator(finder, at, end);
        else if (finder->is_target)
            finder->is_target = false;
        else
            take_word(finder, at, length, length > 1 && strchr("'\"", *at) && next[-1] == *at);
        at = next;
    }
}

bool named_code_find(const struct named_code_search *search, struct strbuf *list)
{
    const struct template *template = search->template;
    struct finder finder = {.search = search, .list = list};
    str_copy(finder.folder, sizeof(finder.folder), search->is_elsewhere ? "" : ".");
    WORDS_EACH(word, &template->words) {
        if (template->is_shell && !template->keeps_words)
            take_script(&finder, word, word + strlen(word));
        else
            take_word(&finder, word, strlen(word), false);
    }
    return !finder.is_over_limit;
}
