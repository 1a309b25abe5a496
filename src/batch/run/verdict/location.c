/* SPDX-License-Identifier: BSD-3-Clause */
/* The nearer place wins: a home may lie in /tmp, and a copy in a hidden directory of the home. */
#include "run/verdict/location.h"

#include "base/environment.h"
#include "base/names.h"
#include "base/program.h"
#include "os/ignore.h"
#include "run/options/per_host.h"
#include "run/util/outward_links.h"
#include "run/util/tree.h"

#include <unistd.h>

extern char **environ;

const char *surroundings_variable(const struct surroundings *around, const char *prefix)
{
    const char *const *given = around->scene->environment;
    const char *value = environment_value(given ? given : (const char *const *)environ, prefix);
    return value ? value : "";
}

static void add_stores(struct strbuf *stores, const char *list)
{
    for (size_t length; *(list += strspn(list, ":")); list += length) {
        length = strcspn(list, ":");
        if (*list == '/' && length > 1)
            text_addf(stores, "%.*s%c", (int)length, list, 0);
    }
}

void surroundings_init(struct surroundings *around, const struct brief *brief,
                       const struct scene *scene, const char *real_home)
{
    const char *const *const of_stores = NAMES(
        "R_LIBS=", "R_LIBS_USER=", "MAMBA_ROOT_PREFIX=", "CONDA_PKGS_DIRS=", "UV_CACHE_DIR=",
        "XDG_CACHE_HOME=", "XDG_DATA_HOME=", "XDG_STATE_HOME=");
    const size_t length = strlen(scene->directory), own_length = brief->directory.length;
    *around = (struct surroundings){.brief = brief, .scene = scene, .real_home = real_home};
    around->home = surroundings_variable(around, "HOME=");
    around->tmpdir = surroundings_variable(around, "TMPDIR=");
    for (const char *const *prefix = of_stores; *prefix; prefix++)
        add_stores(&around->stores, surroundings_variable(around, *prefix));
    if ((scene->kind == SCENE_COPY || scene->kind == SCENE_BARE) && length > own_length &&
        str_equal(scene->directory + length - own_length, brief->directory.text))
        path_format(around->top, "%.*s", (int)(length - own_length), scene->directory);
}

void surroundings_fini(struct surroundings *around)
{
    strbuf_fini(&around->stores);
}

bool location_is_among(const struct strbuf *paths, const char *path)
{
    return paths && per_host_matches(paths, path);
}

/* As /tmp/pvm-1000, and PVM's programs and libraries wherever they are installed. */
static bool is_of_pvm(const char *name)
{
    for (const char *at = name; (at = strstr(at, "/pvm-")); at++) {
        const size_t digits = strspn(at + strlen("/pvm-"), "0123456789");
        if (digits > 0 && strchr("/", at[strlen("/pvm-") + digits]))
            return true;
    }
    return program_is_of_pvm(name);
}

/* The package itself sees to the modules of a call. */
static bool is_code_of_call(const struct brief *brief, const char *name)
{
    const char *extension = strrchr(name, '.');
    return brief->work == WORK_CALLS && extension &&
           is_one_of(extension, NAMES(".py", ".pyc", ".so", ".pth"));
}

/* In her directory, a pattern without a slash is not meant for the directories above it. */
static bool is_waived(const struct brief *brief, const char *path)
{
    const char *inside = path_below(path, brief->directory.text);
    if (inside && per_host_matches(&brief->per_host, inside))
        return true;
    WORDS_EACH(pattern, &brief->per_host) {
        const struct strbuf one = {.text = (char *)pattern, .length = strlen(pattern) + 1};
        if ((!inside || *pattern == '/') && per_host_matches(&one, path))
            return true;
    }
    return false;
}

