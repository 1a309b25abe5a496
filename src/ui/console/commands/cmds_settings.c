/* SPDX-License-Identifier: BSD-3-Clause */
/* The command settings: the values in force here and in the daemon, bad values, and typos. */
#include "console/commands/cmds.h"

#include "base/str.h"
#include "run/util/spelling.h"
#include "settings/settings.h"

#include <string.h>

/* The original's library has no such function, and this console works with it too. */
#pragma weak pvm_inquire

extern char **environ;

_Static_assert((int)SETTING_PVMSOCK <= FACTS_MAX, "a record holds all settings of users");

static const struct {
    const char *sentence, *page;
} manual[] = {
#define SETTING(name, type, standard, flags, sentence, page) {sentence, page},
#define GIVEN(name, sentence) {sentence, ""},
#include "base/settings.def"
};

const char *setting_of_users(int index)
{
    const bool is_known = index < SETTING_COUNT && !setting_has(index, SETTING_GIVEN);
    return is_known ? setting_name(index) : NULL;
}

/* Returns the daemon's record, or NULL if none runs or it cannot tell. */
static struct facts *ask_daemon(const struct console *console, struct facts *facts)
{
    char topic[] = "settings", *text = NULL;
    if (console->tid <= 0)
        return NULL;
    const int host = pvm_tidtohost(console->tid);
    const int status = pvm_inquire ? pvm_inquire(topic, host, 0, &text) : PvmNotImpl;
    const char *report = text;
    if (status >= 0 && report && facts_next(facts, &report))
        return facts;
    if (status == PvmNotFound || status == PvmNotImpl)
        out_explain("the running daemon is too old to tell its settings, which may differ");
    else
        out_explain("the daemon does not tell its settings: %s", pvm_text(status));
    return NULL;
}

static void show_value(enum setting setting, const char *from, const char *value)
{
    out_row();
    out_text("name", "%-20s", setting_name(setting));
    out_text("from", " %-12s", from);
    out_text("value", " %s", value);
    out_row_end();
}

static void explain_bad(enum setting setting, const char *text, bool is_refused)
{
    char words[SETTING_COMPLAINT_BYTES];
    if (is_refused)
        setting_complain(setting, NULL, text, words);
    else
        setting_warn(setting, text, words);
    out_explain("%s%s", words, is_refused ? "; a daemon refuses it" : "");
}

/* Returns 1 if the value is bad. |daemon| may be NULL. */
static int show(enum setting setting, struct facts *daemon)
{
    const char *text = settings_text(setting);
    struct setting_value own = setting_parse(setting, text);
    const char *value = setting_text(setting, &own);
    const char *from = own.is_set ? "environment" : "default";
    show_value(setting, text && setting_has(setting, SETTING_IGNORED) ? "ignored" : from, value);
    if (daemon) {
        struct setting_value theirs = setting_parse(
            setting, facts_text(daemon, setting_name(setting), NULL));
        if (!str_equal(setting_text(setting, &theirs), value))
            show_value(setting, "daemon", setting_text(setting, &theirs));
    }
    if (own.is_bad || own.is_capped)
        explain_bad(setting, text, own.is_bad && setting_has(setting, SETTING_REFUSED));
    return own.is_bad;
}

static void describe(enum setting setting)
{
    char allowed[SETTING_COMPLAINT_BYTES];
    struct setting_value standard = setting_parse(setting, NULL);
    const char *page = manual[setting].page;
    setting_allowed(setting, allowed, sizeof(allowed));
    out_head("    %s\n    Allowed: %s. Default: %s. See %s.\n", manual[setting].sentence, allowed,
             setting_text(setting, &standard), *page ? page : "pvm-settings(7)");
}

static const char *nearest_to(const char *name)
{
    struct spelling spelling = {.typed = name};
    for (int i = 0; setting_of_users(i); i++)
        spelling_offer(&spelling, setting_of_users(i));
    return spelling.nearest;
}

static void explain_unknown(const char *name, const char *complaint)
{
    const char *nearest = nearest_to(name);
    out_explain("%s %s; %s%s%s", name, complaint, nearest ? "did you mean " : "see ",
                nearest ? nearest : "pvm-settings(7)", nearest ? "?" : "");
}

/* Shows no value, because that of an unknown variable may be a secret. The private variables that
 * a task inherits do not begin with PVM_. */
static void explain_typos(void)
{
    for (char **variable = environ; variable && *variable; variable++) {
        char name[SETTING_WORD_BYTES];
        const size_t length = strcspn(*variable, "=");
        if (!str_has_prefix(*variable, "PVM_") || setting_find(*variable, length) != SETTING_COUNT)
            continue;
        str_format(name, sizeof(name), "%.*s", (int)length, *variable);
        explain_unknown(name, "is set, but PVM does not read it");
    }
}

static int show_named(const char *name, struct facts *daemon)
{
    const enum setting setting = setting_find(name, strlen(name));
    if (setting == SETTING_COUNT) {
        explain_unknown(name, "is not a setting");
        return 1;
    }
    if (setting_has(setting, SETTING_GIVEN)) {
        out_explain("%s is not a setting, because PVM sets it. %s", name, manual[setting].sentence);
        return 1;
    }
    const int status = show(setting, daemon);
    describe(setting);
    return status;
}

int command_settings(struct console *console, int argc, char **argv)
{
    struct facts facts = {0};
    int status = 0;
    struct facts *daemon = ask_daemon(console, &facts);
    out_head("%-20s %-12s %s\n", "NAME", "FROM", "VALUE");
    out_list("settings");
    for (int i = 1; i < argc; i++)
        status |= show_named(argv[i], daemon);
    for (int i = 0; argc == 1 && setting_of_users(i); i++)
        status |= show(i, daemon);
    out_list_end();
    explain_typos();
    facts_fini(&facts);
    return status;
}
