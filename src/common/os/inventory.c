/* SPDX-License-Identifier: BSD-3-Clause */
/* Walks a folder twice: first for its size, and only within the limits for the digests. */
#include "os/inventory.h"

#include "base/hash.h"
#include "system/clock.h"
#include "system/file.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ALWAYS_IGNORED ".git\0.hg\0.svn\0__pycache__\0.pvm-run.*\0" INVENTORY_REPLACED
#define BLANKS " \t\r\n"
#define BYTES_MAX ((uint64_t)INVENTORY_MIB_MAX << 20)

enum {
    WALKED_MAX = 3 * INVENTORY_ENTRIES_MAX,
    LARGE_PARTS = 10, /* a part is named if it takes a tenth of a limit */
    NAMED_MAX = 5,
    NUMBERS_BYTES_MAX = 56, /* of an entry */
    PATH_BYTES = 4096,
    PIECE_WORDS = 4096,
    IGNORE_BYTES_MAX = 1 << 20
};

struct walk {
    const char *top;
    char path[PATH_BYTES];
    struct strbuf patterns;   /* list of strings */
    struct strbuf *inventory; /* NULL = only count */
    struct strbuf large_parts, left_out;
    uint64_t left_out_count, count, total_bytes, text_bytes;
};

/* ---- digests ---- */

static uint64_t mix_word(uint64_t digest, uint64_t word)
{
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    word = __builtin_bswap64(word);
#endif
    word *= UINT64_C(0xbf58476d1ce4e5b9);
    digest = (digest ^ word ^ word >> 31) * UINT64_C(0x9e3779b97f4a7c15);
    return digest ^ digest >> 29;
}

uint64_t inventory_digest(const char *path, const struct stat *status)
{
    uint64_t words[PIECE_WORDS + 1], digest = hash_number(HASH_BEGIN, (uint64_t)status->st_size);
    ssize_t got = S_ISLNK(status->st_mode) ? readlink(path, (char *)words, PATH_BYTES) : -1;
    if (got >= 0)
        return hash_bytes(HASH_BEGIN, words, (size_t)got);
    const int fd = S_ISREG(status->st_mode) ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    if (fd < 0)
        return 0;
    while ((got = read(fd, words, PIECE_WORDS * sizeof(*words))) > 0) {
        memset((char *)words + got, 0, sizeof(*words));
        for (size_t i = 0; i * sizeof(*words) < (size_t)got; i++)
            digest = mix_word(digest, words[i]);
    }
    close(fd);
    return got < 0 ? 0 : digest;
}

/* ---- entries that are left out ---- */

/* Editors may write a byte order mark, carriage returns, and blanks at the end of a line. */
static void read_patterns(struct walk *walk)
{
    struct strbuf text = {0};
    str_format(walk->path, PATH_BYTES, "%s/.pvmignore", walk->top);
    file_read(walk->path, IGNORE_BYTES_MAX, &text);
    const char *line = strbuf_text(&text);
    strbuf_add(&walk->patterns, ALWAYS_IGNORED, sizeof(ALWAYS_IGNORED));
    for (line += str_has_prefix(line, "\xef\xbb\xbf") ? 3 : 0; *(line += strspn(line, BLANKS));) {
        int length = (int)strcspn(line, "\r\n");
        while (strchr(BLANKS, line[length - 1]))
            length--;
        if (*line != '#')
            strbuf_addf(&walk->patterns, "%.*s%c", length, line, 0);
        line += length;
    }
    strbuf_fini(&text);
}

/* As for Git, a pattern with a slash before its end begins at the top, and a pattern with a slash
 * at its end is for folders. |name| begins with a slash, which two stars may stand for. */
static bool matches_pattern(const char *line, const char *name, bool is_folder)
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
        name = strrchr(name, '/') + 1;
    else if (*pattern != '/' && !str_has_prefix(pattern, "**"))
        name++;
    return fnmatch(pattern, name, strstr(pattern, "**") ? 0 : FNM_PATHNAME) == 0;
}

static bool has_entry(const char *folder, const char *name)
{
    char path[PATH_BYTES];
    str_format(path, sizeof(path), "%s/%s", folder, name);
    return access(path, F_OK) == 0;
}

/* The last pattern that matches decides. */
static bool is_left_out(const struct walk *walk, bool is_folder)
{
    bool is_out = is_folder &&
                  (has_entry(walk->path, "pyvenv.cfg") || has_entry(walk->path, "conda-meta"));
    for (size_t at = 0; at < walk->patterns.length; at += strlen(walk->patterns.text + at) + 1) {
        const char *line = walk->patterns.text + at;
        if (matches_pattern(*line == '!' ? line + 1 : line, walk->path + strlen(walk->top),
                            is_folder))
            is_out = *line != '!';
    }
    return is_out;
}

