/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the variables that travel. */
#include "run/options/variables.h"

#include "base/each.h"
#include "base/environment.h"
#include "resources/job_environment.h"
#include "run/util/system.h"
#include "system/file.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/resource.h>

extern char **environ;

static const char separators[] = ", \t\r\n";

/* Bash exports a function as BASH_FUNC_name%%. */
static bool matches(const char *pattern, const char *variable)
{
    char name[256];
    if (str_has_prefix(variable, "BASH_FUNC_") && !str_has_prefix(pattern, "BASH_FUNC_"))
        variable += strlen("BASH_FUNC_");
    str_format(name, sizeof(name), "%.*s", (int)strcspn(variable, "=%("), variable);
    return fnmatch(pattern, name, 0) == 0 ||
           (str_has_prefix(variable, pattern) && variable[strlen(pattern)] == '=');
}

/* Appends the names in |text| to the word list. A value runs to the end of the text. */
static void split(const char *text, struct strbuf *names)
{
    for (size_t length; *(text += strspn(text, separators)); text += length) {
        length = strcspn(text, separators);
        if (memchr(text, '=', length))
            length = strlen(text);
        text_add(names, text, length);
        text_add(names, "", 1);
    }
}

/* The list may keep secrets at home, so it is an error if it cannot be read. */
static void read_ignored(struct strbuf *names, struct strbuf *error)
{
    char path[PATH_BYTES];
    struct strbuf text = {0};
    const char *problem = file_read_text(parallel_file("ignored_vars", path), SIZE_MAX, &text);
    if (!problem)
        split(text.text, names);
    else if (errno != ENOENT)
        text_fail(error, "--env _ cannot read %s: %s", path, problem);
    strbuf_fini(&text);
}

static bool is_among(const struct strbuf *patterns, const char *variable)
{
    WORDS_EACH(pattern, patterns)
        if (matches(pattern, variable))
            return true;
    return false;
}

/* PATH is merged with the host's, not set. */
static void add_named(struct variables *variables, const char *variable)
{
    if (str_has_prefix(variable, "PATH=")) {
        words_add(&variables->here, variable);
        words_add(&variables->elsewhere, variable);
    } else {
        words_add(&variables->named, variable);
    }
}

/* Returns why nothing is passed for |name|, or NULL. */
static const char *take_name(struct variables *variables, const char *name)
{
    const char *trouble = "there is no such variable; `export` it, or `export -f` a function";
    if (environment_is_of_task(name))
        return "each job has that of its own host";
    if (*name != '=' && strchr(name, '=')) {
        add_named(variables, name);
        return NULL;
    }
    for (char **variable = environ; *variable; variable++) {
        if (matches(name, *variable) && !environment_is_of_task(*variable)) {
            add_named(variables, *variable);
            trouble = NULL;
        }
    }
    return trouble;
}

static bool has_variable(const struct strbuf *list, const char *name)
{
    WORDS_EACH(variable, list)
        if (matches(name, variable))
            return true;
    return false;
}

static void hide_thread_counts_of_hosts(struct strbuf *list)
{
    ARRAY_EACH(name, thread_variable_names, THREAD_VARIABLES)
        if (!has_variable(list, *name))
            text_addf(list, "%s=%c", *name, 0);
}

static bool is_in_command(const struct options *options, const char *variable)
{
    WORDS_EACH(word, &options->template.words)
        if (environment_is_named_in(variable, word))
            return true;
    return options->launch && environment_is_named_in(variable, options->launch);
}

static void add_inherited(struct strbuf *list, const char *variable, bool is_withheld)
{
    if (is_withheld)
        environment_add_withheld(list, variable, "--env ");
    else
        words_add(list, variable);
    need_memory(!list->failed);
}

void variables_init(struct variables *variables, const struct options *options,
                    struct strbuf *warnings, struct strbuf *error)
{
    struct strbuf names = {0}, ignored = {0};
    const int own_nice = getpriority(PRIO_PROCESS, 0);
    bool passes_all = !options->no_env;
    *variables = (struct variables){0};
    WORDS_EACH(text, &options->variables)
        split(text, &names);
    WORDS_EACH(name, &names) {
        const char *trouble = str_equal(name, "_") ? NULL : take_name(variables, name);
        if (trouble)
            text_addf(warnings, "--env %s passes nothing: %s%c", name, trouble, 0);
        if (str_equal(name, "_")) {
            passes_all = true;
            read_ignored(&ignored, error);
        }
    }
    for (char **variable = environ; *variable && passes_all; variable++) {
        const bool is_secret = environment_is_secret(*variable) &&
                               !is_in_command(options, *variable) && !is_among(&names, *variable);
        /* The journal of a detached run is stored on other computers too. */
        add_inherited(&variables->here, *variable, is_secret && options->detaches);
        if (str_has_prefix(*variable, "PATH=") || environment_is_of_locale(*variable) ||
            (!environment_is_of_host(*variable) && !is_among(&ignored, *variable)))
            add_inherited(&variables->elsewhere, *variable, is_secret);
    }
    if (options->needs.cpus)
        hide_thread_counts_of_hosts(&variables->elsewhere);
    if (options->nice)
        text_addf(&variables->named, NICE_VARIABLE "%s%c", options->nice, 0);
    else if (own_nice > 0)
        text_addf(&variables->named, NICE_VARIABLE "%d%c", own_nice, 0);
    strbuf_fini(&names);
    strbuf_fini(&ignored);
}

void variables_tell_withheld(const struct strbuf *list, struct strbuf *text)
{
    const size_t start = text->length;
    WORDS_EACH(variable, list)
        if (environment_is_withheld(variable))
            text_addf(text, "%s%.*s",
                      text->length > start ? ","
                                           : "secrets are not sent; if jobs need one, pass "
                                             "it by --env ",
                      (int)strcspn(variable, "="), variable);
}

void variables_fini(struct variables *variables)
{
    strbuf_fini(&variables->here);
    strbuf_fini(&variables->elsewhere);
    strbuf_fini(&variables->named);
}
