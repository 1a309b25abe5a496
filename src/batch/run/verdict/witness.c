/* SPDX-License-Identifier: BSD-3-Clause */
/* Goes through the entries of a record that have changed since it last did. */
#include "run/verdict/witness.h"

#include "base/environment.h"
#include "base/hash.h"
#include "base/mem.h"
#include "os/clock.h"
#include "os/file_digest.h"
#include "run/options/per_host.h"
#include "run/util/outward_links.h"
#include "run/util/tree.h"
#include "run/verdict/imports.h"
#include "run/verdict/location.h"
#include "run/verdict/missed.h"
#include "run/watch/watch.h"
#include "system/file.h"

#include <dirent.h>
#include <stdlib.h>
#include <unistd.h>

extern char **environ;

/* A larger file is read only if she may have it. */
constexpr uint64_t ALWAYS_READ_BYTES = 16 << 20;

struct witness {
    struct brief brief;
    char real_home[PATH_BYTES];
    struct map told;    /* the set of the uses outside the copy that need no second report */
    struct map made;    /* the set of the path_key() of what the programs have created there */
    struct map cursors; /* the address of a record -> struct cursor */
    struct imports imports;
};

/* The change counts of a record at the last report, and at the last one of ended work. */
struct cursor {
    uint64_t stamp; /* tells the jobs of a slot apart */
    uint32_t at_last, at_end;
    bool has_told_gap;
};

/* One call of witness_testify(). */
struct hearing {
    struct witness *witness;
    const struct open_record *record;
    struct surroundings around;
    struct map environments; /* for ownership_find_environment() */
    uint64_t now_us;
    bool has_ended;
    struct strbuf *evidence;
};

/* An entry of the record. */
struct use {
    const struct open_entry *entry;
    unsigned flags;
    enum region region;
    bool is_beside_program; /* in the cache */
    char name[PATH_BYTES];  /* as in the record; for a listing that of the directory */
    char here[PATH_BYTES], there[PATH_BYTES]; /* absolute, on this host and on her computer */
};

struct witness *witness_open(struct rd brief)
{
    struct witness *witness = allocate(1, sizeof(*witness));
    const char *home = getenv("HOME");
    if (!home || !realpath(home, witness->real_home))
        *witness->real_home = '\0';
    if (brief_read(&witness->brief, brief))
        return witness;
    witness_close(witness);
    return nullptr;
}

void witness_close(struct witness *witness)
{
    if (!witness)
        return;
    brief_fini(&witness->brief);
    map_fini(&witness->told);
    map_fini(&witness->made);
    map_free_values(&witness->cursors);
    imports_fini(&witness->imports);
    mem_free(witness);
}

static bool is_withheld(const struct hearing *hearing, const struct use *use)
{
    const struct map *withheld = hearing->around.scene->withheld;
    return use->region == REGION_BESIDE && withheld &&
           map_get_flags(withheld, path_key(use->there));
}

static struct fact fact_of(const struct hearing *hearing, const struct use *use,
                           enum fact_kind kind, enum open_mark mark)
{
    const uint64_t time_us = use->entry->moments[mark].time_us + OPEN_RECORD_TIME_STEP_US;
    const bool is_bare = use->region == REGION_BESIDE ||
                         (use->region == REGION_INSIDE &&
                          hearing->around.scene->kind == SCENE_BARE);
    return (struct fact){.kind = kind,
                         .flags = (use->region == REGION_INSIDE ? FACT_IS_INSIDE : 0) |
                                  (is_bare ? FACT_IS_BARE : 0) |
                                  (hearing->around.scene->has_one_directory ? FACT_IS_SERVED : 0) |
                                  (use->is_beside_program ? FACT_IS_BESIDE_PROGRAM : 0),
                         .path = use->there,
                         .time_us = hearing->now_us - MIN_OF(time_us, hearing->now_us)};
}

static bool may_be_hers(const struct hearing *hearing, const char *there)
{
    const struct brief *brief = &hearing->witness->brief;
    const char *home = strbuf_text(&brief->home);
    const char *rest = path_below(there, home);
    char top[PATH_BYTES];
    if (!rest)
        rest = there + 1;
    path_format(top, "%.*s", (int)(rest - there + (ptrdiff_t)strcspn(rest, "/")), there);
    return !*rest || words_have(&brief->tops, top) ||
           words_have(&brief->tops, path_format(top, "%.*s*", (int)(rest - there), there));
}