/* No job misses Python's caches, or PVM's own files. */
static void note_left_out(struct walk *walk, const char *name)
{
    const char *last = strrchr(walk->path, '/') + 1;
    if (!walk->inventory && !str_equal(last, "__pycache__") && !str_has_prefix(last, ".pvm-") &&
        ++walk->left_out_count <= NAMED_MAX)
        strbuf_addf(&walk->left_out, "%s%.100s", walk->left_out_count > 1 ? ", " : "", name);
}

/* ---- the walk ---- */

static bool lies_in(const char *path, const char *folder)
{
    return str_equal(folder, "/") ||
           (str_has_prefix(path, folder) && strchr("/", path[strlen(folder)]));
}

/* Takes the status of a link's target, unless the link means the same in a copy, dangles, or leads
 * to a folder above itself. */
static void follow_link(const struct walk *walk, const char *target, struct stat *status)
{
    char real[PATH_BYTES];
    if (realpath(walk->path, real) && (*target == '/' || !lies_in(real, walk->top)) &&
        !lies_in(walk->path, real))
        stat(real, status);
}

static void add_entry(struct walk *walk, const char *name, const char *target,
                      const struct stat *status)
{
    enum inventory_kind kind = S_ISDIR(status->st_mode) ? INVENTORY_FOLDER : INVENTORY_LINK;
    if (S_ISREG(status->st_mode)) {
        kind = INVENTORY_FILE;
        walk->total_bytes += (uint64_t)status->st_size;
    }
    walk->count++;
    walk->text_bytes += NUMBERS_BYTES_MAX + strlen(name) + strlen(target);
    if (walk->inventory)
        strbuf_addf(walk->inventory, "%c %x %" PRIx64 " %" PRIx64 " %" PRIx64 " %s%c%s%c",
                    (int)kind, (unsigned)status->st_mode & 0777, (uint64_t)status->st_size,
                    (uint64_t)timespec_ns(status->st_mtim),
                    walk->total_bytes <= BYTES_MAX ? inventory_digest(walk->path, status) : 0, name,
                    0, kind == INVENTORY_LINK ? target : "", 0);
}

static void walk_folder(struct walk *walk);

static void walk_entry(struct walk *walk)
{
    const char *name = walk->path + strlen(walk->top) + 1;
    char target[PATH_BYTES] = "";
    struct stat status;
    if (lstat(walk->path, &status) < 0)
        return;
    if (S_ISLNK(status.st_mode) && readlink(walk->path, target, sizeof(target) - 1) > 0)
        follow_link(walk, target, &status);
    const bool is_folder = S_ISDIR(status.st_mode);
    const bool is_readable = S_ISLNK(status.st_mode) ||
                             ((is_folder || S_ISREG(status.st_mode)) && !access(walk->path, R_OK));
    if (!is_readable || is_left_out(walk, is_folder)) {
        note_left_out(walk, name);
        return;
    }
    add_entry(walk, name, target, &status);
    if (is_folder)
        walk_folder(walk);
}

static void note_if_large(struct walk *walk, const char *name, uint64_t count, uint64_t bytes)
{
    if (count > INVENTORY_ENTRIES_MAX / LARGE_PARTS)
        strbuf_addf(&walk->large_parts, ", %s has %s%" PRIu64 " files", name,
                    walk->count < WALKED_MAX ? "" : "over ", count);
    else if (bytes > BYTES_MAX / LARGE_PARTS)
        strbuf_addf(&walk->large_parts, ", %s has %" PRIu64 " MiB", name, bytes >> 20);
}

static void walk_folder(struct walk *walk)
{
    const size_t length = strlen(walk->path);
    DIR *folder = opendir(walk->path);
    if (!folder)
        return;
    for (const struct dirent *entry; walk->count < WALKED_MAX && (entry = readdir(folder));) {
        const char *name = entry->d_name;
        const uint64_t count = walk->count, total_bytes = walk->total_bytes;
        if (str_equal(name, ".") || str_equal(name, "..") || length + strlen(name) + 2 > PATH_BYTES)
            continue;
        str_format(walk->path + length, PATH_BYTES - length, "/%s", name);
        walk_entry(walk);
        if (length == strlen(walk->top))
            note_if_large(walk, name, walk->count - count, walk->total_bytes - total_bytes);
    }
    closedir(folder);
    walk->path[length] = '\0';
}

