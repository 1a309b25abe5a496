/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches texts for the names of the run's folder (run/util/folder.h). */
#include "run/worker/way_out.h"

#include "base/command_words.h"
#include "base/each.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/ignore.h"
#include "os/spawn.h"
#include "run/files/in_place.h"
#include "run/storing/failed_files.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "run/util/tree.h"
#include "run/worker/own_disk.h"
#include "system/filesystem.h"
#include "system/paths.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The characters that may stand before and behind a path; strchr() also finds the NUL. */
#define BORDERS " \t\n'\"`;|&<>()=:,"

enum { OUTSIDE_NAMED_MAX = 3 };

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

/* Returns where |text| has a relative path that leads above the folder, or NULL. Tree 0 has the
 * programs that were brought to such a path. After a cd the path may well stay in the copy. */
static const char *find_parent(const struct workplace *place, const char *text)
{
    char path[PATH_BYTES];
    struct inventory_entry entry;
    const char *cd = strstr(text, "cd ");
    for (const char *at = text; *(at += strcspn(at, ".")); at++) {
        if (!may_begin_path(text, at))
            continue;
        path_format(path, "%.*s", (int)strcspn(at, BORDERS), at);
        char *name = path + strspn(path, "./");
        const bool is_brought = *name && !place->setup.has_same_path && access(path, F_OK) == 0;
        if (path_stays_below_root("/", path) || is_brought)
            continue;
        name[strcspn(name, "/")] = '\0';
        if (!cd || cd > at || (*name && !folder_copy_find(&place->copy, name, &entry)))
            return at;
    }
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

/* Names the first few places outside the folder. */
static void warn_of_outside(struct workplace *place, const char *text)
{
    char path[PATH_BYTES];
    for (const char *at = text;
         place->outside_count < OUTSIDE_NAMED_MAX && *(at += strcspn(at, "/~$")); at++) {
        path_format(path, "%.*s", (int)strcspn(at, BORDERS), at);
        if (!may_begin_path(text, at) || is_kept(place, at) || match_folder(place, at) ||
            !is_place(path))
            continue;
        place->outside_count++;
        record_put_note(place->batch,
                        "%.200s lies outside the copy, so jobs read and write that host's own, "
                        "and nothing comes back from there; use a path in this folder%s",
                        path, place->is_of_agent ? "" : ", or --return");
    }
}

static void check_word(struct workplace *place, const char *word)
{
    if (!place->copy.scratch)
        return;
    const char *absolute = place->setup.has_same_path ? NULL : find_folder(place, word);
    const char *found = absolute ? absolute : find_parent(place, word);
    if (found)
        text_fail(&place->problem,
                  "its jobs would run in a copy of this folder, and %.*s leads out of the copy; %s",
                  (int)MAX_OF(strcspn(found, BORDERS), match_folder(place, found)), found,
                  absolute ? "write that path relative to the folder, or give --same-path"
                           : "start in the folder above, or name a link in this folder that leads "
                             "there");
    else if (place->problem.length == 0)
        warn_of_outside(place, word);
}

void way_out_check_values(struct workplace *place, const struct strbuf *values)
{
    own_disk_begin(place);
    WORDS_EACH(value, values)
        check_word(place, value);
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

void way_out_check_host(const struct workplace *place, struct strbuf *error)
{
    char path[PATH_BYTES];
    own_disk_tell_written(place);
    if (place->copy.scratch && !place->has_folder && !place->setup.has_same_path &&
        folder_find(&place->folders, path))
        text_fail(error,
                  "a job has made %s on that host, outside the copy, so files stay there; use "
                  "relative paths in scripts and settings or give --same-path, and remove that "
                  "folder there",
                  path);
}

/* An environment is not copied, so its path must stay. A command of another kind may do without
 * Python. |prefix| is as for workplace_variable(). */
static void check_environment(struct workplace *place, const char *prefix, const char *kind)
{
    const char *path = workplace_variable(place, prefix);
    char programs[PATH_BYTES];
    struct strbuf text = {0};
    if (!path || !*path || place->setup.shares_folder)
        return;
    words_add(&place->kept_paths, path);
    path_format(programs, "%s/bin", path);
    const bool is_hidden = same_path_below(place->scratch.same_names, path) != NULL;
    if (!is_hidden && (ignore_is_environment(path) || access(programs, F_OK) == 0))
        return;
    text_addf(&text,
              "it lacks your %s %s, so python is another there; make the %s there%s, or "
              "deactivate it",
              kind, path, kind, is_hidden ? " and here outside the folder of --same-path" : "");
    if (place->copy.scratch && program_interpreter_folder(strbuf_text(&place->setup.program)))
        text_fail(&place->problem, "%s", text.text);
    else
        record_put_note(place->batch, "%s", text.text);
    strbuf_fini(&text);
}

/* The program of the first word has its own path already, unless a shell reads that word. */
void way_out_check_command(struct workplace *place)
{
    const struct template *template = &place->setup.template;
    check_environment(place, "VIRTUAL_ENV=", "venv");
    check_environment(place, "CONDA_PREFIX=", "conda environment");
    WORDS_EACH(word, &template->words)
        if (word != template->words.text || template->is_shell || !place->has_program)
            check_word(place, word);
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