static void add_contents(const struct hearing *hearing, const struct use *use,
                         const struct stat *status, struct fact *fact)
{
    fact->size_bytes = (uint64_t)status->st_size;
    fact->identity = file_identity_find(use->here);
    if (fact->kind != FACT_LOOK &&
        (fact->size_bytes <= ALWAYS_READ_BYTES || may_be_hers(hearing, use->there)))
        fact->digest = file_digest(use->here, status);
}

/* ---- uses ---- */

/* A program that opens a missing file with O_CREAT, and only writes, has not needed it. */
static bool has_missed(unsigned flags)
{
    return !(flags & OPEN_EXISTED) && (flags & OPEN_HAS_MISSED || (flags & OPEN_HAS_FOUND_NOTHING &&
                                                                   flags & OPEN_HAS_READ_FIRST));
}

/* As a file does that another run had brought to this host. */
static bool has_vanished(unsigned flags)
{
    return flags & OPEN_EXISTED && flags & OPEN_HAS_MISSED && !(flags & OPEN_ANY_CHANGE);
}

/* --return takes a path as it stands, also on a host whose home lies elsewhere. */
static unsigned flags_of_result(const struct use *use)
{
    const bool has_appended = use->flags & OPEN_HAS_APPENDED &&
                              !(use->flags & (OPEN_HAS_EMPTIED | OPEN_HAS_REPLACED));
    return use->region != REGION_BESIDE && (has_appended || !str_equal(use->here, use->there))
               ? FACT_CANNOT_RETURN
               : 0;
}

/* Until the work has ended, it may still make the file. On a shared disk she may have made it, as
 * for a program that waits for it. */
static void tell_miss(const struct hearing *hearing, const struct use *use)
{
    const char *own_project = hearing->around.scene->own_project;
    struct fact fact = fact_of(hearing, use, FACT_MISS, OPEN_LAST_MISS);
    if (location_is_among(hearing->around.scene->returned, use->here))
        return; /* the user has called it a result */
    if (open_entry_was_missed(use->entry, OPEN_FOR_OUTPUT) && !(use->flags & OPEN_ANY_CHANGE))
        fact.flags |= FACT_IS_FOR_OUTPUT | flags_of_result(use);
    if (use->flags & OPEN_ANY_CHANGE || !hearing->has_ended) {
        if (use->region == REGION_TEMPORARY || use->region == REGION_SETTINGS)
            return;
        fact.flags |= FACT_WAS_MADE;
    } else if (use->region == REGION_INSIDE && own_project &&
               file_exists_in(own_project, use->name)) {
        fact.flags |= FACT_IN_OWN_PROJECT;
    } else if (use->region != REGION_INSIDE) {
        fact.identity = file_identity_find(use->here);
    }
    fact_write(&fact, hearing->evidence);
}

static void tell_listing(const struct hearing *hearing, const struct use *use)
{
    const struct surroundings *around = &hearing->around;
    struct fact fact = fact_of(hearing, use, FACT_LISTING, OPEN_LAST_LISTING);
    struct strbuf names = {0};
    if (use->region == REGION_INSIDE
            ? around->scene->kind != SCENE_BARE
            : str_equal(use->here, around->tmpdir) || !may_be_hers(hearing, use->there))
        return;
    DIR *stream = opendir(use->here);
    if (!stream)
        return;
    for (const struct dirent *entry; (entry = readdir(stream));)
        if (*entry->d_name != '.')
            text_addf(&names, "/%s", entry->d_name);
    closedir(stream);
    fact.detail = names.text;
    if (is_withheld(hearing, use))
        fact.flags |= FACT_IS_WITHHELD;
    fact_write(&fact, hearing->evidence);
    strbuf_fini(&names);
}

static void tell_read(const struct hearing *hearing, const struct use *use)
{
    const bool has_read = use->flags & OPEN_HAS_READ;
    struct fact fact = fact_of(hearing, use, has_read ? FACT_READ : FACT_LOOK, OPEN_FIRST_USE);
    struct stat status;
    if (stat(use->here, &status) < 0 || !S_ISREG(status.st_mode))
        return;
    add_contents(hearing, use, &status, &fact);
    fact_write(&fact, hearing->evidence);
}

