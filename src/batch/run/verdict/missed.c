/* SPDX-License-Identifier: BSD-3-Clause */
/* Only her computer knows which of these she has, so little is left out here. */
#include "run/verdict/missed.h"

#include "base/hash.h"
#include "base/program.h"
#include "run/util/tree.h"
#include "run/verdict/plugins.h"
#include "system/file.h"

#include <string.h>

static void tell_once(const struct missed *missed, const struct fact *fact)
{
    const uint64_t key = hash_word(hash_number(path_key(fact->path), fact->kind),
                                   fact->detail ? fact->detail : "");
    if (*fact->path == '/' && set_add(missed->told, key))
        fact_write(fact, missed->evidence);
}

/* ---- libraries ---- */

/* Writes the first |line| of |text|, and returns the rest. */
static const char *take_line(const char *text, char line[PATH_BYTES])
{
    const size_t length = strcspn(text, "\n");
    path_format(line, "%.*s", (int)length, text);
    return text[length] ? text + length + 1 : "";
}

/* Writes her path for the absolute |here|. */
static void find_her_path(const struct missed *missed, const char *here, char path[PATH_BYTES])
{
    const char *inside = path_below(here, missed->record->directory);
    if (!inside)
        inside = path_below(here, missed->record->seen);
    if (inside || !location_is_beside_program(missed->around, here, path))
        location_find(missed->around, inside ? inside : here, false, path);
}

/* |file| is the program in an entry of the cache, or its loader. Writes her |path| of that program,
 * or returns false. */
static bool find_original(const char *file, char path[PATH_BYTES])
{
    static const char entries[] = "/" PROGRAM_CACHE "/";
    static struct program program;
    struct strbuf description = {};
    const char *entry = strstr(file, entries);
    const char *end = entry ? strchr(entry + strlen(entries), '/') : nullptr;
    const bool is_found = end &&
                          read_file(path_format(path, "%.*s/description", (int)(end - file), file),
                                    &description) == 0 &&
                          program_read(&program, description.text, description.length);
    if (is_found)
        str_copy(path, PATH_BYTES, program.files->name);
    strbuf_fini(&description);
    return is_found;
}

static bool is_loaded_later(const struct open_record *record, const char *name)
{
    const struct open_entry *entry = nullptr;
    for (const char *text; (text = open_record_next_lack(record, OPEN_HAS_LIBRARY, &entry));) {
        if (str_equal(text, program_last_name(name)))
            return true;
    }
    return false;
}

static void tell_library(const struct missed *missed, const char *text, enum fact_kind kind)
{
    char name[PATH_BYTES], caller[PATH_BYTES], program[PATH_BYTES];
    char her_name[PATH_BYTES], her_program[PATH_BYTES], detail[PATH_BYTES];
    const char *library_path = take_line(take_line(take_line(text, name), caller), program);
    if ((kind == FACT_UNLOADED ? !plugins_may_be_needed(name, caller)
                               : str_has_prefix(program_last_name(caller), "libpvm")) ||
        *program != '/' || is_loaded_later(missed->record, name))
        return;
    const bool is_sent = find_original(program, her_program);
    if (!is_sent)
        find_her_path(missed, program, her_program);
    if (*name == '/')
        find_her_path(missed, name, her_name);
    path_format(detail, "%s\n%s", *name == '/' ? her_name : name, library_path);
    tell_once(missed, &(struct fact){.kind = kind,
                                     .flags = FACT_IS_LIBRARY | (is_sent ? FACT_IS_SENT : 0),
                                     .path = her_program,
                                     .detail = detail});
}

static void tell_libraries(const struct missed *missed, enum fact_kind kind)
{
    const struct open_entry *entry = nullptr;
    for (const char *text;
         (text = open_record_next_lack(missed->record, OPEN_LACKS_LIBRARY, &entry));)
        tell_library(missed, text, kind);
}

void missed_tell_plugins(const struct missed *missed)
{
    tell_libraries(missed, FACT_UNLOADED);
}

/* ---- files and packages ---- */

/* A search through PATH misses a program before it finds it, so the |executed| names are none. */
static void tell_file(const struct missed *missed, const struct map *executed, const char *name)
{
    char path[PATH_BYTES];
    if (map_get_flags(executed, path_key(program_last_name(name))) ||
        location_is_among(missed->around->scene->software, name))
        return;
    location_find(missed->around, name, false, path);
    tell_once(missed, &(struct fact){.kind = FACT_LACK, .path = path});
}

/* Python is started only for a module that was not reported before. */
static void tell_modules(const struct missed *missed, const struct imports *imports,
                         const char *python)
{
    char version[PACKAGE_WORD_BYTES];
    struct strbuf sites = {};
    MAP_EACH(const char, module, &imports->modules) {
        if (!set_add(missed->told, hash_word(HASH_BEGIN, module)))
            continue;
        if (sites.length == 0)
            packages_list_sites(python, &sites);
        if (sites.length > 0 && !packages_find_among(&sites, module, version))
            fact_write(
                &(struct fact){
                    .kind = FACT_LACK, .flags = FACT_IS_MODULE, .path = "/", .detail = module},
                missed->evidence);
    }
    strbuf_fini(&sites);
}

void missed_tell_all(const struct missed *missed, const struct imports *imports)
{
    const struct open_record *record = missed->record;
    const struct open_entry *entry = nullptr;
    const char *python = nullptr;
    struct map executed = {};
    while ((entry = open_record_next(record, entry))) {
        const char *name = open_entry_name(record, entry), *last = program_last_name(name);
        if (!(entry->flags & OPEN_HAS_EXECUTED))
            continue;
        set_add(&executed, path_key(last));
        if (*name == '/' && str_has_prefix(last, "python") && program_interpreter_folder(name))
            python = name;
    }
    while ((entry = open_record_next(record, entry))) {
        if (entry->flags & OPEN_HAS_MISSED && !(entry->flags & (OPEN_EXISTED | OPEN_ANY_CHANGE)) &&
            *open_entry_name(record, entry) == '/')
            tell_file(missed, &executed, open_entry_name(record, entry));
    }
    for (const char *name; (name = open_record_next_lack(record, OPEN_LACKS_FILE, &entry));)
        tell_file(missed, &executed, name);
    tell_libraries(missed, FACT_LACK);
    if (python)
        tell_modules(missed, imports, python);
    map_fini(&executed);
}
