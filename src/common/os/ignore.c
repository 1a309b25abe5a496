/* SPDX-License-Identifier: BSD-3-Clause */
/* Matches a pattern part by part: fnmatch(3) compares the parts between the slashes. */
#include "os/ignore.h"

#include "base/names.h"
#include "base/program.h"
#include "system/file.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#define BLANKS " \t\r\n"

enum { PATH_BYTES = 4096, FILE_BYTES_MAX = 1 << 20, KEY_BYTES_MAX = 32 * 1024 };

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

static bool has_name_of_key(const char *last_name)
{
    const char *extension = strrchr(last_name, '.');
    return extension ? is_one_of(extension, NAMES(".pem", ".key", ".ppk", ".p8"))
                     : str_has_prefix(last_name, "id_");
}

/* ssh accepts only a key that others cannot read. */
static bool is_private_key(const char *path, const char *last_name)
{
    struct stat status;
    struct strbuf text = {0};
    const bool is_named = has_name_of_key(last_name);
    if ((!is_named && strchr(last_name, '.')) || stat(path, &status) < 0 ||
        !S_ISREG(status.st_mode) || status.st_size > KEY_BYTES_MAX ||
        (!is_named && status.st_mode & (S_IRWXG | S_IRWXO | S_IXUSR)))
        return false;
    file_read(path, KEY_BYTES_MAX, &text);
    const char *begin = strbuf_text(&text);
    const bool is_key = str_has_prefix(begin, "PuTTY-User-Key-File-") ||
                        ((is_named || str_has_prefix(begin, "-----BEGIN ")) &&
                         strstr(begin, " PRIVATE KEY-----"));
    strbuf_fini(&text);
    return is_key;
}

bool ignore_is_secret(const char *path, bool is_folder)
{
    const char *last_name = program_last_name(path);
    if (is_folder)
        return is_one_of(last_name, NAMES(".ssh", ".aws"));
    if (str_has_prefix(last_name, ".env."))
        return !is_one_of(strrchr(last_name, '.'), NAMES(".example", ".sample", ".template"));
    return is_one_of(last_name, NAMES(".env", ".netrc")) || is_private_key(path, last_name);
}

static enum ignore_reason built_in_reason(const char *path, const char *last_name, bool is_folder)
{
    if (ignore_is_version_control(last_name))
        return IGNORE_AS_VERSION_CONTROL;
    if (is_one_of(last_name, NAMES(IGNORE_PYTHON_CACHE, IGNORE_REPLACED)) ||
        str_has_prefix(last_name, ".pvm-run."))
        return IGNORE_AS_CACHE;
    if (is_folder && ignore_is_environment(path))
        return IGNORE_AS_ENVIRONMENT;
    return ignore_is_secret(path, is_folder) ? IGNORE_AS_SECRET : IGNORE_NOT;
}

/* The last pattern that matches decides. A pattern such as !* is not meant for .git, and * does not
 * undo !.git. */
enum ignore_reason ignore_reason(const struct strbuf *patterns, const char *path, const char *name,
                                 bool is_folder)
{
    const char *last_name = program_last_name(path);
    const enum ignore_reason built_in = built_in_reason(path, last_name, is_folder);
    enum ignore_reason reason = built_in;
    for (size_t at = 0; at < patterns->length; at += strlen(patterns->text + at) + 1) {
        const char *line = patterns->text + at;
        const bool brings_back = *line == '!';
        if (built_in && !strstr(line, last_name) && (brings_back || !reason))
            continue;
        if (matches_line(brings_back ? line + 1 : line, name, last_name, is_folder))
            reason = brings_back ? IGNORE_NOT : IGNORE_BY_PATTERN;
    }
    return reason;
}

bool ignore_matches(const struct strbuf *patterns, const char *path, const char *name,
                    bool is_folder)
{
    return ignore_reason(patterns, path, name, is_folder) != IGNORE_NOT;
}
