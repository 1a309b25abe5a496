/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares options with the settings in the report of a daemon (pvmd/tasks/look.c). */
#include "console/commands/daemon_options.h"

#include "base/str.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "publish/host_table.h"
#include "settings/settings.h"

#include "pvm3.h"

#include <string.h>

#define REMEDY "; end that daemon with `pvm halt`, or set PVM_VMID for a second virtual machine"

bool daemon_option_has_value(const char *word)
{
    const struct daemon_option *option = daemon_option_find(word);
    return option && str_equal(word, option->word) && !str_equal(word, "-d");
}

static bool option_holds(const struct daemon_option *option, const char *value, struct facts *facts)
{
    if (!option || !*value)
        return false;
    if (option->pool && !str_equal(option->pool, facts_text(facts, "pool", "")))
        return false;
    const char *text = facts_text(facts, option->fact, NULL);
    if (option->setting == SETTING_COUNT)
        return text && str_equal(value, text);
    struct setting_value asked = setting_parse(option->setting, value);
    if (!asked.is_set)
        return false;
    if (text)
        return str_equal(setting_text(option->setting, &asked), text);
    const double number = facts_number(facts, option->fact, -1);
    return asked.number > number - 1e-5 && asked.number < number + 1e-5;
}

static bool words_hold(int argc, char **argv, struct facts *facts)
{
    for (int i = 0; i < argc; i++) {
        const char *word = argv[i];
        const struct daemon_option *option = daemon_option_find(word);
        const char *next = daemon_option_has_value(word) && i + 1 < argc ? argv[++i] : "";
        const char *value = *next || !option ? next : word + strlen(option->word);
        if (*word != '-' || option_holds(option, value, facts))
            continue;
        out_explain("%s%s%s cannot take effect, because a daemon runs already without it" REMEDY,
                    word, *next ? " " : "", next);
        return false;
    }
    return true;
}

/* Returns the name of a variable that would give a new daemon compute nodes, or NULL. */
static const char *variable_for_nodes(void)
{
    static const enum setting all[] = {SETTING_PVM_POOL,     SETTING_PVM_POLICY,
                                       SETTING_PVM_SIZE,     SETTING_PVM_PARTITION,
                                       SETTING_NX_DFLT_SIZE, SETTING_NX_DFLT_PART};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        const struct setting_value value = setting_parse(all[i], settings_text(all[i]));
        if (value.is_set || value.is_bad)
            return i == 0 && str_equal(value.word, "none") ? NULL : setting_name(all[i]);
    }
    return NULL;
}

static bool has_nodes(void)
{
    HOST_TABLE_EACH(host)
        if (strstr(host->hi_arch, "MPP"))
            return true;
    return false;
}

/* With the option -pool the variables do not count, and words_hold() checks that option. */
static bool variables_hold(int argc, char **argv)
{
    const char *name = variable_for_nodes();
    for (int i = 0; i < argc; i++)
        if (str_equal(argv[i], "-pool"))
            return true;
    if (!name || has_nodes())
        return true;
    out_explain("%s cannot take effect, because a daemon runs already without compute nodes" REMEDY,
                name);
    return false;
}

static bool has_option(int argc, char **argv)
{
    for (int i = 0; i < argc; i++)
        if (*argv[i] == '-')
            return true;
    return false;
}

bool daemon_options_hold(int tid, int argc, char **argv, bool starts_tasks)
{
    if (starts_tasks && !variables_hold(argc, argv))
        return false;
    if (!has_option(argc, argv))
        return true;
    struct facts facts = {0};
    const char *report = inquire("pvm", "host", pvm_tidtohost(tid), 0, "");
    const bool holds = report && facts_next(&facts, &report) && words_hold(argc, argv, &facts);
    facts_fini(&facts);
    return holds;
}
