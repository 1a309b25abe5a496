/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads folders breadth first. */
#include "run/util/first_names.h"

#include "base/hash.h"
#include "run/util/tree.h"

#include <dirent.h>
#include <string.h>

enum { FOLDERS_MAX = 32, NAMES_BYTES_MAX = 64 << 10 };

static void list_folder(const char *folder, struct strbuf *names, struct strbuf *folders)
{
    DIR *entries = opendir(folder);
    if (!entries)
        return;
    const struct dirent *entry;
    while ((entry = readdir(entries)) && names->length < NAMES_BYTES_MAX) {
        text_addf(names, "%s%s%c", folder, entry->d_name, 0);
        if (entry->d_type == DT_DIR && *entry->d_name != '.')
            text_addf(folders, "%s%s/%c", folder, entry->d_name, 0);
    }
    if (!entry)
        words_add(names, folder);
    closedir(entries);
}

void first_names_list(struct strbuf *names)
{
    char folder[PATH_BYTES];
    struct strbuf folders = {0};
    words_add(&folders, "./");
    for (size_t i = 0; i < FOLDERS_MAX && words_at(&folders, i); i++)
        list_folder(path_format(folder, "%s", words_at(&folders, i)), names, &folders);
    strbuf_fini(&folders);
}

void first_names_index(const struct strbuf *names, struct map *index)
{
    WORDS_EACH(name, names)
        set_add(index, path_key(name));
}

static bool has_beginning(const struct map *index, const char *name, size_t length)
{
    return map_get_flags(index, hash_bytes(path_key("./"), name, length)) != 0;
}

bool first_names_have(const struct map *index, const char *name)
{
    return has_beginning(index, name, strlen(name));
}

bool first_names_lack(const struct map *index, const char *name)
{
    for (size_t end = 0; end < strlen(name) && has_beginning(index, name, end); end++) {
        end += strcspn(name + end, "/");
        if (!has_beginning(index, name, end))
            return true;
    }
    return false;
}
