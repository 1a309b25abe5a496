/* SPDX-License-Identifier: BSD-3-Clause */
/* Descriptions of programs, and the rule. */
#include "base/program.h"

#include "base/each.h"
#include "base/elf.h"
#include "base/hash.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define MAGIC "pvm-program-1"
#define FILE_BYTES_MAX (UINT64_C(1) << 48)

enum { PRIVATE_LETTERS = 4 };

/* ---- descriptions ---- */

void program_write(const struct program *program, struct strbuf *description)
{
    strbuf_addf(description, MAGIC "%c%s%x%c%s%c", 0, program->is_complete ? "+" : "",
                (unsigned)program->copy, 0, program->kind, 0);
    ARRAY_EACH(file, program->files, program->count) {
        const uint64_t numbers[] = {file->size_bytes, file->stamp, (uint64_t)file->changed_ns,
                                    (uint64_t)file->written_s};
        char digest[2 * PROGRAM_DIGEST_BYTES + 1];
        str_to_hex(digest, file->digest, sizeof(file->digest));
        strbuf_addf(description, "%s%c%s%c%s%c", file->name, 0, file->source, 0, digest, 0);
        for (size_t k = 0; k < ARRAY_LEN(numbers); k++)
            strbuf_addf(description, "%" PRIx64 "%c", numbers[k], 0);
    }
}

struct reader {
    const char *at, *end; /* a NUL precedes |end| */
    bool is_bad;
};

static const char *take_text(struct reader *reader)
{
    const char *text = reader->at;
    reader->is_bad |= text == reader->end;
    if (reader->is_bad)
        return "";
    reader->at += strlen(text) + 1;
    return text;
}

static uint64_t take_number(struct reader *reader)
{
    const char *text = take_text(reader);
    char *end;
    const uint64_t number = strtoull(text, &end, 16);
    reader->is_bad |= !*text || *end;
    return number;
}

/* The last part of its name becomes a name in the cache. */
static bool take_file(struct reader *reader, struct program_file *file)
{
    file->name = take_text(reader);
    file->source = take_text(reader);
    const char *digest = take_text(reader), *last = program_last_name(file->name);
    file->size_bytes = take_number(reader);
    file->stamp = take_number(reader);
    file->changed_ns = (int64_t)take_number(reader);
    file->written_s = (int64_t)take_number(reader);
    return !reader->is_bad && *last && !str_equal(last, ".") && !str_equal(last, "..") &&
           file->size_bytes < FILE_BYTES_MAX && strlen(digest) == 2 * sizeof(file->digest) &&
           str_from_hex(file->digest, sizeof(file->digest), digest) == 0;
}

bool program_read(struct program *program, const void *bytes, size_t length)
{
    const char *text = bytes;
    if (length == 0 || text[length - 1] != '\0')
        return false;
    struct reader reader = {text, text + length, false};
    const bool has_magic = str_equal(take_text(&reader), MAGIC);
    program->is_complete = reader.at < reader.end && *reader.at == '+';
    const uint64_t copy = take_number(&reader);
    if (!has_magic || copy > PROGRAM_OF_SYSTEM)
        return false;
    program->copy = (enum program_copy)copy;
    program->kind = take_text(&reader);
    for (program->count = 0; reader.at < reader.end; program->count++)
        if (program->count == PROGRAM_FILES_MAX ||
            !take_file(&reader, &program->files[program->count]))
            return false;
    return program->count > 0 && *program->files[0].name == '/';
}

uint64_t program_id(const struct program *program)
{
    uint64_t id = HASH_BEGIN;
    ARRAY_EACH(file, program->files, program->count) {
        id = hash_word(id, program_last_name(file->name));
        id = hash_bytes(id, file->digest, PROGRAM_DIGEST_BYTES);
    }
    return id;
}

uint64_t program_bytes(const struct program *program)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < program->count; i++)
        bytes += program->files[i].size_bytes;
    return bytes;
}

size_t program_find_library(const struct program *program, const char *name)
{
    size_t i = program->count - 1;
    while (i > 0 && !str_equal(program->files[i].name, name))
        i--;
    return i;
}

const char *program_last_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

bool program_is_library(const char *path)
{
    const char *name = program_last_name(path), *ending = strrchr(name, '.');
    return ending && (str_equal(ending, ".so") || strstr(name, ".so."));
}

bool program_is_relative_path(const char *file)
{
    return *file != '/' && strchr(file, '/');
}

/* ---- which programs it concerns ---- */

bool program_is_in_system(const char *path)
{
    static const char *const folders[] = {"/bin/",         "/sbin/",     "/lib/",     "/lib64/",
                                          "/usr/bin/",     "/usr/sbin/", "/usr/lib/", "/usr/lib64/",
                                          "/usr/libexec/", NULL};
    return str_has_any_prefix(path, folders) && !strstr(path, "/../");
}

bool program_is_of_pvm(const char *file)
{
    static const char *const libraries[] = {"libpvm3.so", "libgpvm3.so", "libfpvm3.so",
                                            PROGRAM_HOOK, NULL};
    const char *name = program_last_name(file);
    return str_equal(name, "pvm") || str_equal(name, "pvmd") || str_equal(name, "pvm-run") ||
           str_equal(name, "pvm-fs") || str_has_any_prefix(name, libraries);
}

