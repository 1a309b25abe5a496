/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches texts for the names of the run's folder (run/util/folder.h). */
#include "run/worker/way_out.h"

#include "base/command_words.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/spawn.h"
#include "run/files/in_place.h"
#include "run/storing/failed_files.h"
#include "run/util/tree.h"
#include "system/filesystem.h"
#include "system/paths.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The characters that may stand before and behind a path; strchr() also finds the NUL. */
#define BORDERS " \t\n'\"`;|&<>()=:,"

/* The length of the name of the folder with which |text| begins, or 0. */
static size_t match_folder(const struct workplace *place, const char *text)
{
    static const char *const homes[] = {"~", "$HOME", "${HOME}"};
    size_t home_length = 0;
    ARRAY_EACH(home, homes, ARRAY_LEN(homes))
        if (str_has_prefix(text, *home))
            home_length = strlen(*home);
    WORDS_EACH(name, &place->folders) {
        const char *rest = *name == '.' ? name + 1 : name;
        const size_t length = home_length + strlen(rest);
        if ((*name == '.') == (home_length > 0) && str_has_prefix(text + home_length, rest) &&
            strchr(BORDERS "/", text[length]))
            return length;
    }
    return 0;
}

static bool is_kept(const struct workplace *place, const char *text)
{
    WORDS_EACH(path, &place->kept_paths)
        if (str_has_prefix(text, path))
            return true;
    return false;
}

/* A path may also follow an option, as in -I/home/ann/project. */
static bool may_begin_path(const char *text, const char *at)
{
    return at == text || strchr(BORDERS, at[-1]) || (at - text >= 2 && at[-2] == '-');
}

/* Returns where |text| names the folder, or NULL. */
static const char *find_folder(const struct workplace *place, const char *text)
{
    for (const char *at = text; *(at += strcspn(at, "/~$")); at++)
        if (may_begin_path(text, at) && match_folder(place, at) && !is_kept(place, at))
            return at;
    return NULL;
}

bool way_out_name_in_copy(const struct workplace *place, const char *path, char name[PATH_BYTES])
{
    struct inventory_entry entry;
    const size_t length = match_folder(place, path);
    path_format(name, ".%s", path + length);
    return length > 0 && path[length] == '/' &&
           folder_copy_find(&place->copy, path + length + 1, &entry);
}

/* A pattern of sed or awk may begin with a slash too, but hardly with a folder of the root. */
static bool is_place(const char *path)
{
    static const char *const systems[] = {"/dev/", PATH_PROCESSES, "/usr/", "/etc/", "//", NULL};
    char top[PATH_BYTES];
    if (*path != '/')
        return str_has_prefix(path, "~/") || str_has_prefix(path, "$HOME/") ||
               str_has_prefix(path, "${HOME}/");
    const size_t length = str_format(top, sizeof(top), "%.*s",
                                     (int)strcspn(path + 1, BORDERS "/") + 1, path);
    return length > 1 && !str_has_any_prefix(path, systems) && !program_is_in_system(path) &&
           !strstr(path, "/" PROGRAM_CACHE "/") &&
           (access(top, F_OK) == 0 || (path[length] == '/' && strchr(path + length + 1, '/')));
}

/* A missing |path| may be the beginning of new names, which change the time of their folder. */
static bool has_changed(char *path, const struct binding *job, uint64_t from_us)
{
    struct stat status;
    const bool is_there = stat(path, &status) == 0;
    if (!is_there)
        *strrchr(path, '/') = '\0';
    if (stat(path, &status) < 0 || access(path, W_OK) < 0)
        return false;
    return failed_files_is_written(from_us, file_ctime_ns(&status)) ||
           (is_there && !in_place_is_traceless(path, job, from_us));
}

/* True for the home and the temporary folders on the own disk of a host that lacks the project. */
static bool is_of_this_host(const struct workplace *place, const char *path)
{
    const char *const folders[] = {getenv("HOME"), "/tmp", "/var/tmp"};
    for (size_t i = 0; i < ARRAY_LEN(folders); i++)
        if (folders[i] && path_lies_in(path, folders[i]))
            return place->copy.scratch && !place->has_folder &&
                   filesystem_kind(path) != FILESYSTEM_REMOTE;
    return false;
}

bool way_out_has_changed(const struct workplace *place, const struct binding *job,
                         const struct result *result)
{
    char word[PATH_BYTES], path[PATH_BYTES];
    const char *home = getenv("HOME");
    struct strbuf command = {0};
    bool is_found = false;
    template_show(&place->setup.template, job, &command);
    const char *text = strbuf_text(&command);
    for (const char *at = text; !is_found && *(at += strcspn(at, "/~$")); at++) {
        path_format(word, "%.*s", (int)strcspn(at, BORDERS), at);
        if (!may_begin_path(text, at) || !is_place(word))
            continue;
        path_format(path, "%s%s", *word != '/' && home ? home : "", strchr(word, '/'));
        is_found = has_changed(path, job, result->start_us) &&
                   !(result_lacks_program(result) && is_of_this_host(place, path));
    }
    strbuf_fini(&command);
    return is_found;
}

/* An environment is not copied, so its path must stay. */
void way_out_keep_environments(struct workplace *place)
{
    static const char *const prefixes[] = {"VIRTUAL_ENV=", "CONDA_PREFIX="};
    ARRAY_EACH(prefix, prefixes, ARRAY_LEN(prefixes)) {
        const char *path = workplace_variable(place, *prefix);
        if (path && *path)
            words_add(&place->kept_paths, path);
    }
}

/* A variable of the host's own is left as it is. LD_LIBRARY_PATH is never only the host's. */
char **way_out_move_variables(const struct workplace *place, const char *folder,
                              struct strbuf *moved)
{
    if (place->setup.has_same_path)
        return place->environment;
    for (char **variable = place->environment; place->copy.scratch && *variable; variable++) {
        const char *rest = *variable, *found = find_folder(place, rest);
        if (!found ||
            !(str_has_prefix(rest, LOADER_PATH) || words_have(&place->setup.variables, rest) ||
              words_have(&place->setup.named_variables, rest)))
            continue;
        for (; found; found = find_folder(place, rest)) {
            text_addf(moved, "%.*s%s", (int)(found - rest), rest, folder);
            rest = found + match_folder(place, found);
        }
        words_add(moved, rest);
    }
    if (moved->length == 0)
        return place->environment;
    const char **list = (const char **)words_array(moved);
    char **environment = spawn_environment(place->environment, (const char *const *[]){list}, 1,
                                           NULL);
    need_memory(environment != NULL);
    mem_free((void *)list);
    return environment;
}
