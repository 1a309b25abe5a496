/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides for each variable whether the client's or the worker's value holds. */
#include "base/environment.h"

#include "base/names.h"
#include "base/program.h"

#include <string.h>

#define THRESHOLDS_OF_HOSTS "PVMTHRESHOLDS" /* python/pvm/_admission/_thresholds.py */

/* A name that ends with * stands for all that begin so. */
static const char *const *const of_task = NAMES(
    "PVMSOCK", "PVMEPID", "PVMCTX", "PVMPROXIED", "PVMSPAWNWD", "PVMD_PROFILE_*", "PVM_ARCH",
    "PVM_NODE*", "PVM_TID", "PVM_TMP", "PVM_VMID", "PWD", "PVMOWNER", "PVMAGENT", "PVMNOJOB",
    "PVM_HOST_*", "PVMCHECKPOINT", "PVMFOLDER*", "PVMHOOK*", "PVMRANK*", (THRESHOLDS_OF_HOSTS));
static const char *const *const of_node = NAMES(
    "HOSTNAME", "TMPDIR", "SLURM_*", "SLURMD_*", "SRUN_*", "PBS_*", "LSB_*", "SGE_*", "PMI_*",
    "PMIX_*", "SLINGSHOT_*", "CUDA_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES",
    "GPU_DEVICE_ORDINAL", "ZE_AFFINITY_MASK");
static const char *const *const of_host = NAMES(
    "PVM*", "HOME", "USER", "LOGNAME", "SHELL", "MAIL", "OLDPWD", "SHLVL", "_", "HOST", "HOSTTYPE",
    "MACHTYPE", "OSTYPE", "TMP", "TEMP", "TEMPDIR", "DISPLAY", "WAYLAND_DISPLAY", "XAUTHORITY",
    "WINDOWID", "SSH_*", "SUDO_*", "XDG_*", "DBUS_*", "KRB5CCNAME", "GPG_AGENT_INFO", "GPG_TTY",
    "TMUX", "TMUX_PANE", "STY", "WSL_*", "INVOCATION_ID", "JOURNAL_STREAM", "NOTIFY_SOCKET",
    "http_proxy", "https_proxy", "all_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY",
    "NO_PROXY");
static const char *const *const of_program = NAMES("PVM_COPIES",
                                                   "PVM_RECOVERIES"); /* despite PVM* */
static const char *const *const of_locale = NAMES("LANG", "LANGUAGE", "LC_*");
static const char *const *const of_search = NAMES("LD_LIBRARY_PATH", "PYTHONPATH", "MODULEPATH",
                                                  "LOCPATH");

/* Narrow on purpose: PAD_TOKEN and SORT_KEY are settings. An ending also matches a whole name. */
static const char *const *const secret_endings = NAMES(
    "_SECRET", "_SECRET_KEY", "_SECRET_ACCESS_KEY", "_PRIVATE_KEY", "_API_KEY", "_APIKEY",
    "_API_TOKEN", "_ACCESS_TOKEN", "_AUTH_TOKEN", "_SESSION_TOKEN", "_REFRESH_TOKEN", "_BOT_TOKEN",
    "_PASSWORD", "_PASSWD", "_PASSPHRASE");
static const char *const *const secret_names = NAMES(
    "GITHUB_TOKEN", "GH_TOKEN", "GITLAB_TOKEN", "CI_JOB_TOKEN", "NPM_TOKEN", "HF_TOKEN",
    "HUGGING_FACE_HUB_TOKEN", "VAULT_TOKEN", "AZURE_STORAGE_KEY", "PGPASSWORD", "MYSQL_PWD",
    "SSHPASS");
#define WITHHELD "PVM has not sent this secret; it needs "

/* |name| has |size| bytes. */
static bool has_name(const char *variable, const char *name, size_t size)
{
    if (size > 0 && name[size - 1] == '*')
        return strncmp(name, variable, size - 1) == 0;
    return size == strcspn(variable, "=") && strncmp(name, variable, size) == 0;
}

static bool is_among(const char *const *names, const char *variable)
{
    while (*names && !has_name(variable, *names, strlen(*names)))
        names++;
    return *names != NULL;
}