/* As in python3.13t, a version may follow the name. */
const char *program_interpreter_folder(const char *file)
{
    static const char *const folders[][2] = {
        {"python", "python"}, {"pypy", "pypy"},   {"perl", "perl"}, {"ruby", "ruby"}, {"R", "R"},
        {"java", "security"}, {"julia", "julia"}, {"node", "node"}, {"Rscript", "R"}};
    const char *name = program_last_name(file);
    const size_t length = strcspn(name, "0123456789");
    for (size_t i = 0; i < ARRAY_LEN(folders); i++)
        if (strlen(folders[i][0]) == length && str_has_prefix(name, folders[i][0]))
            return folders[i][1];
    return NULL;
}

/* Root owns the system's files too, so for root the owner decides only outside of |installed|. */
bool program_is_users(const char *path, const char *home, uint32_t owner, uint32_t user)
{
    static const char *const installed[] = {"/usr/", "/opt/",  "/etc/", "/nix/",
                                            "/gnu/", "/snap/", NULL};
    const size_t length = home ? strlen(home) : 0;
    if (program_is_in_system(path))
        return false;
    if (length > 1 && str_has_prefix(path, home) && path[length] == '/')
        return true;
    return owner == user && (user != 0 || !str_has_any_prefix(path, installed));
}

/* True if the first |length| bytes of |path| name |folder| in an entry of a cache. */
static bool is_in_entry(const char *path, size_t length, const char *folder)
{
    const size_t tail = strlen("/" PROGRAM_CACHE "/") + PROGRAM_ID_DIGITS + strlen(folder);
    if (*path != '/' || length < tail)
        return false;
    const char *id = path + length - strlen(folder) - PROGRAM_ID_DIGITS;
    return str_has_prefix(path + length - tail, "/" PROGRAM_CACHE "/") &&
           strspn(id, "0123456789abcdef") == PROGRAM_ID_DIGITS &&
           str_has_prefix(id + PROGRAM_ID_DIGITS, folder);
}

bool program_is_copy(const char *path)
{
    return is_in_entry(path, (size_t)(program_last_name(path) - path), "/bin/");
}

size_t program_entry_length(const char *libraries)
{
    const size_t length = strcspn(libraries, ":");
    return is_in_entry(libraries, length, "/lib") ? length - strlen("/lib") : 0;
}

/* Several tasks must not mix builds, even on one host. */
bool program_needs_look(const char *file, bool has_caller, bool has_other_hosts, uint32_t count)
{
    if (program_is_in_system(file) || program_is_of_pvm(file))
        return has_caller && program_is_relative_path(file);
    return has_caller || has_other_hosts || count > 1 || program_is_copy(file);
}

/* ---- the choice of a host ---- */

static enum program_verdict copy_or_why_not(const struct program *program, const char *kind,
                                            bool may_copy)
{
    if (program->copy == PROGRAM_OF_SYSTEM)
        return PROGRAM_NOT_USERS;
    if (*program->kind && !str_equal(program->kind, kind))
        return PROGRAM_FOREIGN;
    if (!may_copy || program->copy == PROGRAM_COPY_OFF)
        return PROGRAM_FORBIDDEN;
    return program_bytes(program) > PROGRAM_BYTES_MAX ? PROGRAM_TOO_LARGE : PROGRAM_RUN_COPY;
}

enum program_verdict program_decide(const struct program *program, enum program_match match,
                                    const char *kind, bool may_copy)
{
    const enum program_verdict copy = copy_or_why_not(program, kind, may_copy);
    if (match == PROGRAM_ABSENT)
        return copy;
    if (match == PROGRAM_SAME || copy == PROGRAM_NOT_USERS || copy == PROGRAM_FOREIGN)
        return PROGRAM_RUN_OWN;
    if (match == PROGRAM_LACKS_LIBRARY) /* without a copy, the loader finds it or complains */
        return copy == PROGRAM_RUN_COPY ? copy : PROGRAM_RUN_OWN;
    return copy != PROGRAM_FORBIDDEN && program->copy == PROGRAM_COPY_ALWAYS
               ? copy
               : PROGRAM_RUN_OWN_AND_WARN;
}

/* ---- the cache ---- */

/* The end of the name stays, because a linker lets other strings of the file share it. */
const char *program_private_name(const struct program *program, uint64_t id, size_t index,
                                 char name[PROGRAM_NAME_BYTES])
{
    static const char letters[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
    uint64_t number = id / 2 + index;
    str_copy(name, PROGRAM_NAME_BYTES, program_last_name(program->files[index].name));
    for (size_t i = 0; i < PRIVATE_LETTERS && name[i]; i++, number /= strlen(letters))
        name[i] = letters[number % strlen(letters)];
    return name;
}

/* The loader reports a name that has $ORIGIN in its expanded form. */
static size_t find_needed(const struct program *program, const char *needed)
{
    for (size_t i = 1; *needed == '$' && i < program->count; i++)
        if (str_equal(program_last_name(program->files[i].name), program_last_name(needed)))
            return i;
    return program_find_library(program, needed);
}

/* The table of versions names a library by the same string as its DT_NEEDED. A DT_SONAME stays, so
 * that dlopen() and the system's libraries find the loaded library by it. */
bool program_make_private(const struct program *program, char *bytes, size_t length)
{
    const uint64_t id = program_id(program);
    char private_name[PROGRAM_NAME_BYTES];
    struct elf elf;
    bool has_changed = false;
    if (!elf_open(&elf, bytes, length))
        return false;
    for (struct elf_name name = {0}; elf_next_name(&elf, &name);) {
        const size_t index = name.tag == ELF_NEEDED ? find_needed(program, name.text) : 0;
        if (index == 0)
            continue;
        str_copy(bytes + name.text_at, strlen(name.text) + 1,
                 program_private_name(program, id, index, private_name));
        has_changed = true;
    }
    return has_changed;
}