/* False for what this host's programs have made, and for its installed environments. */
static bool may_concern_her(struct hearing *hearing, const struct use *use)
{
    char top[PATH_BYTES];
    return !map_get_flags(&hearing->witness->made, path_key(use->here)) &&
           ownership_find_environment(&hearing->environments, use->here, top) == ENVIRONMENT_NONE;
}

static void tell_use(struct hearing *hearing, const struct use *use)
{
    const unsigned flags = use->flags;
    const bool is_private = use->region == REGION_INSIDE || use->region == REGION_BESIDE;
    if (flags & OPEN_HAS_LISTED) {
        if (use->region == REGION_INSIDE || may_concern_her(hearing, use))
            tell_listing(hearing, use);
    } else if (has_missed(flags) || (!is_private && has_vanished(flags))) {
        tell_miss(hearing, use);
    } else if (flags & OPEN_EXISTED && flags & (OPEN_HAS_READ | OPEN_HAS_LOOKED) &&
               !(flags & (OPEN_ANY_CHANGE | OPEN_WAS_DIRECTORY | OPEN_WAS_SPECIAL)) &&
               (is_private || may_concern_her(hearing, use))) {
        imports_note_file(&hearing->witness->imports, use->there, use->here,
                          flags & OPEN_HAS_EXECUTED);
        if (!is_private)
            tell_read(hearing, use);
    }
}

/* ---- changes ---- */

/* Writes her path of the nearest directory above that the programs have not made. */
static void find_base(const struct hearing *hearing, const struct use *use, char base[PATH_BYTES])
{
    char here[PATH_BYTES];
    str_copy(here, sizeof(here), use->here);
    str_copy(base, PATH_BYTES, use->there);
    for (char *own, *hers; (own = strrchr(here, '/')) && (hers = strrchr(base, '/'));) {
        *own = *hers = '\0';
        if (!map_get_flags(&hearing->witness->made, path_key(here)))
            return;
    }
}

/* A neighbour's new contents come back, but its removal does not. */
static bool comes_back(const struct hearing *hearing, const struct use *use)
{
    const struct scene *scene = hearing->around.scene;
    struct stat status;
    if (use->region == REGION_BESIDE)
        return (scene->returns_neighbours && lstat(use->here, &status) == 0) ||
               annex_has(use->here + strlen(hearing->around.top));
    return location_is_among(scene->returned, use->here);
}

/* True if the command names a file in |directory| that the programs have found and read. */
static bool has_input_in(const struct hearing *hearing, const char *directory)
{
    const struct open_record *record = hearing->record;
    const char *command = hearing->around.scene->command;
    for (const struct open_entry *entry = nullptr;
         command && (entry = open_record_next(record, entry));) {
        const char *name = open_entry_name(record, entry), *rest = path_below(name, directory);
        if (rest && !strchr(rest, '/') && entry->flags & OPEN_EXISTED &&
            entry->flags & OPEN_HAS_READ_FIRST && strstr(command, name))
            return true;
    }
    return false;
}

/* True if the command names |directory|, which the programs have made, and they have read nothing
 * there. They would read their scratch files. */
static bool is_new_output_directory(const struct hearing *hearing, const char *directory)
{
    const struct open_record *record = hearing->record;
    const char *command = hearing->around.scene->command;
    if (!command || !strstr(command, directory) ||
        !map_get_flags(&hearing->witness->made, path_key(directory)))
        return false;
    for (const struct open_entry *entry = nullptr; (entry = open_record_next(record, entry));)
        if (entry->flags & OPEN_HAS_READ && !(entry->flags & OPEN_HAS_RENAMED) &&
            path_below(open_entry_name(record, entry), directory))
            return false;
    return true;
}

/* A file in /tmp may be a result if it lies beside an input, in a directory that she has too, or in
 * a new one for outputs. Then this writes the |base| that she must have. */