static void add_named_files(struct walk *walk, const struct strbuf *words)
{
    struct stat status;
    for (size_t at = 0; at < words->length && walk->count < INVENTORY_ENTRIES_MAX;) {
        const char *word = words->text + at;
        at += strlen(word) + 1;
        str_format(walk->path, PATH_BYTES, "%s/%s", walk->top, word);
        if (*word != '/' && stat(walk->path, &status) == 0 && S_ISREG(status.st_mode))
            add_entry(walk, word, "", &status);
    }
}

void inventory_make(struct strbuf *inventory, const char *folder, const char *home,
                    const struct strbuf *words, size_t text_bytes_max)
{
    struct walk walk = {.top = folder};
    read_patterns(&walk);
    const bool is_home = home && realpath(home, walk.path) && lies_in(walk.path, folder);
    str_copy(walk.path, PATH_BYTES, folder);
    if (is_home)
        strbuf_addf(inventory, "it holds your home");
    else
        walk_folder(&walk);
    if (walk.count > INVENTORY_ENTRIES_MAX || walk.total_bytes > BYTES_MAX)
        strbuf_addf(inventory,
                    "it is above the limit of %d MiB and %d files (list parts in .pvmignore%.400s)",
                    INVENTORY_MIB_MAX, INVENTORY_ENTRIES_MAX, strbuf_text(&walk.large_parts));
    else if (walk.text_bytes > text_bytes_max)
        strbuf_addf(inventory, "it has too many files (list parts in .pvmignore)");
    if (walk.left_out_count > NAMED_MAX)
        strbuf_addf(&walk.left_out, " and %" PRIu64 " more", walk.left_out_count - NAMED_MAX);
    strbuf_addf(inventory, "%c%s%c", 0, strbuf_text(&walk.left_out), 0);
    walk.inventory = inventory;
    walk.count = walk.total_bytes = 0;
    if (*strbuf_text(inventory))
        add_named_files(&walk, words);
    else
        walk_folder(&walk);
    inventory->failed |= walk.patterns.failed;
    strbuf_fini(&walk.patterns);
    strbuf_fini(&walk.large_parts);
    strbuf_fini(&walk.left_out);
}

/* ---- reading ---- */

const char *inventory_left_out(const struct strbuf *inventory)
{
    const size_t start = strlen(strbuf_text(inventory)) + 1;
    return start < inventory->length ? inventory->text + start : "";
}

bool inventory_next(const struct strbuf *inventory, struct inventory_entry *entry)
{
    uint64_t *const numbers[] = {&entry->permissions, &entry->size_bytes, &entry->mtime_ns,
                                 &entry->digest};
    const size_t start = entry->end ? entry->end
                                    : strlen(strbuf_text(inventory)) +
                                          strlen(inventory_left_out(inventory)) + 2;
    if (start >= inventory->length)
        return false;
    char *at = inventory->text + start;
    entry->kind = (enum inventory_kind)at[0];
    at++;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        *numbers[i] = strtoull(at, &at, 16);
    if (*at != ' ' || at + strlen(at) >= inventory->text + inventory->length)
        return false;
    entry->name = at + 1;
    entry->target = at + strlen(at) + 1;
    entry->end = (size_t)(entry->target - inventory->text) + strlen(entry->target) + 1;
    return true;
}

static bool is_equal(const struct inventory_entry *entry, const char *path,
                     const struct stat *status)
{
    if (entry->kind == INVENTORY_FOLDER)
        return S_ISDIR(status->st_mode);
    return (uint64_t)status->st_size == entry->size_bytes &&
           (!entry->digest || inventory_digest(path, status) == entry->digest);
}

void inventory_compare(const struct strbuf *inventory, const char *folder, struct strbuf *text)
{
    char path[PATH_BYTES];
    struct stat status;
    size_t count = 0;
    for (struct inventory_entry entry = {0}; inventory_next(inventory, &entry);) {
        str_format(path, sizeof(path), "%s/%s", folder, entry.name);
        const bool is_there = (entry.kind == INVENTORY_LINK ? lstat : stat)(path, &status) == 0;
        if (is_there && is_equal(&entry, path, &status))
            continue;
        if (++count <= NAMED_MAX)
            strbuf_addf(text, "%s%.200s %s", count > 1 ? ", " : " (", entry.name,
                        is_there ? "differs" : "is missing");
    }
    if (count > NAMED_MAX)
        strbuf_addf(text, ", and %zu more differ or are missing", count - NAMED_MAX);
    if (count > 0)
        strbuf_addf(text, ")");
    if (*strbuf_text(inventory))
        strbuf_addf(text,
                    "; of this folder only the files on the command line are compared, "
                    "because %s",
                    inventory->text);
}
