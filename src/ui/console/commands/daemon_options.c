/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares options with the settings in the report of a daemon (pvmd/tasks/look.c). */
#include "console/commands/daemon_options.h"

#include "base/str.h"
#include "console/common/inquire.h"
#include "console/common/out.h"
#include "settings/settings.h"

#include "pvm3.h"

#include <stdlib.h>
#include <string.h>

#define REMEDY "; end that daemon with `pvm halt`, or set PVM_VMID for a second virtual machine"

/* Whole words come first: -sz is not -s with a value. */
static const struct option {
    const char *word;
    const char *fact;
    enum setting setting; /* for which it stands; SETTING_COUNT = none */
    const char *pool;     /* that it asks for besides; NULL = none */
} options[] = {
    {"--slurm", "size", SETTING_PVM_SIZE, "slurm"},
    {"-sz", "size", SETTING_PVM_SIZE, NULL},
    {"-pn", "partition", SETTING_PVM_PARTITION, NULL},
    {"-pool", "pool", SETTING_PVM_POOL, NULL},
    {"-policy", "policy", SETTING_PVM_POLICY, NULL},
    {"-n", "host", SETTING_COUNT, NULL},
    {"-v", "vmid", SETTING_PVM_VMID, NULL},
    {"-e", "seal", SETTING_PVM_SEAL, NULL},
    {"-P", "ports", SETTING_PVM_PORTS, NULL},
    {"-a", "dead_after", SETTING_PVM_DEAD_AFTER, NULL},
    {"-d", "debug", SETTING_PVMDDEBUG, NULL},
};

/* The value of an option of one letter may be attached. */
static const struct option *option_find(const char *word)
{
    for (size_t i = 0; i < ARRAY_LEN(options); i++) {
        const char *name = options[i].word;
        if (name[2] ? str_equal(word, name) : str_has_prefix(word, name))
            return &options[i];
    }
    return NULL;
}

bool daemon_option_is_known(const char *word)
{
    return option_find(word) != NULL;
}

bool daemon_option_has_value(const char *word)
{
    const struct option *option = option_find(word);
    return option && str_equal(word, option->word) && !str_equal(word, "-d");
}

static bool option_holds(const struct option *option, const char *value, struct facts *facts)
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
        const struct option *option = option_find(word);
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
    struct pvmhostinfo *hosts;
    int count = 0;
    pvm_config(&count, NULL, &hosts);
    for (int i = 0; i < count; i++)
        if (strstr(hosts[i].hi_arch, "MPP"))
            return true;
    return false;
}

/* Options go before variables, so -pool none has been checked as an option. */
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
    struct facts facts;
    const char *report = inquire("pvm", "host", pvm_tidtohost(tid), 0, "");
    facts_init(&facts);
    const bool holds = report && facts_next(&facts, &report) && words_hold(argc, argv, &facts);
    facts_fini(&facts);
    return holds;
}