static bool may_be_result(const struct hearing *hearing, const struct use *use,
                          char base[PATH_BYTES], struct fact *fact)
{
    const char *root = ownership_temporary_root(use->here), *tmpdir = hearing->around.tmpdir;
    if (!root || (path_below(use->here, tmpdir) && strlen(tmpdir) > strlen(root) + 1))
        return false;
    const char *slash = strchr(use->here + MIN_OF(strlen(root) + 1, strlen(use->here)), '/');
    if (!slash) {
        str_copy(base, PATH_BYTES, root);
        return has_input_in(hearing, root);
    }
    path_format(base, "%.*s", (int)(slash - use->here), use->here);
    if (is_new_output_directory(hearing, base))
        str_copy(base, PATH_BYTES, root);
    else
        fact->flags |= FACT_IS_TEMPORARY;
    return true;
}

/* A new directory is no result by itself, but one that a rename has brought has files. */
static void tell_change(struct hearing *hearing, const struct use *use)
{
    char base[PATH_BYTES], top[PATH_BYTES];
    struct stat status;
    struct fact fact = fact_of(hearing, use, FACT_WRITE, OPEN_LAST_USE);
    const bool is_temporary = use->region == REGION_TEMPORARY;
    if ((is_temporary ? !may_be_result(hearing, use, base, &fact)
                      : use->region != REGION_OUTSIDE && use->region != REGION_BESIDE) ||
        comes_back(hearing, use) ||
        ownership_find_environment(&hearing->environments, use->here, top) != ENVIRONMENT_NONE)
        return;
    if (lstat(use->here, &status) < 0) {
        fact.kind = FACT_REMOVAL;
        if (use->flags & OPEN_EXISTED)
            fact_write(&fact, hearing->evidence);
    } else if (S_ISDIR(status.st_mode) ? use->flags & OPEN_HAS_REPLACED
                                       : S_ISREG(status.st_mode) || S_ISLNK(status.st_mode)) {
        if (!is_temporary)
            find_base(hearing, use, base);
        fact.detail = base;
        fact.flags |= flags_of_result(use);
        add_contents(hearing, use, &status, &fact);
        fact_write(&fact, hearing->evidence);
    }
}

/* ---- the record ---- */

static const char *root_of(const struct scene *scene, const char *name)
{
    if (scene->shown)
        WORDS_EACH(path, scene->shown)
            if (path_below(name, path))
                return scene->shadow;
    return "";
}

static void describe(const struct hearing *hearing, const struct open_entry *entry, struct use *use)
{
    const char *name = open_entry_name(hearing->record, entry);
    const char *mount = hearing->around.scene->mount;
    const size_t length = strlen(name);
    const bool is_listing = length >= 2 && str_equal(name + length - 2, "/.");
    use->entry = entry;
    use->flags = entry->flags;
    path_format(use->name, "%.*s", (int)(is_listing ? MAX_OF(length - 2, 1) : length), name);
    if (*name == '/')
        path_format(use->here, "%s%s", root_of(hearing->around.scene, use->name), use->name);
    else
        path_format(use->here, "%s/%s", mount ? mount : hearing->record->directory, use->name);
    use->region = location_find(&hearing->around, use->name,
                                is_listing || use->flags & OPEN_WAS_DIRECTORY, use->there);
    use->is_beside_program = use->region == REGION_OWN && !is_listing &&
                             !(use->flags & OPEN_EXISTED) &&
                             location_is_beside_program(&hearing->around, use->name, use->there);
    if (use->is_beside_program)
        use->region = REGION_OUTSIDE;
}

/* Another job that uses a path outside in the same way, and finds the same file, tells nothing. */
static bool is_news(struct hearing *hearing, const struct open_entry *entry)
{
    const char *name = open_entry_name(hearing->record, entry);
    if (*name != '/')
        return true;
    uint64_t key = hash_number(path_key(name), entry->flags);
    key = hash_number(hash_number(key, entry->first.size_bytes), entry->first.mtime_ns);
    key = hash_number(key, (has_missed(entry->flags) || has_vanished(entry->flags)) &&
                               hearing->has_ended);
    return set_add(&hearing->witness->told, key);
}

/* A miss or a listing that was right for an earlier job may be wrong by now. */
static bool may_be_outdated(const struct hearing *hearing, const struct open_entry *entry)
{
    const struct map *withheld = hearing->around.scene->withheld;
    return withheld && withheld->count > 0 &&
           (entry->flags & OPEN_HAS_LISTED || has_missed(entry->flags));
}