/* |profile| is NULL, or the value of ENVIRONMENT_PROFILE_NAMES. */
static bool is_in_profile(const char *profile, const char *variable)
{
    for (const char *name = profile; name && *name; name += strspn(name, " ")) {
        const size_t size = strcspn(name, " ");
        if (has_name(variable, name, size))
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

bool environment_is_of_profile(const char *const *own, const char *variable)
{
    return is_in_profile(value_in(own, ENVIRONMENT_PROFILE_NAMES), variable);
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

/* ---- secrets ---- */

static bool has_secret_ending(const char *variable, size_t length)
{
    for (const char *const *next = secret_endings; *next; next++) {
        const char *ending = length + 1 == strlen(*next) ? *next + 1 : *next;
        const size_t size = strlen(ending);
        if (size <= length && strncmp(variable + length - size, ending, size) == 0)
            return true;
    }
    return false;
}

/* USE_PASSWORD=no is a switch. */
bool environment_is_secret(const char *variable)
{
    const size_t length = strcspn(variable, "=");
    if (is_one_of(variable + length, NAMES("=", "=0", "=1", "=no", "=yes", "=off", "=on", "=false",
                                           "=true", "=False", "=True", "=FALSE", "=TRUE")))
        return false;
    return is_among(secret_names, variable) || has_secret_ending(variable, length);
}

bool environment_is_named_in(const char *variable, const char *text)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
    for (size_t size; *(text += strcspn(text, letters)); text += size) {
        size = strspn(text, letters);
        if (has_name(variable, text, size))
            return true;
    }
    return false;
}

void environment_add_withheld(struct strbuf *list, const char *variable, const char *option)
{
    const int length = (int)strcspn(variable, "=");
    strbuf_addf(list, "%.*s=" WITHHELD "%s%.*s%c", length, variable, option, length, variable, 0);
}

bool environment_is_withheld(const char *variable)
{
    return str_has_prefix(variable + strcspn(variable, "="), "=" WITHHELD);
}

/* ---- lists of folders ---- */

static const char system_folders[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
static const char main_folders[] = "/usr/bin:/bin";

static bool has_folder(const char *list, const char *folder, size_t length)
{
    for (const char *at = list;; at++) {
        const size_t size = strcspn(at, ":");
        if (size == length && strncmp(at, folder, length) == 0)
            return true;
        at += size;
        if (!*at)
            return false;
    }
}

/* The length of the part of |list| before the first of the folders |stops|, without its colon. */
static size_t length_before(const char *list, const char *stops)
{
    for (const char *at = list;; at++) {
        const size_t length = strcspn(at, ":");
        if (has_folder(stops, at, length))
            return at == list ? 0 : (size_t)(at - list) - 1;
        at += length;
        if (!*at)
            return strlen(list);
    }
}

size_t environment_front_length(const char *path)
{
    return length_before(path, system_folders);
}

/* Appends those of the folders in the first |length| bytes of |more| that |list| lacks. Each gets a
 * colon before it, because an empty name is a folder too. */
static void add_folders(struct strbuf *list, const char *more, size_t length)
{
    for (size_t at = 0, size; length > 0 && at <= length; at += size + 1) {
        size = strcspn(more + at, ":");
        if (list->length == 0 || !has_folder(list->text + 1, more + at, size))
            strbuf_addf(list, ":%.*s", (int)size, more + at);
    }
}

/* Frees the |list| of add_folders(). */
static void add_list(struct strbuf *merged, const char *variable, struct strbuf *list)
{
    strbuf_addf(merged, "%.*s=%s%c", (int)strcspn(variable, "="), variable,
                list->length > 0 ? list->text + 1 : "", 0);
    merged->failed |= list->failed;
    strbuf_fini(list);
}

static const char *folders_in(const char *const *list, const char *variable)
{
    const char *value = value_in(list, variable);
    return value ? value : "";
}

static void add_users_front(struct strbuf *list, const char *path)
{
    for (size_t at = 0, size, end = length_before(path, main_folders); at < end; at += size + 1) {
        size = strcspn(path + at, ":");
        if (!has_folder(system_folders, path + at, size))
            add_folders(list, path + at, size);
    }
}

static void add_path(struct strbuf *merged, const char *front, const char *brought, const char *own,
                     bool is_here)
{
    struct strbuf list = {0};
    add_folders(&list, front, strlen(front));
    if (!is_here) {
        add_users_front(&list, brought);
        add_folders(&list, own, length_before(own, main_folders));
    }
    add_folders(&list, brought, strlen(brought));
    add_folders(&list, own, strlen(own));
    if (*brought || *own)
        add_list(merged, "PATH", &list);
    strbuf_fini(&list);
}

/* Appends |variable|. If it lists folders, those that it has among |others| follow its own. */
static void add_variable(struct strbuf *merged, const char *variable, const char *const *others)
{
    const char *more = others && is_among(of_search, variable) ? folders_in(others, variable) : "";
    const char *equals = strchr(variable, '=');
    struct strbuf list = {0};
    if (!*more || !equals) {
        strbuf_add(merged, variable, strlen(variable) + 1);
        return;
    }
    add_folders(&list, equals + 1, strlen(equals + 1));
    add_folders(&list, more, strlen(more));
    add_list(merged, variable, &list);
}

/* ---- merging ---- */

/* With SSH_CLIENT and no SHLVL of at least 1, bash takes itself for the shell of an ssh login, and
 * reads ~/.bashrc even for `bash -c`. Such an environment needs SHLVL=1. */
static bool needs_level(const char *const *login)
{
    const char *level = value_in(login, "SHLVL");
    return (value_in(login, "SSH_CLIENT") || value_in(login, "SSH2_CLIENT")) &&
           (!level || *level < '1' || *level > '9');
}

/* True if the worker keeps its own |variable|, even without a profile. */
static bool is_kept(const char *variable, unsigned flags)
{
    if (flags & ENVIRONMENT_ONLY_PROFILE)
        return false;
    return flags & ENVIRONMENT_SAME_COMPUTER ? environment_is_of_task(variable)
                                             : environment_is_of_host(variable);
}

void environment_merge(struct strbuf *merged, const char *const *brought, const char *const *own,
                       unsigned flags)
{
    const bool is_here = flags & ENVIRONMENT_SAME_COMPUTER;
    const bool is_whole = *brought && !(flags & ENVIRONMENT_PARTIAL);
    const bool has_profile = !(flags & ENVIRONMENT_NO_PROFILE);
    const char *profile = has_profile ? value_in(own, ENVIRONMENT_PROFILE_NAMES) : NULL;
    const char *joined = value_in(own, ENVIRONMENT_PROFILE_JOINED);
    const bool sets_level = needs_level(is_here ? brought : own);
    const char *const *made = sets_level ? NAMES("PATH", "SHLVL") : NAMES("PATH");
    for (const char *const *next = brought; *next; next++)
        if (!is_among(made, *next) && !is_kept(*next, flags) && !is_in_profile(profile, *next) &&
            !(environment_is_withheld(*next) && value_in(own, *next)))
            add_variable(merged, *next, is_here ? NULL : own);
    for (const char *const *next = own; *next; next++) {
        const char *given = value_in(brought, *next);
        const bool fills_gap = given ? str_has_prefix(given, WITHHELD)
                                     : !is_here && !(is_whole && environment_is_of_locale(*next));
        if (!is_among(made, *next) &&
            (is_kept(*next, flags) || is_in_profile(profile, *next) || fills_gap))
            add_variable(merged, *next, is_in_profile(joined, *next) ? brought : NULL);
    }
    if (sets_level)
        strbuf_add(merged, "SHLVL=1", sizeof("SHLVL=1"));
    const char *path = folders_in(brought, "PATH");
    if (!is_here || is_in_profile(profile, "PATH"))
        add_path(merged, has_profile ? folders_in(own, ENVIRONMENT_PROFILE_PATH) : "", path,
                 folders_in(own, "PATH"), is_here);
    else if (*path)
        strbuf_addf(merged, "PATH=%s%c", path, 0);
}

const char *environment_value(const char *const *list, const char *prefix)
{
    for (; list && *list; list++)
        if (str_has_prefix(*list, prefix))
            return *list + strlen(prefix);
    return NULL;
}
