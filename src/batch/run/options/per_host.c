/* SPDX-License-Identifier: BSD-3-Clause */
/* Tries each run of whole names in the path. */
#include "run/options/per_host.h"

#include "run/util/file.h"

#include <fnmatch.h>
#include <string.h>

static bool matches(const char *given, const char *name)
{
    char pattern[PATH_BYTES], path[PATH_BYTES];
    str_copy(pattern, sizeof(pattern), given + (str_has_prefix(given, "./") ? 2 : 0));
    for (size_t end = strlen(pattern); end > 0 && pattern[end - 1] == '/';)
        pattern[--end] = '\0';
    const bool is_anchored = str_has_prefix(given, "./") || strchr(pattern, '/');
    str_copy(path, sizeof(path), name);
    for (;;) {
        char *slash = strrchr(path, '/');
        const char *part = slash && !is_anchored ? slash + 1 : path;
        if (str_equal(pattern, part) || fnmatch(pattern, part, FNM_PATHNAME) == 0)
            return true;
        if (!slash)
            return false;
        *slash = '\0';
    }
}

bool per_host_names_files(const char *pattern)
{
    return !str_equal(pattern, "*") && *pattern != '/' && !str_has_prefix(pattern, "~/") &&
           !str_has_prefix(pattern, "../");
}

bool per_host_matches(const struct strbuf *patterns, const char *name)
{
    WORDS_EACH(pattern, patterns)
        if (matches(pattern, name))
            return true;
    return false;
}