/* Under --same-path, an environment in her project is mounted in the copy. */
static bool is_of_inner_environment(const struct hearing *hearing, const struct use *use)
{
    const struct strbuf *roots = hearing->around.scene->software;
    char project[PATH_BYTES];
    if (*use->name == '/' || str_equal(hearing->record->seen, hearing->record->directory) ||
        !location_is_among(roots, use->there))
        return false;
    (void)location_find(&hearing->around, ".", true, project);
    return !location_is_among(roots, project);
}

static void hear_uses(struct hearing *hearing, uint32_t since)
{
    const struct open_record *record = hearing->record;
    struct witness *witness = hearing->witness;
    struct use use;
    for (const struct open_entry *entry = nullptr;
         (entry = open_record_next_changed(record, entry, since));) {
        const bool is_old = !is_news(hearing, entry);
        if ((is_old && !may_be_outdated(hearing, entry)) ||
            location_is_among(hearing->around.scene->software, open_entry_name(record, entry)))
            continue;
        describe(hearing, entry, &use);
        if ((is_old && !is_withheld(hearing, &use)) || is_of_inner_environment(hearing, &use))
            continue;
        if (use.flags & OPEN_EXISTED && imports_note_package(&witness->imports, use.here))
            continue;
        if (use.region != REGION_OWN)
            tell_use(hearing, &use);
        else if (*use.name != '/' && hearing->around.scene->kind == SCENE_SHARED)
            imports_note_file(&witness->imports, use.there, use.here,
                              use.flags & OPEN_HAS_EXECUTED);
        if (*use.name == '/' && use.region != REGION_OWN &&
            use.flags & (OPEN_HAS_CREATED | OPEN_IS_NEW))
            set_add(&witness->made, path_key(use.here));
    }
}

static void hear_changes(struct hearing *hearing, uint32_t since)
{
    const struct open_record *record = hearing->record;
    struct use use;
    for (const struct open_entry *entry = nullptr;
         (entry = open_record_next_changed(record, entry, since));) {
        if (*open_entry_name(record, entry) != '/' ||
            !(entry->flags & (OPEN_HAS_CREATED | OPEN_HAS_WRITTEN | OPEN_HAS_REMOVED)))
            continue;
        describe(hearing, entry, &use);
        tell_change(hearing, &use);
    }
}

static void tell_missing_module(struct hearing *hearing, const struct use *directory,
                                const char *module, const char *ending)
{
    char name[PATH_BYTES], there[PATH_BYTES];
    struct fact fact = fact_of(hearing, directory, FACT_MISS, OPEN_LAST_SEARCH);
    if (str_equal(directory->name, "."))
        path_format(name, "%s%s", module, ending);
    else
        path_format(name, "%s/%s%s", directory->name, module, ending);
    fact.path = there;
    if (!file_exists_in(hearing->record->directory, name) &&
        location_find(&hearing->around, name, false, there) == REGION_INSIDE &&
        set_add(&hearing->witness->told, path_key(name)))
        fact_write(&fact, hearing->evidence);
}

/* Python seeks its modules in a listing, so it misses them without a look-up. */
static void hear_searches(struct hearing *hearing, uint32_t since)
{
    const struct open_record *record = hearing->record;
    struct use use;
    for (const struct open_entry *entry = nullptr;
         (entry = open_record_next_changed(record, entry, since));) {
        if (!(entry->flags & OPEN_HAS_SEARCHED) || *open_entry_name(record, entry) == '/')
            continue;
        describe(hearing, entry, &use);
        MAP_EACH(char, module, &hearing->witness->imports.modules) {
            tell_missing_module(hearing, &use, module, ".py");
            tell_missing_module(hearing, &use, module, "/__init__.py");
        }
    }
}

static bool is_in_search_path(const struct hearing *hearing, const char *environment)
{
    char list[4 * PATH_BYTES], wanted[PATH_BYTES];
    str_format(list, sizeof(list), ":%s:", surroundings_variable(&hearing->around, "PATH="));
    return strstr(list, path_format(wanted, ":%s/bin:", environment)) != nullptr;
}

