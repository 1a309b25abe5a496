/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the pool's settings from options and environment variables. */
#include "pvmd/state/poolconf.h"

#include "settings/daemon_option.h"
#include "settings/settings.h"
#include "system/capture.h"

#include <stdlib.h>

/* In the order of settings.def. */
static const char *const providers[] = {"local", "slurm", "command", "none"};

int config_fail(char *error, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    str_format_args(error, CONFIG_ERROR_BYTES, format, args);
    va_end(args);
    return -1;
}

/* ---- options and variables ---- */

/* Takes |setting| from the |text| of an |option|, or from the environment if both are NULL. */
static int take_setting(struct pool_settings *settings, enum setting setting, const char *option,
                        const char *text, char *error)
{
    struct setting_value value;
    if (settings_require(setting, option, text, &value, error) < 0)
        return -1;
    if (setting == SETTING_PVM_POOL && value.is_set)
        settings->provider = providers[(int)value.number];
    else if (setting == SETTING_PVM_POLICY && value.is_set)
        settings->policy = pool_policy_find(value.word);
    else if (setting == SETTING_PVM_SIZE || setting == SETTING_NX_DFLT_SIZE)
        settings->size = (uint32_t)value.number;
    else if (setting == SETTING_PVM_PARTITION || setting == SETTING_NX_DFLT_PART)
        settings->partition = value.text;
    else if (setting == SETTING_PVM_CUBES_MAX)
        settings->cubes_max = (uint32_t)value.number;
    else if (setting == SETTING_PVM_PARTITION_MIN)
        settings->partition_min = (uint32_t)value.number;
    else if (setting == SETTING_PVM_NODE_TASKS)
        settings->node_tasks = (uint32_t)value.number;
    else if (setting == SETTING_PVM_QUEUE_WAIT)
        settings->queue_wait_s = value.number;
    else if (setting == SETTING_PVM_FABRIC && value.is_set)
        str_copy(settings->fabric, sizeof(settings->fabric), setting_text(setting, &value));
    return 0;
}

bool poolconf_is_option(const char *word)
{
    const struct daemon_option *option = daemon_option_find(word);
    return option && option->word[2];
}

int poolconf_option(struct pool_settings *settings, const char *word, const char *value,
                    char error[CONFIG_ERROR_BYTES])
{
    const struct daemon_option *option = daemon_option_find(word);
    if (option->pool) {
        settings->provider = option->pool;
        settings->needs_slurm = true;
    }
    if (value && *value)
        return take_setting(settings, option->setting, word, value, error);
    return config_fail(error, "%s: a value is missing", word);
}

/* True if an option or a newer variable has been given in place of the variable |setting|. */
static bool is_replaced(const struct pool_settings *settings, enum setting setting)
{
    if (setting == SETTING_PVM_SIZE || setting == SETTING_NX_DFLT_SIZE)
        return settings->size;
    if (setting == SETTING_PVM_PARTITION || setting == SETTING_NX_DFLT_PART)
        return settings->partition;
    return (setting == SETTING_PVM_POOL && settings->provider) ||
           (setting == SETTING_PVM_POLICY && settings->policy);
}

static int read_variables(struct pool_settings *settings, char *error)
{
    static const enum setting all[] = {
        SETTING_PVM_POOL,      SETTING_PVM_POLICY,        SETTING_PVM_SIZE,
        SETTING_NX_DFLT_SIZE,  SETTING_PVM_PARTITION,     SETTING_NX_DFLT_PART,
        SETTING_PVM_CUBES_MAX, SETTING_PVM_PARTITION_MIN, SETTING_PVM_NODE_TASKS,
        SETTING_PVM_QUEUE_WAIT};
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        if (!is_replaced(settings, all[i]) && take_setting(settings, all[i], NULL, NULL, error) < 0)
            return -1;
    return 0;
}

/* ---- the provider ---- */

static const char *get_variable(const char *name)
{
    const char *value = getenv(name);
    return value && *value ? value : NULL;
}

