/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the settings of systemd-logind. */
#include "system/logout.h"

#include "system/linux/scope.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

enum { PATH_BYTES = 4096, LINE_BYTES = 4096 };

struct user_list {
    bool is_set, is_filled, has_user;
};

struct logind {
    const char *user;
    bool kills;
    bool is_set; /* |kills| is no longer the default */
    bool keeps_managers;
    struct user_list only, excluded;
};

static const char separators[] = "= \t\r\n";

static bool is_yes(const char *word)
{
    static const char *const yes[] = {"1", "yes", "y", "true", "t", "on"};
    for (size_t i = 0; word && i < ARRAY_LEN(yes); i++)
        if (strcasecmp(word, yes[i]) == 0)
            return true;
    return false;
}

/* Names add to the list; a line without names empties it. */
static void read_users(struct user_list *list, const char *user, char **rest)
{
    const char *name = strtok_r(NULL, separators, rest);
    *list = (struct user_list){true, name != NULL, name && list->has_user};
    for (; name; name = strtok_r(NULL, separators, rest))
        list->has_user = list->has_user || str_equal(name, user);
}

static void read_line(struct logind *logind, char *line, bool shows_defaults)
{
    char *rest = NULL;
    const char *key = strtok_r(line, separators, &rest);
    if (!key)
        return;
    if (str_equal(key, "KillUserProcesses")) {
        logind->kills = is_yes(strtok_r(NULL, separators, &rest));
        logind->is_set = true;
    } else if (str_equal(key, "#KillUserProcesses") && shows_defaults && !logind->is_set) {
        logind->kills = is_yes(strtok_r(NULL, separators, &rest));
    } else if (str_equal(key, "KillOnlyUsers")) {
        read_users(&logind->only, logind->user, &rest);
    } else if (str_equal(key, "KillExcludeUsers")) {
        read_users(&logind->excluded, logind->user, &rest);
    } else if (str_equal(key, "UserStopDelaySec")) {
        const char *delay = strtok_r(NULL, separators, &rest);
        logind->keeps_managers = delay && str_equal(delay, "infinity");
    }
}

/* The main file shows in comments the defaults that the distribution compiled in. */
static bool read_file(struct logind *logind, const char *path, bool shows_defaults)
{
    char line[LINE_BYTES];
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
    if (!file) {
        if (fd >= 0)
            close(fd);
        return false;
    }
    while (fgets(line, sizeof(line), file))
        read_line(logind, line, shows_defaults);
    fclose(file);
    return true;
}

/* The first of |paths| with the lowest file name above that of |after|; NULL at the end. */
static const char *next_drop_in(const glob_t *paths, const char *after)
{
    const char *next = NULL;
    for (size_t i = 0; i < paths->gl_pathc; i++) {
        const char *name = strrchr(paths->gl_pathv[i], '/');
        if (strcmp(name, strrchr(after, '/')) > 0 &&
            (!next || strcmp(name, strrchr(next, '/')) < 0))
            next = paths->gl_pathv[i];
    }
    return next;
}

static void read_settings(struct logind *logind, const char *root)
{
    static const char *const places[] = {"/etc", "/run", "/usr/local/lib", "/usr/lib"};
    char path[PATH_BYTES];
    glob_t drop_ins = {0};
    bool has_main = false;
    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        str_format(path, sizeof(path), "%s%s/systemd/logind.conf", root, places[i]);
        has_main = has_main || read_file(logind, path, true);
        str_format(path, sizeof(path), "%s%s/systemd/logind.conf.d/*.conf", root, places[i]);
        glob(path, i ? GLOB_APPEND : 0, NULL, &drop_ins);
    }
    for (const char *at = "/"; (at = next_drop_in(&drop_ins, at));)
        read_file(logind, at, false);
    globfree(&drop_ins);
}

static bool kills_login(const struct logind *logind)
{
    if (logind->excluded.is_set ? logind->excluded.has_user : str_equal(logind->user, "root"))
        return false;
    return logind->only.is_filled ? logind->only.has_user : logind->kills;
}

static enum logout_effect effect_on(const struct scope *scope, const char *root, const char *user)
{
    struct logind logind = {.user = user};
    if (scope->kind == SCOPE_ELSEWHERE)
        return LOGOUT_SPARES;
    read_settings(&logind, root);
    if (scope->kind == SCOPE_LOGIN)
        return kills_login(&logind) ? LOGOUT_KILLS : LOGOUT_SPARES;
    return logind.keeps_managers ? LOGOUT_SPARES : LOGOUT_LAST_KILLS;
}

enum logout_effect logout_effect(const char *root, const char *user)
{
    struct scope scope;
    scope_read(root, &scope);
    return effect_on(&scope, root, user);
}

bool logout_lingers(const char *root, const char *user)
{
    char path[PATH_BYTES];
    str_format(path, sizeof(path), "%s/var/lib/systemd/linger/%s", root, user);
    const int fd = *user ? open(path, O_PATH | O_CLOEXEC) : -1;
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

/* The process stays in a login that logind spares: a scope of the user's manager would end with the
 * last logout, unless the user lingers. */
bool logout_leave(const char *root, const char *user, struct strbuf *obstacle)
{
    struct scope scope;
    scope_read(root, &scope);
    if (scope.kind != SCOPE_APPLICATION && effect_on(&scope, root, user) != LOGOUT_KILLS)
        return true;
    return scope_leave(root, &scope, obstacle);
}