/* A host whose profile or setup= has chosen its software keeps it. */
static void tell_packages(struct hearing *hearing)
{
    const struct brief *brief = &hearing->witness->brief;
    const char *profile = environment_value((const char *const *)environ,
                                            ENVIRONMENT_PROFILE_NAMES "=");
    char version[PACKAGE_WORD_BYTES], there[PATH_BYTES], top[PATH_BYTES], detail[PATH_BYTES];
    if (brief->keeps_own_packages || brief->work == WORK_CALLS || profile)
        return;
    for (const struct loaded_package *package;
         (package = imports_take(&hearing->witness->imports));) {
        if (per_host_matches(&brief->per_host, package->module) ||
            !packages_find_version(package->site, package->module, version))
            continue;
        location_find(&hearing->around, package->site, true, there);
        const bool is_apart = ownership_find_environment(&hearing->environments, package->site,
                                                         top) != ENVIRONMENT_NONE &&
                              !is_in_search_path(hearing, top);
        fact_write(&(struct fact){.kind = FACT_PACKAGE,
                                  .flags = is_apart ? FACT_IS_APART : 0,
                                  .path = there,
                                  .detail = path_format(detail, "%s %s", package->module, version)},
                   hearing->evidence);
    }
}

static void tell_gap(const struct hearing *hearing, uint32_t gap)
{
    struct strbuf cause = {0};
    watch_explain_gap(gap, hearing->record->gap_program, &cause);
    fact_write(&(struct fact){.kind = FACT_GAP,
                              .flags = gap == OPEN_GAP_SETUID || gap == OPEN_GAP_TOO_MANY
                                           ? FACT_IS_OF_PROGRAM
                                           : 0,
                              .path = "/",
                              .detail = cause.text},
               hearing->evidence);
    strbuf_fini(&cause);
}

static struct cursor *cursor_of(struct witness *witness, const struct open_record *record)
{
    const struct open_entry *first = open_record_next(record, nullptr);
    const uint64_t stamp = hash_number(hash_number(HASH_BEGIN, record->turn),
                                       first ? first->moments[OPEN_FIRST_USE].time_us : 0);
    struct cursor *cursor = entry_make(&witness->cursors, (uintptr_t)record, sizeof(*cursor));
    if (cursor->stamp != stamp)
        *cursor = (struct cursor){.stamp = stamp};
    return cursor;
}

void witness_testify(struct witness *witness, const struct scene *scene,
                     const struct open_record *record, bool has_ended, struct strbuf *evidence)
{
    if (!record || (!watch_is_supported() && witness->brief.allows_unwatched))
        return;
    struct cursor *cursor = cursor_of(witness, record);
    const uint32_t count = record->change_count, gap = record->gap;
    struct hearing hearing = {.witness = witness,
                              .record = record,
                              .now_us = clock_wall_us(),
                              .has_ended = has_ended,
                              .evidence = evidence};
    surroundings_init(&hearing.around, &witness->brief, scene, witness->real_home);
    if (gap != OPEN_GAP_NONE && !cursor->has_told_gap)
        tell_gap(&hearing, gap);
    cursor->has_told_gap = gap != OPEN_GAP_NONE;
    const uint32_t since = has_ended ? cursor->at_end : cursor->at_last;
    if (count != since) {
        if (scene->command)
            packages_scan_imports(scene->command, &witness->imports.modules);
        hear_uses(&hearing, since);
        tell_packages(&hearing);
        if (has_ended && scene->kind == SCENE_BARE)
            hear_searches(&hearing, since);
        if (has_ended)
            hear_changes(&hearing, since);
    }
    if (has_ended)
        missed_tell_plugins(&(struct missed){&hearing.around, record, &witness->told, evidence});
    cursor->at_last = count;
    if (has_ended)
        cursor->at_end = count;
    map_fini(&hearing.environments);
    surroundings_fini(&hearing.around);
}

void witness_explain(struct witness *witness, const struct scene *scene,
                     const struct open_record *record, struct strbuf *evidence)
{
    struct surroundings around;
    if (!witness || !record)
        return;
    surroundings_init(&around, &witness->brief, scene, witness->real_home);
    missed_tell_all(&(struct missed){&around, record, &witness->told, evidence}, &witness->imports);
    surroundings_fini(&around);
}
