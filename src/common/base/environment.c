/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides for each variable whether the client's or the worker's value holds. */
#include "base/environment.h"

#include <string.h>

/* Names between blanks. One that ends with * stands for all that begin so. */
static const char of_task[] =
    "PVMSOCK PVMEPID PVMCTX PVMPROXIED PVMSPAWNWD PVMD_PROFILE_* PVM_ARCH PVM_NODE* PVM_TID "
    "PVM_TMP PVM_VMID PWD PVMOWNER PVMLOGIN PVMFIRST PVMAGENT PVMNOJOB PVM_HOST_* "
    "PVMCHECKPOINT PVMFOLDER* PVMCALLERSLOTS PVMCALLERBUILD PVMHOOK*";
static const char of_node[] =
    "HOSTNAME TMPDIR SLURM_* SLURMD_* SRUN_* PBS_* LSB_* SGE_* PMI_* PMIX_* SLINGSHOT_* "
    "CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES HIP_VISIBLE_DEVICES GPU_DEVICE_ORDINAL "
    "ZE_AFFINITY_MASK";
static const char of_host[] =
    "PVM* HOME USER LOGNAME SHELL MAIL OLDPWD SHLVL _ HOST HOSTTYPE MACHTYPE OSTYPE "
    "TMP TEMP TEMPDIR DISPLAY WAYLAND_DISPLAY XAUTHORITY WINDOWID SSH_* SUDO_* XDG_* DBUS_* "
    "KRB5CCNAME GPG_AGENT_INFO GPG_TTY TMUX TMUX_PANE STY WSL_* INVOCATION_ID JOURNAL_STREAM "
    "NOTIFY_SOCKET http_proxy https_proxy all_proxy no_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY "
    "NO_PROXY";
static const char of_program[] = "PVM_COPIES PVM_RECOVERIES"; /* despite PVM* */
static const char of_locale[] = "LANG LANGUAGE LC_*";

static bool is_among(const char *names, const char *variable)
{
    const size_t length = strcspn(variable, "=");
    for (const char *name = names; name && *name; name += strspn(name, " ")) {
        const size_t size = strcspn(name, " ");
        const bool is_prefix = size > 0 && name[size - 1] == '*';
        const size_t compared = is_prefix ? size - 1 : size;
        if ((is_prefix || size == length) && strncmp(name, variable, compared) == 0)
            return true;
        name += size;
    }
    return false;
}

/* The value that |list| has for the name of |variable|, or NULL. */
static const char *value_in(const char *const *list, const char *variable)
{
    const size_t length = strcspn(variable, "=");
    for (; *list; list++)
        if (strncmp(*list, variable, length) == 0 && (*list)[length] == '=')
            return *list + length + 1;
    return NULL;
}

bool environment_is_of_locale(const char *variable)
{
    return is_among(of_locale, variable);
}

bool environment_is_of_task(const char *variable)
{
    return is_among(of_task, variable);
}

bool environment_is_of_node(const char *variable)
{
    return is_among(of_task, variable) || is_among(of_node, variable);
}

bool environment_is_of_host(const char *variable)
{
    return environment_is_of_node(variable) ||
           (is_among(of_host, variable) && !is_among(of_program, variable));
}

static void add_path(struct strbuf *merged, const char *const parts[3])
{
    const char *before = "PATH=";
    for (size_t i = 0; i < 3; i++) {
        if (parts[i] && *parts[i]) {
            strbuf_addf(merged, "%s%s", before, parts[i]);
            before = ":";
        }
    }
    if (*before == ':')
        strbuf_add(merged, "", 1);
}

/* With SSH_CLIENT and no SHLVL of at least 1, bash takes itself for the shell of an ssh login, and
 * reads ~/.bashrc even for `bash -c`. Such an environment needs SHLVL=1. */
static bool needs_level(const char *const *login)
{
    const char *level = value_in(login, "SHLVL");
    return (value_in(login, "SSH_CLIENT") || value_in(login, "SSH2_CLIENT")) &&
           (!level || *level < '1' || *level > '9');
}

void environment_merge(struct strbuf *merged, const char *const *brought, const char *const *own,
                       unsigned flags)
{
    const bool is_here = flags & ENVIRONMENT_SAME_COMPUTER;
    const bool is_whole = *brought && !(flags & ENVIRONMENT_PARTIAL);
    const bool has_profile = !(flags & ENVIRONMENT_NO_PROFILE);
    const char *profile = has_profile ? value_in(own, ENVIRONMENT_PROFILE_NAMES) : NULL;
    bool (*const is_kept)(const char *) = is_here ? environment_is_of_task : environment_is_of_host;
    const bool sets_level = needs_level(is_here ? brought : own);
    const char *const made = sets_level ? "PATH SHLVL" : "PATH";
    for (const char *const *next = brought; *next; next++)
        if (!is_among(made, *next) && !is_kept(*next) && !is_among(profile, *next))
            strbuf_add(merged, *next, strlen(*next) + 1);
    for (const char *const *next = own; *next; next++) {
        const bool fills_gap = !is_here && !value_in(brought, *next) &&
                               !(is_whole && environment_is_of_locale(*next));
        if (!is_among(made, *next) && (is_kept(*next) || is_among(profile, *next) || fills_gap))
            strbuf_add(merged, *next, strlen(*next) + 1);
    }
    if (sets_level)
        strbuf_add(merged, "SHLVL=1", sizeof("SHLVL=1"));
    const char *const path[] = {
        has_profile ? value_in(own, ENVIRONMENT_PROFILE_PATH) : NULL, value_in(brought, "PATH"),
        !is_here || is_among(profile, "PATH") ? value_in(own, "PATH") : NULL};
    add_path(merged, path);
}

const char *environment_value(const char *const *list, const char *prefix)
{
    for (; list && *list; list++)
        if (str_has_prefix(*list, prefix))
            return *list + strlen(prefix);
    return NULL;
}
