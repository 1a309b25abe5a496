/* SPDX-License-Identifier: BSD-3-Clause */
/* Matches a pattern part by part: fnmatch(3) compares the parts between the slashes. */
#include "os/ignore.h"

#include "system/file.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#define BLANKS " \t\r\n"

enum { PATH_BYTES = 4096, FILE_BYTES_MAX = 1 << 20 };

/* A link that dangles is no missing file. A directory that cannot be searched has nothing to
 * send. */
static bool is_absent(const char *path)
{
    struct stat status;
    return lstat(path, &status) < 0 && (errno == ENOENT || errno == ENOTDIR || errno == EACCES);
}

/* Editors may write carriage returns, and blanks at the end of a line. */
const char *ignore_read(struct strbuf *patterns, const char *folder)
{
    char path[PATH_BYTES];
    struct strbuf text = {0};
    str_format(path, sizeof(path), "%s/.pvmignore", folder);
    if (is_absent(path))
        return NULL;
    const char *problem = file_read_text(path, FILE_BYTES_MAX, &text);
    if (problem && errno == ENOENT)
        problem = "it is a link to a missing file; repair or remove the link";
    for (const char *line = problem ? "" : text.text; *(line += strspn(line, BLANKS));) {
        int length = (int)strcspn(line, "\r\n");
        while (strchr(BLANKS, line[length - 1]) && line[length - 2] != '\\') /* a quoted blank */
            length--;
        if (*line != '#')
            strbuf_addf(patterns, "%.*s%c", length, line, 0);
        line += length;
    }
    strbuf_fini(&text);
    return problem;
}

static const char *next_part(const char *text)
{
    text += strcspn(text, "/");
    return *text ? text + 1 : text;
}

static bool matches_part(const char *pattern, const char *name)
{
    char parts[2][PATH_BYTES];
    str_format(parts[0], PATH_BYTES, "%.*s", (int)strcspn(pattern, "/"), pattern);
    str_format(parts[1], PATH_BYTES, "%.*s", (int)strcspn(name, "/"), name);
    return fnmatch(parts[0], parts[1], 0) == 0;
}

/* A part of two or more stars stands for any number of parts, and at the end for at least one.
 * After a mismatch the latest such part takes one more. */
static bool matches_parts(const char *pattern, const char *name)
{
    const char *behind_stars = NULL, *untaken = NULL;
    while (*name) {
        const size_t stars = strspn(pattern, "*");
        if (stars >= 2 && !pattern[stars])
            return true;
        if (stars >= 2 && pattern[stars] == '/') {
            pattern = behind_stars = next_part(pattern);
            untaken = name;
        } else if (*pattern && matches_part(pattern, name)) {
            pattern = next_part(pattern);
            name = next_part(name);
        } else if (behind_stars) {
            pattern = behind_stars;
            name = untaken = next_part(untaken);
        } else {
            return false;
        }
    }
    return !*pattern;
}

/* A pattern with a slash before its end begins at the top, and a pattern with a slash at its end is
 * for folders. */
static bool matches_line(const char *line, const char *name, const char *last_name, bool is_folder)
{
    char pattern[PATH_BYTES];
    str_copy(pattern, sizeof(pattern), str_has_prefix(line, "./") ? line + 1 : line);
    char *slash = strrchr(pattern, '/');
    if (slash && !slash[1]) {
        if (!is_folder)
            return false;
        *slash = '\0';
    }
    if (!strchr(pattern, '/'))
        return fnmatch(pattern, last_name, 0) == 0;
    return matches_parts(*pattern == '/' ? pattern + 1 : pattern, name);
}

bool ignore_is_environment(const char *path)
{
    return file_exists_in(path, "pyvenv.cfg") || file_exists_in(path, "conda-meta");
}

bool ignore_is_version_control(const char *last_name)
{
    return str_equal(last_name, ".git") || str_equal(last_name, ".hg") ||
           str_equal(last_name, ".svn");
}

bool ignore_lies_in_version_control(const char *name)
{
    char part[PATH_BYTES];
    for (; *name; name = next_part(name)) {
        str_format(part, sizeof(part), "%.*s", (int)strcspn(name, "/"), name);
        if (ignore_is_version_control(part))
            return true;
    }
    return false;
}

bool ignore_waives_version_control(const struct strbuf *patterns, const char *name, bool is_folder)
{
    const char *slash = strrchr(name, '/'), *last_name = slash ? slash + 1 : name;
    if (!ignore_is_version_control(last_name))
        return false;
    for (size_t at = 0; at < patterns->length; at += strlen(patterns->text + at) + 1) {
        const char *line = patterns->text + at;
        if (strstr(line, last_name) && matches_line(line, name, last_name, is_folder))
            return true;
    }
    return false;
}

/* The last pattern that matches decides. A pattern such as !* is not meant for .git. */
bool ignore_matches(const struct strbuf *patterns, const char *path, const char *name,
                    bool is_folder)
{
    const char *last_name = strrchr(path, '/') + 1;
    const bool is_built_in = ignore_is_version_control(last_name) ||
                             str_equal(last_name, IGNORE_PYTHON_CACHE) ||
                             str_equal(last_name, IGNORE_REPLACED) ||
                             str_has_prefix(last_name, ".pvm-run.") ||
                             (is_folder && ignore_is_environment(path));
    bool is_out = is_built_in;
    for (size_t at = 0; at < patterns->length; at += strlen(patterns->text + at) + 1) {
        const char *line = patterns->text + at;
        if ((!is_built_in || strstr(line, last_name)) &&
            matches_line(*line == '!' ? line + 1 : line, name, last_name, is_folder))
            is_out = *line != '!';
    }
    return is_out;
}
