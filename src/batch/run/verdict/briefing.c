/* SPDX-License-Identifier: BSD-3-Clause */
/* It lists only three directories, and none of them in depth. */
#include "run/verdict/briefing.h"

#include "os/clock.h"
#include "os/ignore.h"
#include "os/spawn.h"
#include "run/verdict/ownership.h"
#include "settings/settings.h"
#include "system/file.h"
#include "system/open_hook.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

constexpr size_t LISTED_MAX = 2000; /* of one directory */

/* Programs spell a path as the variable does, but the record has real names in the directory. */
static void add_path_of(struct strbuf *text, const char *variable, const char *directory)
{
    char real[PATH_BYTES];
    if (!variable || *variable != '/')
        return;
    text_addf(text, "%s",
              realpath(variable, real) && path_lies_in(real, directory) ? real : variable);
    while (text->length > 0 && text->text[text->length - 1] == '/')
        text_cut(text, text->length - 1);
}

/* A pattern also holds with the links before its first wildcard resolved. */
static void add_pattern(struct brief *brief, const char *given)
{
    char path[PATH_BYTES], head[PATH_BYTES], real[PATH_BYTES];
    if (str_equal(given, "~") || str_has_prefix(given, "~/"))
        path_format(path, "%s%s", strbuf_text(&brief->home), given + 1);
    else if (str_equal(given, "..") || str_has_prefix(given, "../"))
        path_format(path, "%s/%s", strbuf_text(&brief->directory), given);
    else
        str_copy(path, sizeof(path), given);
    words_add(&brief->per_host, path);
    str_copy(head, sizeof(head), path);
    for (char *slash; *head == '/' && (slash = strrchr(head, '/')); *slash = '\0') {
        if (realpath(head, real)) {
            if (!str_equal(head, real))
                text_addf(&brief->per_host, "%s%s%c", real, path + strlen(head), 0);
            return;
        }
    }
}

/* A stat(2) of the entries of / could wake a file server. Returns false if there are too many. */
static bool list_names(const char *directory, struct strbuf *names)
{
    DIR *stream = opendir(*directory ? directory : "/");
    size_t count = 0;
    if (!stream)
        return false;
    for (const struct dirent *entry; count < LISTED_MAX && (entry = readdir(stream)); count++)
        if (!str_equal(entry->d_name, ".") && !str_equal(entry->d_name, ".."))
            words_add(names, entry->d_name);
    closedir(stream);
    return count < LISTED_MAX;
}

static void add_tops(struct brief *brief, const char *directory)
{
    struct strbuf names = {0};
    if (!list_names(directory, &names))
        text_addf(&brief->tops, "%s/*%c", directory, 0);
    WORDS_EACH(name, &names)
        text_addf(&brief->tops, "%s/%s%c", directory, name, 0);
    strbuf_fini(&names);
}

void briefing_list_entries(struct brief *brief)
{
    const char *directory = strbuf_text(&brief->directory);
    struct strbuf names = {0}, patterns = {0};
    char path[PATH_BYTES];
    struct stat status;
    text_cut(&brief->entries, 0);
    ignore_read(&patterns, directory);
    brief->has_all_entries = list_names(directory, &names);
    WORDS_EACH(name, &names) {
        if (stat(path_format(path, "%s/%s", directory, name), &status) == 0)
            text_addf(&brief->entries, "%d%s%c",
                      (int)ignore_reason(&patterns, path, name, S_ISDIR(status.st_mode)), name, 0);
    }
    strbuf_fini(&names);
    strbuf_fini(&patterns);
}

/* The run may be inside a watched job, which has no use for what is listed here. */
void briefing_make(struct brief *brief, const struct judge_plan *plan)
{
    const bool was_paused = open_hook_pause(true);
    const char *search = getenv("PATH");
    char python[PATH_BYTES];
    *brief = (struct brief){.work = plan->work,
                            .keeps_own_packages = plan->keeps_own_packages,
                            .allows_unwatched = settings_is_on(SETTING_PVM_UNWATCHED),
                            .began_us = clock_wall_us()};
    text_addf(&brief->directory, "%s", plan->directory);
    add_path_of(&brief->home, getenv("HOME"), plan->directory);
    add_path_of(&brief->venv, getenv("VIRTUAL_ENV"), plan->directory);
    if (search && spawn_find("python3", search, python, sizeof(python)) == 0)
        text_addf(&brief->python, "%s", python);
    if (plan->per_host)
        WORDS_EACH(pattern, plan->per_host)
            add_pattern(brief, pattern);
    add_tops(brief, "");
    add_tops(brief, strbuf_text(&brief->home));
    if (plan->is_detached)
        briefing_list_entries(brief);
    open_hook_pause(was_paused);
}
