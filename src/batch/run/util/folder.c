/* SPDX-License-Identifier: BSD-3-Clause */
/* Names the working directory as a shell does, and finds it on another host. */
#include "run/util/folder.h"

#include "system/file.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool folder_has_name(const char *folder, const char *path)
{
    char closed[PATH_BYTES + 1];
    struct stat named, real;
    str_format(closed, sizeof(closed), "%s/", path);
    return *path == '/' && !strstr(closed, "//") && !strstr(closed, "/./") &&
           !strstr(closed, "/../") && stat(path, &named) == 0 && stat(folder, &real) == 0 &&
           named.st_dev == real.st_dev && named.st_ino == real.st_ino;
}

static void add_name(struct strbuf *names, const char *path)
{
    const char *home = getenv("HOME");
    words_add(names, path);
    if (home && *home && str_has_prefix(path, home) && strchr("/", path[strlen(home)]))
        text_addf(names, ".%s%c", path + strlen(home), 0);
}

int folder_list(struct strbuf *names)
{
    char real[PATH_BYTES];
    const char *logical = getenv("PWD");
    if (!getcwd(real, sizeof(real)))
        return -1;
    add_name(names, real);
    if (logical && !str_equal(logical, real) && folder_has_name(".", logical))
        add_name(names, logical);
    return 0;
}

const char *folder_in_home(const struct strbuf *names)
{
    const char *name = words_at(names, 1);
    return name && *name == '.' ? name : NULL;
}

bool folder_holds_home(const struct strbuf *names)
{
    char real[PATH_BYTES];
    const char *home = getenv("HOME");
    return words_have(names, ".") || str_equal(strbuf_text(names), "/") ||
           (home && realpath(home, real) && path_lies_in(real, strbuf_text(names)));
}

const char *folder_path_of(const char *name, char path[PATH_BYTES])
{
    const char *home = getenv("HOME");
    if (*name != '.')
        str_copy(path, PATH_BYTES, name);
    else
        str_format(path, PATH_BYTES, "%s%s", home ? home : "", home ? name + 1 : "");
    return path;
}

bool folder_enter(const struct strbuf *names, void (*prepare)(const char *path))
{
    char path[PATH_BYTES];
    WORDS_EACH(name, names) {
        prepare(folder_path_of(name, path));
        if (chdir(path) == 0)
            return true;
    }
    return false;
}

bool folder_find(const struct strbuf *names, char path[PATH_BYTES])
{
    struct stat status;
    WORDS_EACH(name, names)
        if (stat(folder_path_of(name, path), &status) == 0 && S_ISDIR(status.st_mode) &&
            access(path, X_OK) == 0)
            return true;
    return false;
}

void folder_name_here(const struct strbuf *names, char path[PATH_BYTES])
{
    char other[PATH_BYTES];
    if (!getcwd(path, PATH_BYTES))
        str_copy(path, PATH_BYTES, ".");
    WORDS_EACH(name, names)
        if (folder_has_name(".", folder_path_of(name, other)))
            str_copy(path, PATH_BYTES, other);
}

int folder_name(const char *here, const char *folder, char path[PATH_BYTES])
{
    if (*folder == '/')
        str_copy(path, PATH_BYTES, folder);
    else
        str_format(path, PATH_BYTES, "%s/%s", here, folder);
    return folder_has_name(folder, path) || realpath(folder, path) ? 0 : -1;
}

bool folder_hide_repository(const char *top, const char *before, struct strbuf *variable)
{
    char above[PATH_BYTES];
    str_copy(above, sizeof(above), top);
    for (char *slash; (slash = strrchr(above, '/'));) {
        *slash = '\0';
        if (!file_exists_in(above, ".git"))
            continue;
        text_addf(variable, GIT_CEILING "%.*s/", (int)(strrchr(top, '/') - top), top);
        if (before)
            text_addf(variable, ":%s", before);
        return true;
    }
    return false;
}
