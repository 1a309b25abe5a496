/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm-files(7) has these lists in words. */
#include "run/verdict/ownership.h"

#include "base/names.h"
#include "base/program.h"
#include "run/util/tree.h"
#include "system/file.h"

#include <fnmatch.h>
#include <pwd.h>
#include <unistd.h>

/* Each pattern stands for all below it too. */
static const char *const *const of_host = NAMES(
    /* shells */
    ".profile", ".bash*", ".z*", ".cshrc", ".tcshrc", ".kshrc", ".login", ".logout", ".inputrc",
    ".config/fish",
    /* the traces that a login leaves */
    ".*history", ".*hst", ".*-hsts", ".viminfo", ".Xauthority", ".ICEauthority", ".rnd",
    ".config/user-dirs.*", ".config/fontconfig", ".fonts.conf", ".config/go/telemetry",
    /* installed software, and where it is */
    "R", "micromamba", "mini*[0-9]", "mambaforge", "anaconda[0-9]", ".condarc", ".mambarc",
    ".config/conda", ".config/mamba", ".config/uv/uv-receipt.json", "snap",
    /* PVM */
    ".pvm*", ".config/pvm", "pvm-work");

static bool matches_any(const char *const *patterns, const char *name)
{
    char part[PATH_BYTES];
    for (const char *end = name; *end;) {
        end += 1 + strcspn(end + 1, "/");
        str_format(part, sizeof(part), "%.*s", (int)(end - name), name);
        for (const char *const *pattern = patterns; *pattern; pattern++)
            if (fnmatch(*pattern, part, FNM_PATHNAME) == 0)
                return true;
    }
    return false;
}

enum home_owner ownership_in_home(const char *name, bool is_directory)
{
    if (matches_any(of_host, name))
        return HOME_HOSTS;
    if (*name != '.')
        return HOME_USERS;
    if (str_has_prefix(name, ".config/"))
        return HOME_SETTING;
    return is_directory || strchr(name, '/') ? HOME_HOSTS : HOME_SETTING;
}

static bool lies_in_any(const char *path, const char *const *directories)
{
    while (*directories && !path_lies_in(path, *directories))
        directories++;
    return *directories != nullptr;
}

const char *ownership_temporary_root(const char *path)
{
    if (path_lies_in(path, "/tmp"))
        return "/tmp";
    return path_lies_in(path, "/var/tmp") ? "/var/tmp" : nullptr;
}

bool ownership_is_temporary(const char *path)
{
    return ownership_temporary_root(path) ||
           lies_in_any(path, NAMES("/run", "/var/run", "/var/lock"));
}

bool ownership_is_tools(const char *directory)
{
    char number[24];
    const char *name = program_last_name(directory), *ending = name + strlen(name);
    const struct passwd *account = getpwuid(geteuid());
    while (ending > name && !strchr("-_.", ending[-1]))
        ending--;
    str_format(number, sizeof(number), "%u", (unsigned)geteuid());
    return *name == '.' || (ending > name && (str_equal(ending, number) ||
                                              (account && str_equal(ending, account->pw_name))));
}

bool ownership_is_systems(const char *path, const struct stat *status)
{
    if (geteuid() != 0)
        return status->st_uid == 0;
    return !strchr(path + 1, '/') || program_is_in_system(path) ||
           lies_in_any(path, NAMES("/usr", "/etc", "/opt", "/run", "/var/lib", "/var/cache",
                                   "/var/log", "/snap"));
}

bool ownership_is_software(const char *path)
{
    return lies_in_any(path, NAMES("/usr", "/opt", "/bin", "/sbin", "/lib", "/lib64"));
}

static enum environment_kind kind_of(struct map *known, const char *directory)
{
    const uint64_t key = path_key(directory);
    const unsigned remembered = map_get_flags(known, key);
    enum environment_kind kind = ENVIRONMENT_NONE;
    if (remembered)
        return (enum environment_kind)(remembered - 1);
    if (file_exists_in(directory, "pyvenv.cfg"))
        kind = ENVIRONMENT_VENV;
    else if (file_exists_in(directory, "conda-meta"))
        kind = ENVIRONMENT_CONDA;
    need_memory(map_put_flags(known, key, kind + 1) == 0);
    return kind;
}

enum environment_kind ownership_find_environment(struct map *known, const char *path,
                                                 char top[PATH_BYTES])
{
    str_copy(top, PATH_BYTES, path);
    for (char *slash; (slash = strrchr(top, '/')); *slash = '\0') {
        const enum environment_kind kind = kind_of(known, top);
        if (kind != ENVIRONMENT_NONE)
            return kind;
    }
    return ENVIRONMENT_NONE;
}

const char *path_below(const char *path, const char *directory)
{
    if (!*directory || !path_lies_in(path, directory))
        return nullptr;
    path += strlen(directory);
    return *path == '/' ? path + 1 : path;
}
