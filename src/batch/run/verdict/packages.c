/* SPDX-License-Identifier: BSD-3-Clause */
/* A package's version is in the name of its directory NAME-VERSION.dist-info, whose RECORD lists
 * its files. Debian's packages have an egg-info with top_level.txt instead. */
#include "run/verdict/packages.h"

#include "base/names.h"
#include "os/spawn.h"
#include "run/util/tree.h"
#include "system/file.h"

#include <errno.h>
#include <strings.h>
#include <sys/wait.h>
#include <unistd.h>

#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define DIGITS "0123456789"
#define BLANKS " \t"

extern char **environ;

/* ---- imports ---- */

/* Returns the end of the dotted name at |at|. */
static const char *take_module(const char *at, struct map *modules)
{
    char name[PACKAGE_WORD_BYTES];
    at += strspn(at, BLANKS);
    str_format(name, sizeof(name), "%.*s", (int)strspn(at, LETTERS), at);
    if (*name)
        str_copy(entry_make(modules, path_key(name), sizeof(name)), sizeof(name), name);
    return at + strspn(at, LETTERS ".");
}

/* Returns the end of |word| and of the blanks around it, or nullptr if |at| has something else. */
static const char *behind_word(const char *at, const char *word)
{
    at += strspn(at, BLANKS);
    if (!str_has_prefix(at, word))
        return nullptr;
    at += strlen(word);
    return strspn(at, BLANKS) > 0 ? at + strspn(at, BLANKS) : nullptr;
}

static void take_statement(const char *at, struct map *modules)
{
    const char *from = behind_word(at, "from");
    if (from && behind_word(from + strspn(from, LETTERS "."), "import"))
        take_module(from, modules);
    for (at = behind_word(at, "import"); at; at = *at == ',' ? at + 1 : nullptr) {
        at = take_module(at, modules);
        const char *alias = behind_word(at, "as");
        at = alias ? alias + strspn(alias, LETTERS) : at;
        at += strspn(at, BLANKS);
    }
}

void packages_scan_imports(const char *text, struct map *modules)
{
    static const char before_statement[] = "\n;:'\"";
    for (const char *at = text; *at; at += strspn(at, before_statement)) {
        take_statement(at, modules);
        at += strcspn(at, before_statement);
    }
}

bool packages_split(const char *path, char site[PATH_BYTES], char module[PACKAGE_WORD_BYTES])
{
    static const char ending[] = "site-packages/";
    const char *found = strstr(path, "/site-packages/");
    if (!found && !(found = strstr(path, "/dist-packages/")))
        return false;
    const char *name = found + sizeof(ending);
    path_format(site, "%.*s", (int)(name - 1 - path), path);
    str_format(module, PACKAGE_WORD_BYTES, "%.*s", (int)strspn(name, LETTERS), name);
    return *module && name[strlen(module)] != '-';
}

/* ---- versions ---- */

static size_t length_of_two_numbers(const char *version)
{
    const size_t first = strspn(version, DIGITS);
    return version[first] == '.' ? first + 1 + strspn(version + first + 1, DIGITS) : first;
}

bool packages_agree(const char *version, const char *other)
{
    const size_t length = length_of_two_numbers(version);
    return length == length_of_two_numbers(other) && strncmp(version, other, length) == 0;
}

struct search {
    const char *module;
    bool reads_lists; /* else the package must have the module's name */
    char *version;
};

static bool lists_module(const char *directory, const char *list, const char *module)
{
    char path[PATH_BYTES];
    struct strbuf text = {0};
    bool is_listed = false;
    read_file(path_format(path, "%s/%s", directory, list), &text);
    for (const char *line = strbuf_text(&text); *line && !is_listed; line += strspn(line, "\n")) {
        is_listed = str_has_prefix(line, module) && strspn(line, LETTERS) == strlen(module) &&
                    line[strlen(module)] != '-';
        line += strcspn(line, "\n");
    }
    strbuf_fini(&text);
    return is_listed;
}

static void look_at_package(void *context, const char *path, const char *name,
                            const struct stat *status)
{
    const struct search *search = context;
    const char *extension = strrchr(name, '.'), *dash = strchr(name, '-');
    if (*search->version || !extension || dash >= extension || !dash ||
        !is_one_of(extension, NAMES(".dist-info", ".egg-info")))
        return;
    const size_t length = strlen(search->module);
    const bool is_found = search->reads_lists
                              ? lists_module(path, "top_level.txt", search->module) ||
                                    lists_module(path, "RECORD", search->module)
                              : dash == name + length &&
                                    strncasecmp(name, search->module, length) == 0;
    if (is_found)
        str_format(search->version, PACKAGE_WORD_BYTES, "%.*s",
                   (int)MIN_OF(strcspn(dash + 1, "-"), (size_t)(extension - dash - 1)), dash + 1);
}

bool packages_find_version(const char *site, const char *module, char version[PACKAGE_WORD_BYTES])
{
    char path[PATH_BYTES];
    struct search search = {.module = module, .version = version};
    *version = '\0';
    file_each(site, look_at_package, &search);
    /* Several packages share a directory that has no __init__.py. */
    search.reads_lists = access(path_format(path, "%s/%s/__init__.py", site, module), F_OK) == 0 ||
                         access(path_format(path, "%s/%s.py", site, module), F_OK) == 0;
    if (!*version && search.reads_lists)
        file_each(site, look_at_package, &search);
    return *version != '\0';
}

const char *packages_find_among(const struct strbuf *sites, const char *module,
                                char version[PACKAGE_WORD_BYTES])
{
    WORDS_EACH(site, sites) {
        if (strstr(site, "-packages") && packages_find_version(site, module, version))
            return site;
    }
    return nullptr;
}

void packages_list_sites(const char *python, struct strbuf *sites)
{
    static const char code[] = "import sys; sys.stdout.write('\\0'.join(sys.path[1:] + ['']))";
    char *const argv[] = {(char *)python, (char *)"-c", (char *)code, nullptr};
    const int fd = temporary_file();
    const struct spawn_plan plan = {.path = python,
                                    .argv = argv,
                                    .environment = environ,
                                    .stdin_fd = -1,
                                    .stdout_fd = fd,
                                    .stderr_fd = -1};
    char text[CHUNK_BYTES];
    pid_t pid;
    if (fd < 0)
        return;
    if (spawn_process(&plan, &pid) == 0) {
        while (waitpid(pid, nullptr, 0) < 0 && errno == EINTR)
            continue;
        const ssize_t length = pread(fd, text, sizeof(text), 0);
        text_add(sites, text, length > 0 ? (size_t)length : 0);
    }
    close(fd);
}
