/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at the words of a command as a shell would. */
#include "run/input/command.h"

#include "base/names.h"
#include "base/program.h"
#include "os/spawn.h"
#include "run/input/descriptor.h"
#include "run/options/shell.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *const *const builtins = NAMES(
    ".", ":", "[[", "!", "{", "alias", "builtin", "case", "cd", "command", "coproc", "declare",
    "eval", "exec", "exit", "export", "for", "function", "hash", "if", "let", "local", "pushd",
    "read", "readonly", "select", "set", "shopt", "source", "time", "trap", "type", "typeset",
    "ulimit", "umask", "unset", "until", "wait", "while");

/* ---- words ---- */

/* A copy of |word| with x for each replacement string, which the caller frees. */
static struct strbuf without_fields(const struct template *template, const char *word)
{
    struct strbuf text = {0};
    struct field field;
    text_add(&text, "", 0);
    for (const char *at = word; *at;) {
        const bool is_field = template_field(template, word, at, &field);
        text_add(&text, is_field ? "x" : at, 1);
        at += is_field ? field.length : 1;
    }
    return text;
}

static bool is_assignment(const char *word)
{
    const char *at = word;
    while (isalnum((unsigned char)*at) || *at == '_')
        at++;
    return at > word && *at == '=';
}

/* True if a shell would make something else of |word|. The \n of a format does not count. */
static bool has_syntax(const struct template *template, const char *word)
{
    struct strbuf text = without_fields(template, word);
    const char *open = strchr(text.text, '{'), *close = open ? strchr(open, '}') : NULL;
    const char *list = open ? strpbrk(open, ",.") : NULL;
    bool is_found = strchr("~#", *text.text) || strpbrk(text.text, " \t\n|&;<>()`\"'*") ||
                    (close && list && list < close && (*list == ',' || list[1] == '.'));
    for (const char *at = text.text; (at = strpbrk(at, "$\\")); at++)
        is_found |= *at == '\\' ? !isalnum((unsigned char)at[1]) : at[1] && at[1] != '/';
    strbuf_fini(&text);
    return is_found;
}

/* As -c, -lc or -ne. */
static bool announces_script(const char *word, const char *letters)
{
    return word[0] == '-' && isalnum((unsigned char)word[1]) &&
           strchr(letters, word[strlen(word) - 1]);
}

const char *command_inner_script(const struct template *template)
{
    bool has_shell = false;
    WORDS_EACH(word, &template->words) {
        const char *next = words_next(&template->words, word);
        struct template_use use = {0};
        struct field field;
        if (has_shell && next && announces_script(word, "c")) {
            template_scan(template, next, &use);
            const bool is_alone = template_field(template, next, next, &field) &&
                                  !next[field.length];
            return use.values && !is_alone && !template->is_shell ? next : NULL;
        }
        has_shell = shell_is_named(word) || (has_shell && *word == '-');
    }
    return NULL;
}

/* ---- the shell ---- */

static bool is_function(const char *name)
{
    char variable[PATH_BYTES];
    str_format(variable, sizeof(variable), "BASH_FUNC_%s%%%%", name);
    if (getenv(variable))
        return true;
    str_format(variable, sizeof(variable), "BASH_FUNC_%s()", name);
    return getenv(variable) != NULL;
}

static bool is_program(const char *word)
{
    const char *search = getenv("PATH");
    char path[PATH_BYTES];
    return spawn_find(word, search ? search : "", path, sizeof(path)) == 0;
}

/* Where a program could take the words too, they stay arguments. */
static void choose_shell(struct options *options)
{
    struct template *template = &options->template;
    const char *word = template->words.text;
    const bool is_value = template_runs_value(template) && !has_syntax(template, word);
    const bool is_here = is_program(word);
    const bool is_code = has_syntax(template, word) && access(word, F_OK) < 0;
    template->is_shell = (options->is_gnu && !options->quotes_words) || is_value ||
                         is_function(word) ||
                         (!is_here &&
                          (is_code || is_assignment(word) || is_one_of(word, builtins)));
    if (options->quotes_words)
        template->keeps_words = !is_code && !is_assignment(word);
    else
        template->keeps_words = !options->is_gnu && (is_value || is_here);
    template->keeps_words &= template->is_shell;
    template->hides_braces |= template->is_shell && !is_value && !is_here && template->mark.length;
}

/* ---- habits ---- */

/* The first word that GNU parallel would hand to a shell as code. The script of an interpreter, as
 * in awk '{print $1}', does not count: there it would need a second pair of quotes. */
