/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the console's variables, directory and traits. */
#include "console/launch/inherit.h"

#include "base/checkpoint.h"
#include "base/environment.h"
#include "base/mem.h"
#include "base/names.h"
#include "base/owner.h"
#include "run/util/text.h"
#include "settings/settings.h"
#include "system/traits.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

extern char **environ;

static struct strbuf taken_traits; /* by inherit_take_traits() */
static bool passes_only_named;

/* False if standard output and error are one file. Tasks then have one pipe for both, which keeps
 * their order. */
static bool parts_streams(void)
{
    struct stat out, err;
    return fstat(STDOUT_FILENO, &out) < 0 || fstat(STDERR_FILENO, &err) < 0 ||
           out.st_dev != err.st_dev || out.st_ino != err.st_ino;
}

bool inherit_has_input(void)
{
    struct stat input, null;
    return fstat(STDIN_FILENO, &input) == 0 &&
           (!S_ISCHR(input.st_mode) || stat("/dev/null", &null) < 0 ||
            input.st_rdev != null.st_rdev);
}

static const char *own_computer(void)
{
    static char computer[OWNER_WORD_BYTES];
    traits_computer(computer, sizeof(computer));
    return computer;
}

static void add_own_traits(struct strbuf *text)
{
    struct traits traits;
    traits_read(&traits);
    traits_format(text, &traits);
    need_memory(!text->failed);
}

void inherit_describe(struct strbuf *traits, struct strbuf *computer)
{
    add_own_traits(traits);
    text_addf(computer, "%s", own_computer());
}

/* Daemons take the traits for those of our computer, so we adapt them as a daemon would. */
void inherit_take_traits(const char *traits, const char *computer)
{
    struct traits taken;
    traits_parse(&taken, traits);
    if (!str_equal(computer, own_computer()))
        traits_make_portable(&taken);
    text_cut(&taken_traits, 0);
    traits_format(&taken_traits, &taken);
    need_memory(!taken_traits.failed);
}

static bool is_unwanted(const char *variable)
{
    return passes_only_named && !str_has_any_prefix(variable, NAMES("PVM", "PYTHONUNBUFFERED="));
}

static bool stays_here(const char *variable)
{
    return environment_is_of_host(variable) || environment_is_secret(variable);
}

/* This console may be a task of another, whose numbers are not those of our tasks. */
void inherit_describe_owner(struct wire_owner *owner)
{
    static struct strbuf traits;
    static const char **login;
    size_t count = 0;
    mem_free((void *)login);
    login = allocate(str_list_length((const char *const *)environ) + 1, sizeof(*login));
    for (char **variable = environ; *variable; variable++) {
        if (stays_here(*variable) && !environment_is_of_task(*variable) &&
            !(is_unwanted(*variable) && environment_is_secret(*variable)) &&
            !str_has_any_prefix(*variable, NAMES("PVM_INDEX=", "PVM_COUNT=")))
            login[count++] = *variable;
    }
    text_cut(&traits, 0);
    add_own_traits(&traits);
    owner->parts_streams = parts_streams();
    owner->computer = own_computer();
    owner->traits = taken_traits.length > 0 ? taken_traits.text : traits.text;
    owner->brings_all = true;
    owner->login = (struct wire_texts){count, login};
}

void inherit_set_resumed(bool is_resumed)
{
    const char *name = setting_name(SETTING_PVM_RESUMED);
    need_memory((is_resumed ? setenv(name, "1", 1) : unsetenv(name)) == 0);
}

void inherit_only_named(void)
{
    passes_only_named = true;
}

/* True if a later word of |list| gives a value to the variable that |assignment| sets. */
static bool is_overridden(const struct strbuf *list, const char *assignment)
{
    for (const char *later = assignment; (later = words_next(list, later));)
        if (strncmp(later, assignment, strcspn(assignment, "=") + 1) == 0)
            return true;
    return false;
}

static bool is_named_by(char *const *arguments, const char *variable)
{
    while (*arguments && !environment_is_named_in(variable, *arguments))
        arguments++;
    return *arguments != NULL;
}

void inherit_list_withheld(const struct strbuf *further, char *const *arguments,
                           struct strbuf *names)
{
    char **options = words_array(further);
    for (char **variable = environ; *variable; variable++) {
        if (environment_is_secret(*variable) && !is_named_by(arguments, *variable) &&
            !is_named_by(options, *variable))
            text_addf(names, "%s%.*s", names->length > 0 ? ", " : "", (int)strcspn(*variable, "="),
                      *variable);
    }
    mem_free((void *)options);
}

/* The variables of this host stay out of PVM_EXPORT, so that a program or -x can still export one
 * of them to all hosts. */
void inherit_list_variables(const struct strbuf *further, char *const *arguments,
                            struct strbuf *variables)
{
    const char *given = settings_text(SETTING_PVM_EXPORT);
    text_addf(variables, "PVM_EXPORT=");
    if (given)
        text_addf(variables, "%s:", given);
    text_addf(variables, "PVM_BIND:PVM_RESUMED:" OWNER_VARIABLE "%s",
              getenv(CHECKPOINT_VARIABLE) ? ":" CHECKPOINT_VARIABLE : "");
    for (char **variable = environ; *variable; variable++)
        if (!is_unwanted(*variable) &&
            (!stays_here(*variable) ||
             (environment_is_secret(*variable) && is_named_by(arguments, *variable))))
            text_addf(variables, ":%.*s", (int)strcspn(*variable, "="), *variable);
    WORDS_EACH(variable, further)
        text_addf(variables, ":%.*s", (int)strcspn(variable, "="), variable);
    text_add(variables, "", 1);
    WORDS_EACH(variable, further)
        if (strchr(variable, '=') && !is_overridden(further, variable) &&
            !str_has_prefix(variable, "PVM_EXPORT="))
            words_add(variables, variable);
}
