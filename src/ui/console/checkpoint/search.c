/* SPDX-License-Identifier: BSD-3-Clause */
/* Goes breadth first, so that a large folder of results cannot use up the limit before the inputs
 * beside it are found. Links are followed, and each folder is listed once. */
#include "console/checkpoint/search.h"

#include "base/word_list.h"
#include "console/checkpoint/outputs.h"
#include "console/checkpoint/store.h"
#include "os/ignore.h"
#include "system/file.h"

#include <stdlib.h>
#include <string.h>

struct search {
    const char *folder;
    search_visit_f visit;
    void *context;
    struct strbuf patterns;
    struct word_list queue; /* of folders */
    struct map queued;      /* by device and inode */
    bool is_in_home;
    size_t count;
};

static void take_path(struct search *search, const char *path, const struct stat *status)
{
    if (S_ISREG(status->st_mode))
        search->visit(search->context, outputs_name_in(search->folder, path), status);
    if (S_ISDIR(status->st_mode) && !map_get2(&search->queued, status->st_dev, status->st_ino))
        need_memory(map_put2(&search->queued, status->st_dev, status->st_ino, search) == 0 &&
                    word_list_add(&search->queue, path) == 0);
}

static void take_entry(void *context, const char *path, const char *name, const struct stat *entry)
{
    struct search *search = context;
    struct stat status = *entry;
    if (++search->count > SEARCH_ENTRIES_MAX || str_has_prefix(name, STORE_NAME) ||
        (S_ISLNK(entry->st_mode) && stat(path, &status) < 0))
        return;
    const bool is_folder = S_ISDIR(status.st_mode), is_hidden = *name == '.';
    if (search->is_in_home ? is_folder || is_hidden : is_folder && is_hidden)
        return;
    if (!ignore_matches(&search->patterns, path, outputs_name_in(search->folder, path), is_folder))
        take_path(search, path, &status);
}

static void take_word(struct search *search, const char *word)
{
    char path[PATH_BYTES];
    struct stat status;
    while (str_has_prefix(word, "./"))
        word += 2;
    if (stat(word, &status) < 0 || str_has_prefix(word, "/dev/std") ||
        str_has_prefix(word, "/dev/fd/"))
        return;
    if (!S_ISDIR(status.st_mode))
        take_path(search, word, &status);
    else if (realpath(word, path))
        take_path(search, path, &status);
}

/* As in `deck`, `--input=deck` and `-ideck`. */
static void take_argument(struct search *search, const char *argument)
{
    const char *equals = strchr(argument, '=');
    take_word(search, argument);
    if (equals)
        take_word(search, equals + 1);
    else if (*argument == '-' && argument[1])
        take_word(search, argument + 2);
}

bool search_files(const char *folder, char **arguments, search_visit_f visit, void *context)
{
    char home[PATH_BYTES];
    struct search search = {.folder = folder, .visit = visit, .context = context};
    const char *given_home = getenv("HOME");
    const bool has_home = given_home && realpath(given_home, home);
    ignore_read(&search.patterns, folder);
    take_word(&search, folder);
    for (; *arguments; arguments++)
        take_argument(&search, *arguments);
    for (int i = 0; i < search.queue.count && search.count <= SEARCH_ENTRIES_MAX; i++) {
        search.is_in_home = has_home && path_lies_in(home, search.queue.words[i]);
        file_each(search.queue.words[i], take_entry, &search);
    }
    strbuf_fini(&search.patterns);
    word_list_fini(&search.queue);
    map_fini(&search.queued);
    return search.count <= SEARCH_ENTRIES_MAX;
}
