/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the relative paths of a spawn command absolute, and suggests paths after a failure. */
#include "console/tasks/paths.h"

#include "base/program.h"
#include "base/str.h"
#include "console/common/out.h"
#include "settings/settings.h"
#include "system/file.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_same_file(const char *path, const char *other_path)
{
    struct stat one, other;
    return stat(path, &one) == 0 && stat(other_path, &other) == 0 && one.st_dev == other.st_dev &&
           one.st_ino == other.st_ino;
}

static bool is_in_default_directory(void)
{
    const char *directory = settings_text(SETTING_PVM_WD);
    if (!directory)
        directory = getenv("HOME");
    return directory && is_same_file(directory, ".");
}

static bool exists_here(const char *path)
{
    return path[0] != '/' && access(path, F_OK) == 0;
}

void paths_resolve(struct paths *paths, const char *program, const struct spawn_options *options)
{
    char here[SPAWN_WHERE_BYTES_MAX];
    const char *colon = options->where + options->place_length;
    str_copy(paths->program, sizeof(paths->program), program);
    str_copy(paths->where, sizeof(paths->where), options->where);
    if (is_in_default_directory() || !getcwd(here, sizeof(here)))
        return;
    if (*colon && exists_here(colon + 1))
        str_format(paths->where, sizeof(paths->where), "%.*s:%s/%s", options->place_length,
                   options->where, here, colon + 1);
    if (!strchr(program, '/') || !exists_here(program))
        return;
    str_format(paths->program, sizeof(paths->program), "%s/%s", here,
               program + (str_has_prefix(program, "./") ? 2 : 0));
    if (!*colon)
        str_format(paths->where, sizeof(paths->where), "%s:%s", options->where, here);
}

/* As in a shell, an empty part of |search| is the current folder. */
bool paths_find_along(const char *search, const char *program, char path[SPAWN_WHERE_BYTES_MAX])
{
    while (search) {
        const int length = (int)strcspn(search, ":");
        str_format(path, SPAWN_WHERE_BYTES_MAX, length ? "%.*s/%s" : ".%.*s/%s", length, search,
                   program);
        if (file_is_executable(path))
            return true;
        search = search[length] ? search + length + 1 : NULL;
    }
    return false;
}

bool paths_find(const char *program, char path[SPAWN_WHERE_BYTES_MAX])
{
    if (!strchr(program, '/') &&
        (paths_find_along(".", program, path) || paths_find_along(getenv("PATH"), program, path)))
        return true;
    str_copy(path, SPAWN_WHERE_BYTES_MAX, program);
    return file_is_executable(path);
}

void paths_warn_of_hidden(const char *program)
{
    char path[SPAWN_WHERE_BYTES_MAX];
    if (!strchr(program, '/') && file_is_executable(program) &&
        paths_find_along(getenv("PATH"), program, path) && !is_same_file(program, path))
        out_explain("./%s is started, not %s; write the path of the program that you mean", program,
                    path);
}

bool paths_is_command(const char *word, const char *found)
{
    return !strchr(word, '/') && (program_is_in_system(found) || str_equal(word, found));
}

int paths_copy_always(void)
{
    return settings_is_on(SETTING_PVM_COPY) ? setenv("PVM_COPY", "always", 1) : 0;
}

void paths_suggest(const char *program)
{
    if (strchr(program, ' '))
        out_explain("\"%s\" is one word; write the program and its arguments without quotes",
                    program);
    if (strchr(program, '/')) {
        if (program[0] != '/' && !exists_here(program))
            out_explain("%s is not in the current directory either", program);
        return;
    }
    char path[SPAWN_WHERE_BYTES_MAX];
    if (!paths_find(program, path))
        return;
    out_explain("spawn searches neither the current directory nor PATH; write %s", path);
    if (*path == '/' && !is_in_default_directory())
        out_explain("that task does not start in the current directory, unless you write -:. "
                    "before the program");
}