/* Slurm's commands alone are no cluster: a configuration must be there, too. A site may publish it
 * in the DNS, where sinfo looks. That can take long, so it is asked only if Slurm |is_needed|. */
static bool has_slurm(bool is_needed)
{
    static const char script[] =
        "env | grep -q ^PATH= && top=$(command -v salloc) || exit; top=${top%/*}/..\n"
        "for file in /etc/slurm /etc/slurm-llnl /run/slurm/conf \"$top/etc\" \"$top/etc/slurm\"\n"
        "do [ -e \"$file/slurm.conf\" ] && exit; done\n"
        "[ \"$SLURM_CONF$SLURM_CONF_SERVER\" ] || { [ \"$0\" ] && sinfo --version > /dev/null; }";
    const char *const argv[] = {"/bin/sh", "-c", script, is_needed ? "needed" : "", NULL};
    struct capture probe = {(char *const *)argv, true, .output = &(struct strbuf){0}};
    return capture_run(&probe) == 0 && probe.wait_status == 0;
}

static void choose_provider(struct pool_settings *settings)
{
    /* Slurm sets this on nodes only; salloc runs its command where it was called. */
    const char *here = get_variable("SLURMD_NODENAME");
    const bool is_only_node =
        settings->job.count == 1 && here && slurm_job_node(&settings->job, here);
    if (settings->partition || (settings->job.count && !is_only_node))
        settings->provider = "slurm";
    else if (settings->policy || settings->size)
        settings->provider = !get_variable("SLURM_JOB_ID") && has_slurm(false) ? "slurm" : "local";
    else
        settings->is_only_node = is_only_node;
}

/* Refuses an option that has no effect with the chosen pool. A variable is no error, since it may
 * be set for other starts. So this runs before read_variables(). */
static int check_options(const struct pool_settings *settings, char *error)
{
    const struct setting_value pool =
        setting_parse(SETTING_PVM_POOL, settings_text(SETTING_PVM_POOL));
    const char *provider = settings->provider ? settings->provider : pool.word;
    const bool has_none = str_equal(provider, "none");
    const bool is_local = str_equal(provider, "local");
    const char *idle;
    if (settings->partition && (has_none || is_local))
        idle = "-pn";
    else if (settings->size && has_none)
        idle = "the number of nodes";
    else if (settings->policy && has_none)
        idle = "-policy";
    else
        return 0;
    return config_fail(
        error, "%s cannot take effect with the pool \"%s\" (-pool, PVM_POOL); leave one out", idle,
        provider);
}

int poolconf_finish(struct pool_settings *settings, bool is_new_host,
                    char error[CONFIG_ERROR_BYTES])
{
    if (check_options(settings, error) < 0 || read_variables(settings, error) < 0)
        return -1;
    if (settings->needs_slurm && !has_slurm(true))
        return config_fail(
            error, is_new_host
                       ? "slurm= finds no Slurm on this host; name the cluster's login host, "
                         "or add Slurm's commands to PATH in ~/.pvmprofile there"
                       : "--slurm: this computer has no Slurm; name the cluster's login host "
                         "instead, as in -S 'login slurm=8', or add Slurm's commands to PATH");
    /* A host added inside a job runs on one of its nodes and must not claim the others. */
    if (!is_new_host && slurm_job_read(&settings->job, getenv) < 0)
        return config_fail(
            error,
            "SLURM_JOB_NODELIST is not a list of at most %d nodes such as n[1-4],m7; leave "
            "it as Slurm sets it",
            POOL_NODES_MAX);
    if (!settings->provider)
        choose_provider(settings);
    if (!settings->provider || str_equal(settings->provider, "none")) {
        settings->provider = NULL;
        return 0;
    }
    if (!settings->policy)
        settings->policy = pool_policy_find("nodes");
    settings->is_given = str_equal(settings->provider, "slurm") && settings->job.count &&
                         !settings->partition && !settings->policy->takes_parts;
    return take_setting(settings, SETTING_PVM_FABRIC, NULL, NULL, error);
}
