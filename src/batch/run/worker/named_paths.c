/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the folders in words, and remembers their hashes. */
#include "run/worker/named_paths.h"

#include "base/hash.h"
#include "os/revalidate.h"
#include "run/util/file.h"
#include "run/util/text.h"
#include "system/filesystem.h"

#include <string.h>

/* Between the words of a shell, and before the value of an option. */
#define SEPARATORS " \t\n'\"`;|&<>()="

static void take_folder(struct named_paths *paths, const char *word, size_t length)
{
    char folder[PATH_BYTES];
    while (length > 0 && word[length - 1] != '/')
        length--;
    const uint64_t hash = hash_bytes(HASH_BEGIN, word, length);
    if (length == 0 || paths->seen[hash % NAMED_PATHS_KEPT] == hash)
        return;
    paths->seen[hash % NAMED_PATHS_KEPT] = hash;
    path_format(folder, "%.*s", (int)length, word);
    revalidate_path(folder);
}

void named_paths_begin(struct named_paths *paths, const char *here, const struct strbuf *words)
{
    paths->here = filesystem_kind(".") == FILESYSTEM_LOCAL ? NULL : here;
    WORDS_EACH(word, words) {
        for (const char *at = word; *at; at += strspn(at, SEPARATORS)) {
            const size_t length = strcspn(at, SEPARATORS);
            take_folder(paths, at, length);
            at += length;
        }
        if (strpbrk(word, SEPARATORS))
            take_folder(paths, word, strlen(word));
    }
}

void named_paths_take(struct named_paths *paths, const struct strbuf *values)
{
    if (!paths->here)
        return;
    WORDS_EACH(value, values)
        if (*value != '/' || str_has_prefix(value, paths->here))
            take_folder(paths, value, strlen(value));
}

void named_paths_take_folder(struct named_paths *paths, const char *folder)
{
    char closed[PATH_BYTES];
    take_folder(paths, closed, str_format(closed, sizeof(closed), "%s/", folder));
}
