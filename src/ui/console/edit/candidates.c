/* SPDX-License-Identifier: BSD-3-Clause */
/* Collects candidates, and reads folders and the configuration of ssh for them. */
#include "console/edit/candidates.h"

#include "base/mem.h"
#include "base/str.h"
#include "base/utf8.h"

#include <dirent.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *value_of(const struct candidates *candidates)
{
    return candidates->typed + candidates->lead_length;
}

static void add(struct candidates *candidates, const char *word, const char *end)
{
    struct strbuf whole = {0};
    strbuf_addf(&whole, "%.*s%s%s", (int)candidates->lead_length, candidates->typed, word, end);
    if (!whole.failed && !strchr(strbuf_text(&whole), '\n')) /* no line can hold that */
        (void)word_list_add(&candidates->list, strbuf_text(&whole));
    strbuf_fini(&whole);
}

void candidates_offer(struct candidates *candidates, const char *word)
{
    if (str_has_prefix(word, value_of(candidates)))
        add(candidates, word, "");
}

/* ---- files ---- */

/* Returns the next entry that |start| begins, or NULL. A hidden one needs its dot. */
static const char *next_entry(DIR *folder, const char *start)
{
    for (const struct dirent *entry; folder && (entry = readdir(folder));) {
        const char *name = entry->d_name;
        const bool is_way = str_equal(name, ".") || str_equal(name, "..");
        if (is_way ? str_equal(start, "..") && name[1]
                   : str_has_prefix(name, start) && (*name != '.' || *start))
            return name;
    }
    return NULL;
}

static bool is_folder(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

static void home_expand(const char *typed, char path[PATH_MAX])
{
    const size_t length = strcspn(typed, "/");
    const char *home = *typed == '~' && length == 1 ? getenv("HOME") : NULL;
    if (*typed == '~' && length > 1) {
        str_format(path, PATH_MAX, "%.*s", (int)length - 1, typed + 1);
        const struct passwd *user = getpwnam(path);
        home = user ? user->pw_dir : NULL;
    }
    str_format(path, PATH_MAX, "%s%s", home ? home : "", home ? typed + length : typed);
}

void candidates_files(struct candidates *candidates, enum file_filter filter)
{
    char typed[PATH_MAX], path[PATH_MAX];
    if (!candidates->has_files)
        return;
    home_expand(value_of(candidates), typed);
    const char *slash = strrchr(typed, '/');
    const char *start = slash ? slash + 1 : typed;
    const int length = (int)(start - typed);
    str_format(path, sizeof(path), "%.*s.", length, typed);
    DIR *folder = opendir(path);
    for (const char *name; (name = next_entry(folder, start));) {
        const bool needs_dot = filter == FILES_PROGRAMS && !slash;
        str_format(path, sizeof(path), "%s%.*s%s", needs_dot ? "./" : "", length, typed, name);
        if (is_folder(path))
            add(candidates, path, "/");
        else if (filter == FILES_ALL || (filter == FILES_PROGRAMS && access(path, X_OK) == 0))
            add(candidates, path, "");
    }
    if (folder)
        closedir(folder);
}

static bool has_program(const struct candidates *candidates, const char *name)
{
    for (int i = 0; i < candidates->list.count; i++) {
        const char *slash = strrchr(candidates->list.words[i], '/');
        if (slash && str_equal(slash + 1, name))
            return true;
    }
    return false;
}

void candidates_programs(struct candidates *candidates, const char *search, bool with_folder)
{
    char path[PATH_MAX];
    while (search && *search) {
        const int length = (int)strcspn(search, ":");
        str_format(path, sizeof(path), "%.*s", length, search);
        DIR *folder = opendir(path);
        for (const char *name; (name = next_entry(folder, value_of(candidates)));) {
            str_format(path, sizeof(path), "%.*s/%s", length, search, name);
            if (access(path, X_OK) == 0 && !is_folder(path) &&
                !(with_folder && has_program(candidates, name)))
                add(candidates, with_folder ? path : name, "");
        }
        if (folder)
            closedir(folder);
        search += length + (search[length] == ':');
    }
}

/* ---- hosts ---- */

void candidates_logins(struct candidates *candidates)
{
    static const char separators[] = " \t\r\n=\"";
    char path[PATH_MAX], *line = NULL, *rest;
    size_t capacity = 0;
    home_expand("~/.ssh/config", path);
    FILE *file = fopen(path, "r");
    if (!file)
        return;
    while (getline(&line, &capacity, file) >= 0) {
        const char *word = strtok_r(line, separators, &rest);
        if (!word || strcasecmp(word, "Host") != 0)
            continue;
        while ((word = strtok_r(NULL, separators, &rest)) && *word != '#')
            if (!strpbrk(word, "*?!"))
                candidates_offer(candidates, word);
    }
    free(line);
    fclose(file);
}

/* ---- the list ---- */

static int compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void candidates_sort(struct candidates *candidates)
{
    struct word_list *list = &candidates->list;
    int kept = 1;
    if (list->count == 0)
        return;
    qsort((void *)list->words, (size_t)list->count, sizeof(*list->words), compare);
    for (int i = 1; i < list->count; i++) {
        if (str_equal(list->words[i], list->words[kept - 1]))
            mem_free(list->words[i]);
        else
            list->words[kept++] = list->words[i];
    }
    list->words[kept] = NULL;
    list->count = kept;
}

size_t candidates_common(const struct candidates *candidates)
{
    const struct word_list *list = &candidates->list;
    size_t common = 0;
    if (list->count == 0)
        return 0;
    const char *first = list->words[0], *last = list->words[list->count - 1];
    while (first[common] && first[common] == last[common])
        common++;
    return utf8_cut(first, common);
}