static enum region region_outside(const struct surroundings *around, const char *name,
                                  const char *path, bool is_directory)
{
    const struct brief *brief = around->brief;
    const char *in_home = path_below(path, strbuf_text(&brief->home));
    const char *in_venv = path_below(path, strbuf_text(&brief->venv));
    if (location_is_among(around->scene->shared, name) ||
        location_is_among(around->scene->software, name) || is_of_pvm(name))
        return REGION_OWN;
    if (brief_has_in_project(brief, path) || (in_venv && str_has_prefix(in_venv, "bin/")))
        return REGION_OUTSIDE;
    if (location_is_among(&around->stores, name))
        return REGION_OWN;
    if (path_below(name, around->tmpdir) && !path_below(around->home, around->tmpdir))
        return REGION_TEMPORARY;
    if (!in_home)
        return ownership_is_temporary(name) ? REGION_TEMPORARY : REGION_OUTSIDE;
    const enum home_owner owner = ownership_in_home(in_home, is_directory);
    if (owner == HOME_HOSTS)
        return REGION_OWN;
    return owner == HOME_SETTING ? REGION_SETTINGS : REGION_OUTSIDE;
}

static enum region locate(const struct surroundings *around, const char *name, bool is_directory,
                          char path[PATH_BYTES])
{
    const struct brief *brief = around->brief;
    if (*name != '/') {
        const enum scene_kind kind = around->scene->kind;
        if (str_equal(name, "."))
            str_copy(path, PATH_BYTES, brief->directory.text);
        else
            path_format(path, "%s/%s", brief->directory.length > 1 ? brief->directory.text : "",
                        name);
        return kind == SCENE_COPY || kind == SCENE_BARE ? REGION_INSIDE : REGION_OWN;
    }
    if (path_below(name, around->top)) {
        const char *place = annex_users_path(name + strlen(around->top));
        str_copy(path, PATH_BYTES, *place ? place : "/");
        const char *in_home = path_below(path, strbuf_text(&brief->home));
        return in_home && ownership_in_home(in_home, is_directory) == HOME_HOSTS ? REGION_OWN
                                                                                 : REGION_BESIDE;
    }
    const char *in_home = path_below(name, around->home);
    if (!in_home)
        in_home = path_below(name, around->real_home);
    if (in_home && brief->home.length > 0 && strlen(around->home) > 1)
        path_format(path, "%s%s%s", brief->home.text, *in_home ? "/" : "", in_home);
    else
        str_copy(path, PATH_BYTES, name);
    return region_outside(around, name, path, is_directory);
}

/* An entry of the cache has the program in its bin, which stands for her directory of that. */
bool location_is_beside_program(const struct surroundings *around, const char *name,
                                char path[PATH_BYTES])
{
    static const char entries[] = "/" PROGRAM_CACHE "/";
    const char *entry = strstr(name, entries);
    const char *rest = entry ? strchr(entry + strlen(entries), '/') : nullptr;
    if (!rest || !around->scene->programs)
        return false;
    WORDS_EACH(program, around->scene->programs) {
        const char *last = program_last_name(program);
        char directory[PATH_BYTES], way[PATH_BYTES];
        path_format(path, "%.*s/bin/%s", (int)(rest - name), name, last);
        if (*program != '/' || !program_is_copy(path) || access(path, F_OK) < 0)
            continue;
        path_format(directory, "%.*s", (int)(last - program - 1), program);
        if (str_has_prefix(rest, "/bin/"))
            str_copy(way, sizeof(way), rest + strlen("/bin/"));
        else
            path_format(way, "..%s", rest);
        return !strstr(name, IGNORE_PYTHON_CACHE) &&
               !is_waived(around->brief, path_reached(directory, way, path));
    }
    return false;
}

enum region location_find(const struct surroundings *around, const char *name, bool is_directory,
                          char path[PATH_BYTES])
{
    const enum region region = locate(around, name, is_directory, path);
    return region == REGION_OWN || strstr(name, IGNORE_PYTHON_CACHE) ||
                   is_code_of_call(around->brief, name) || is_waived(around->brief, path)
               ? REGION_OWN
               : region;
}