static const char *word_for_shell(const struct template *template)
{
    bool has_interpreter = false, expects_script = false;
    WORDS_EACH(word, &template->words) {
        const bool is_script = expects_script && !strchr("-'\"|&;<>", *word);
        if (word != template->words.text && !is_script && has_syntax(template, word))
            return word;
        expects_script = (expects_script && *word == '-') ||
                         (has_interpreter && announces_script(word, "ceE")) ||
                         is_one_of(program_last_name(word),
                                   NAMES("awk", "gawk", "mawk", "jq", "printf", "sed"));
        has_interpreter |= shell_is_named(word) ||
                           str_has_prefix(program_last_name(word), "python") ||
                           is_one_of(program_last_name(word),
                                     NAMES("perl", "ruby", "node", "julia", "R", "Rscript", "sed"));
    }
    return NULL;
}

static bool has_braces(const struct template *template)
{
    WORDS_EACH(word, &template->words)
        if (strstr(word, "{}") && !strstr(template->mark.text, "{}"))
            return true;
    return false;
}

/* As {2} or {name}. The header with the names is still unread. */
static bool has_column(const struct options *options, const struct strbuf *words)
{
    struct field field;
    WORDS_EACH(word, words)
        for (const char *at = word; (at = strchr(at, '{')); at++)
            if (template_field(&options->template, word, at, &field)
                    ? field.column && field_is_whole(&field)
                    : options->header_lines && isalpha((unsigned char)at[1]))
                return true;
    return false;
}

void command_warn_of_syntax(const struct options *options, struct display *display)
{
    const struct template *template = &options->template;
    const bool keeps_words = !template->is_shell || template->keeps_words;
    const char *word = keeps_words && !options->quotes_words && !options->copies
                           ? word_for_shell(template)
                           : NULL;
    if (word)
        display_say(display,
                    "the program gets \"%.80s\" as an argument; --shell lets a shell read it, as "
                    "GNU parallel does, and -q confirms that you mean an argument",
                    word);
}

static void warn_of_words(const struct options *options, struct display *display)
{
    const struct template *template = &options->template;
    if (template->mark.length > 0 && !template->hides_braces && has_braces(template))
        display_say(display,
                    "{} is replaced as well as %s, where GNU parallel and xargs leave it; --gnu "
                    "leaves it too",
                    template->mark.text);
    if (template->mark.length > 0 && !str_equal(template->mark.text, "{}") &&
        (has_column(options, &template->words) || has_column(options, &options->tag)))
        display_say(display,
                    "columns such as {1} are replaced as well as %s, where GNU parallel leaves "
                    "them; without -I both agree",
                    template->mark.text);
    WORDS_EACH(text, &template->words)
        if (strstr(text, "$PARALLEL_TMP") || strstr(text, "${PARALLEL_TMP}"))
            display_say(display, "only GNU parallel sets $PARALLEL_TMP; use $(mktemp)");
}

/* Other programs use this variable too, for a number. */
static void warn_of_defaults(struct display *display)
{
    const char *at = getenv("PARALLEL");
    for (size_t length; at && *(at += strspn(at, " \t\n")) == '-'; at += length) {
        char word[32];
        length = strcspn(at, " \t\n");
        str_format(word, sizeof(word), "%.*s", (int)length, at);
        if (!is_one_of(word, NAMES("--will-cite", "--no-notice", "--gnu"))) {
            display_say(display,
                        "$PARALLEL is not read; put %.80s on the command line, and add "
                        "--plain",
                        at);
            return;
        }
    }
}

static void check_unread_input(const struct options *options, struct display *display,
                               struct strbuf *error)
{
    if (options->has_short_copies && descriptor_has_own_input())
        text_fail(error,
                  "-n starts copies, which do not read standard input; --max-args %u is the -n of "
                  "xargs and GNU parallel, and --copies %u confirms that you mean copies",
                  options->copies, options->copies);
    else if (!options->is_quiet && descriptor_may_have_input())
        display_say(display,
                    "standard input was not read: -n starts copies and takes no inputs; "
                    "--max-args %u is the -n of xargs and GNU parallel",
                    options->copies);
}

void command_prepare(struct options *options, struct display *display, struct strbuf *error)
{
    if (!options->template.is_shell)
        choose_shell(options);
    warn_of_words(options, display);
    if (options->adds_local)
        display_say(display, "this computer gets jobs too, unlike with GNU parallel; add "
                             "--no-local to prevent that, or add : to the hosts to confirm it");
    if (!options->ignores_defaults && !options->copies)
        warn_of_defaults(display);
    if (!options->ignores_defaults && options->host_list.count > 0 && getenv("PARALLEL_SSH"))
        display_say(display, "$PARALLEL_SSH is not read, so PVM may log in under another account; "
                             "write -S 'ssh OPTIONS HOST', and add --plain");
    WORDS_EACH(word, &options->template.words)
        if (descriptor_warn(display, word, true))
            break;
    if (options->copies)
        check_unread_input(options, display, error);
}
