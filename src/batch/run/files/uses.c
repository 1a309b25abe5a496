/* SPDX-License-Identifier: BSD-3-Clause */
/* A file that has changed without an entry, as by a spawned task, counts as changed in place. */
#include "run/files/uses.h"

#include "base/hash.h"
#include "base/program.h"
#include "os/file_digest.h"
#include "run/storing/writers_rule.h"
#include "system/file.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TICK_US = 20 * US_PER_MS }; /* the times of files lag behind the clock */
enum { START_BYTES = 32 };

/* ---- entries ---- */

static const struct open_entry *entry_at(const struct open_record *record, const char *path)
{
    const size_t length = strlen(record->directory);
    const bool is_inside = path_lies_in(path, record->directory) && path[length];
    return open_record_lookup(record, path + (is_inside ? length + 1 : 0));
}

static const struct open_entry *entry_of(const struct open_record *record, const char *path)
{
    char real[PATH_BYTES];
    const struct open_entry *entry = realpath(path, real) ? entry_at(record, real) : nullptr;
    return entry ? entry : entry_at(record, path);
}

static const char *path_of(const struct open_record *record, const struct open_entry *entry,
                           char path[PATH_BYTES])
{
    const char *name = open_entry_name(record, entry);
    return *name == '/' ? name : path_format(path, "%s/%s", record->directory, name);
}

/* ---- copies ---- */

static uint64_t source_key(uint64_t size_bytes, const char *name)
{
    return hash_text(hash_number(HASH_BEGIN, size_bytes), program_last_name(name));
}

/* For a file that the job has written and then read. A lock that it has read back is none. */
static void add_own_source(struct uses *uses, const struct open_entry *entry)
{
    char buffer[PATH_BYTES];
    struct stat status;
    if (!(entry->flags & OPEN_HAS_READ) || !(entry->flags & OPEN_ANY_CHANGE) ||
        entry->flags & OPEN_HAS_EXCLUDED ||
        stat(path_of(uses->record, entry, buffer), &status) < 0 || status.st_size == 0 ||
        status.st_nlink > 1)
        return;
    const uint64_t key = source_key((uint64_t)status.st_size, "");
    if (!map_get(&uses->sources, key))
        need_memory(map_put(&uses->sources, key, (void *)entry) == 0);
}

static void list_sources(struct uses *uses)
{
    const struct open_entry *entry = nullptr;
    while (!uses->has_sources && (entry = open_record_next(uses->record, entry))) {
        const uint64_t size_bytes = entry->first.size_bytes;
        const char *name = open_entry_name(uses->record, entry);
        if (!(entry->flags & OPEN_EXISTED) || !(entry->flags & OPEN_HAS_READ_FIRST)) {
            add_own_source(uses, entry);
            continue;
        }
        need_memory(map_put(&uses->sources, source_key(size_bytes, name), (void *)entry) == 0 &&
                    (size_bytes == 0 ||
                     map_put(&uses->sources, source_key(size_bytes, ""), (void *)entry) == 0));
    }
    uses->has_sources = true;
}

static bool equals_source(const struct uses *uses, const char *name, const char *path,
                          const struct stat *status)
{
    const struct open_entry *entry = map_get(&uses->sources,
                                             source_key((uint64_t)status->st_size, name));
    char buffer[PATH_BYTES];
    struct stat found;
    const char *source = entry ? path_of(uses->record, entry, buffer) : nullptr;
    return source && stat(source, &found) == 0 && S_ISREG(found.st_mode) &&
           file_has_digest(source, &found, file_digest(path, status));
}

/* cp, tar and gunzip create their files with O_EXCL, but not as locks. Such a file has been given
 * an earlier time, or equals one that the job has read. cp looks for its target once, and would
 * overwrite it; a second look is the job's own. */
static unsigned set_of_claimed(struct uses *uses, const struct open_entry *entry, const char *path,
                               const struct stat *status, unsigned set)
{
    const unsigned unclaimed = (set & ~(unsigned)USE_CLAIMS) | USE_MISSES;
    if (entry->flags & OPEN_HAS_CHANGED_MODE &&
        file_mtime_ns(status) / NS_PER_US + TICK_US < entry->moments[OPEN_FIRST_USE].time_us)
        return unclaimed;
    list_sources(uses);
    if (!equals_source(uses, path, path, status) && !equals_source(uses, "", path, status))
        return set;
    const bool is_blind = unclaimed == (USE_CHANGES | USE_MISSES) &&
                          entry->moments[OPEN_LAST_MISS].tick ==
                              entry->moments[OPEN_FIRST_USE].tick;
    return is_blind ? USE_CHANGES | USE_REPLACES : unclaimed;
}

/* ---- builds and counters ---- */

/* Returns the first bytes of the file as a text, which is empty after an error. */
static const char *read_start(const char *path, char start[START_BYTES])
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t length = fd < 0 ? 0 : read(fd, start, START_BYTES - 1);
    if (fd >= 0)
        close(fd);
    start[MAX_OF(length, 0)] = '\0';
    return start;
}

/* make looks for what it builds, and any job's build will do. They differ by the copy's path. */
static bool is_compiled(const char *path)
{
    char start[START_BYTES];
    read_start(path, start);
    return str_has_prefix(start, "\177ELF") || str_has_prefix(start, "!<arch>\n");
}

/* Jobs that all miss a counter and begin it make equal files, as do those that all build an index.
 * But a counter holds only a number, and unlike a stored result it is not written just once and
 * then read. cp and tar create their files exclusively. Many jobs look for a file before they write
 * it, so without an attempt to read it the number must be a count's first. */
static bool is_counter(const struct open_entry *entry, const char *path, const struct stat *status)
{
    char start[START_BYTES], *end;
    if (!(entry->flags & OPEN_HAS_MISSED) || status->st_size >= START_BYTES ||
        entry->flags & (OPEN_HAS_EXCLUDED | OPEN_HAS_REMOVED_NOTHING | OPEN_HAS_APPENDED) ||
        (entry->flags & OPEN_HAS_READ && entry->write_count <= 1))
        return false;
    const long long number = strtoll(read_start(path, start), &end, 10);
    return end > start && (off_t)(end + strspn(end, " \t\r\n") - start) == status->st_size &&
           (entry->flags & OPEN_HAS_READ || open_entry_was_missed(entry, OPEN_FOR_READING) ||
            number == 0 || number == 1);
}

/* ---- removals ---- */

static void list_patterns(struct uses *uses)
{
    const struct open_entry *entry = nullptr;
    while (!uses->has_patterns && (entry = open_record_next(uses->record, entry))) {
        const char *name = open_entry_name(uses->record, entry);
        if (entry->flags & OPEN_HAS_REMOVED_NOTHING && strpbrk(name, "*?["))
            words_add(&uses->patterns, name);
    }
    uses->has_patterns = true;
}

static bool has_flags_above(const struct uses *uses, const struct open_entry *entry, uint32_t flags)
{
    char name[PATH_BYTES];
    str_copy(name, sizeof(name), open_entry_name(uses->record, entry));
    for (char *slash; (slash = strrchr(name, '/'));) {
        *slash = '\0';
        const struct open_entry *above = open_record_lookup(uses->record, name);
        if (above && above->flags & flags)
            return true;
    }
    return false;
}

/* True if the job would have removed an older file: with a directory above it, or by a wildcard,
 * which the shell passes on if nothing matches. */
static bool has_cleared_place(struct uses *uses, const struct open_entry *entry)
{
    const char *name = open_entry_name(uses->record, entry);
    list_patterns(uses);
    WORDS_EACH(pattern, &uses->patterns)
        if (fnmatch(pattern, name, FNM_PATHNAME | FNM_PERIOD | FNM_LEADING_DIR) == 0)
            return true;
    return has_flags_above(uses, entry, OPEN_HAS_REMOVED_NOTHING | OPEN_HAS_REMOVED);
}

/* True if it has listed the directory of |entry|, and removed an old file there, before it used
 * that entry. */
static bool has_removed_by_wildcard(const struct open_record *record,
                                    const struct open_entry *entry)
{
    char listing[PATH_BYTES];
    const char *name = open_entry_name(record, entry);
    const size_t length = (size_t)(program_last_name(name) - name);
    const struct open_entry *listed = open_record_lookup(
        record, path_format(listing, "%.*s.", (int)length, name));
    if (!listed || !(listed->flags & OPEN_HAS_LISTED))
        return false;
    for (const struct open_entry *other = listed; (other = open_record_next(record, other));) {
        const char *its = open_entry_name(record, other);
        if (other == entry)
            break;
        if (other->flags & OPEN_EXISTED && other->flags & OPEN_HAS_REMOVED &&
            strncmp(its, name, length) == 0 && program_last_name(its) == its + length)
            return true;
    }
    return false;
}

static bool may_have_cleared(const struct uses *uses, const struct open_entry *entry)
{
    return has_flags_above(uses, entry, OPEN_HAS_MISSED) ||
           has_removed_by_wildcard(uses->record, entry);
}

/* ---- sets of uses ---- */

/* After `rm -f NAME`, no look for that name can have another answer. */
static unsigned set_of_flags(uint32_t flags)
{
    static const struct {
        uint32_t flags;
        enum use_flag use;
    } table[] = {{OPEN_HAS_APPENDED, USE_APPENDS},
                 {OPEN_HAS_EMPTIED | OPEN_HAS_REPLACED | OPEN_HAS_REMOVED, USE_REPLACES},
                 {OPEN_HAS_READ_OLD, USE_READS},
                 {OPEN_HAS_MISSED, USE_MISSES},
                 {OPEN_HAS_LOOKED_FIRST, USE_FINDS},
                 {OPEN_HAS_MEASURED, USE_MEASURES},
                 {OPEN_HAS_EXCLUDED, USE_CLAIMS},
                 {OPEN_HAS_LOCKED, USE_LOCKS}};
    unsigned set = USE_CHANGES;
    if (flags & OPEN_HAS_REMOVED_NOTHING && !(flags & OPEN_EXISTED))
        return USE_CHANGES | USE_REPLACES;
    for (size_t i = 0; i < ARRAY_LEN(table); i++)
        if (flags & table[i].flags)
            set |= table[i].use;
    /* The record cannot tell that touch(1), which opens a file for writing, writes nothing. */
    if (flags & OPEN_HAS_OVERWRITTEN && !(flags & OPEN_HAS_CHANGED_MODE) && !(set & USE_REPLACES))
        set &= ~(unsigned)USE_APPENDS;
    return set;
}

/* The job has opened a missing file in a way that would have kept another job's contents. The
 * record does not tell whether it has read that file before or after it emptied it. A look at a
 * file to which it only appends can tell no more than the length. */
static unsigned set_of_ensured(const struct open_entry *entry, unsigned set)
{
    const uint32_t flags = entry->flags;
    if (!(flags & OPEN_HAS_FOUND_NOTHING) || flags & (OPEN_EXISTED | OPEN_HAS_REMOVED_NOTHING))
        return 0;
    if (flags & OPEN_HAS_READ)
        return set & USE_REPLACES && !(set & USE_LOCKS) ? USE_MISSES : USE_READS;
    const bool has_looked_early = flags & OPEN_HAS_LOOKED &&
                                  entry->moments[OPEN_LAST_LOOK].tick <
                                      entry->moments[OPEN_LAST_CHANGE].tick;
    if (!has_looked_early)
        return 0;
    return set & USE_APPENDS && !(set & USE_REPLACES) ? USE_MEASURES : USE_MISSES;
}

/* An empty file that the job has only made sure of, as for flock(1), is the same in any order. */
static unsigned narrow_to_empty(unsigned set)
{
    if (set & USE_CLAIMS)
        return set;
    if (set & USE_APPENDS && !(set & USE_REPLACES))
        return USE_CHANGES | USE_APPENDS;
    set &= USE_REPLACES | USE_MISSES;
    return set ? set | USE_CHANGES : 0;
}

/* |entry| may be nullptr. */
static unsigned set_of_entry(struct uses *uses, const struct open_entry *entry, const char *path,
                             const struct stat *status, bool is_new)
{
    unsigned set = set_of_flags(entry ? entry->flags : 0);
    if (entry)
        set |= set_of_ensured(entry, set);
    if (is_new && entry && has_cleared_place(uses, entry))
        return USE_CHANGES | USE_REPLACES;
    if (is_new && entry && set & USE_APPENDS && may_have_cleared(uses, entry))
        set |= USE_MAY_CLEAR;
    if (is_new && set & USE_CLAIMS && entry)
        set = set_of_claimed(uses, entry, path, status, set);
    if (is_new && set & USE_MISSES && !(set & (USE_APPENDS | USE_CLAIMS | USE_LOCKS)) &&
        is_compiled(path))
        return USE_CHANGES | USE_REPLACES;
    if (is_new && entry && is_counter(entry, path, status))
        set |= USE_READS;
    return is_new && status->st_size == 0 ? narrow_to_empty(set) : set;
}

unsigned uses_of_file(struct uses *uses, const char *path, const struct stat *status,
                      const struct known *known)
{
    const bool is_new = !known || !S_ISREG(known->mode);
    if (!uses->record || !S_ISREG(status->st_mode) ||
        (!is_new && (uint64_t)status->st_size == known->size_bytes &&
         file_has_digest(path, status, known->digest)))
        return 0;
    const unsigned set = set_of_entry(uses, entry_of(uses->record, path), path, status, is_new);
    if (!is_new && set & USE_APPENDS && !(set & USE_REPLACES) && known->size_bytes > 0 &&
        !file_begins_with(path, known->size_bytes, known->digest))
        return set & ~(unsigned)USE_APPENDS;
    return set;
}

/* Other jobs of the host may have written it, so only what this job has done counts. */
unsigned uses_of_outside_file(struct uses *uses, const char *path, const struct stat *status)
{
    const struct open_entry *entry = uses->record ? entry_of(uses->record, path) : nullptr;
    if (!entry || !(entry->flags & OPEN_HAS_WRITTEN) || !S_ISREG(status->st_mode))
        return 0;
    return set_of_entry(uses, entry, path, status, !(entry->flags & OPEN_EXISTED));
}

unsigned uses_of_removed(const struct uses *uses, const struct baseline *tree,
                         const struct known *known)
{
    char top[PATH_BYTES], path[PATH_BYTES];
    if (!uses->record || !S_ISREG(known->mode) || !realpath(tree->top.text, top))
        return 0;
    const struct open_entry *entry = entry_at(uses->record,
                                              path_format(path, "%s%s", top, known->name));
    return USE_CHANGES | USE_REPLACES | (entry && entry->flags & OPEN_HAS_READ_OLD ? USE_READS : 0);
}

static unsigned set_in_place(struct uses *uses, const struct open_entry *entry)
{
    const uint32_t flags = entry->flags;
    char buffer[PATH_BYTES];
    struct stat status;
    if (!(flags & (OPEN_HAS_WRITTEN | OPEN_HAS_CREATED | OPEN_HAS_REMOVED)) ||
        flags & OPEN_WAS_DIRECTORY)
        return 0;
    const char *path = path_of(uses->record, entry, buffer);
    if (lstat(path, &status) < 0)
        return flags & OPEN_EXISTED ? set_of_flags(flags) : 0;
    return S_ISREG(status.st_mode)
               ? set_of_entry(uses, entry, path, &status, !(flags & OPEN_EXISTED))
               : 0;
}

void uses_send_in_place(struct uses *uses, struct sender *sender)
{
    const struct open_entry *entry = nullptr;
    while (uses->record && (entry = open_record_next(uses->record, entry))) {
        const char *name = open_entry_name(uses->record, entry);
        struct file_note note = {.role = FILE_USED,
                                 .uses = *name == '/' ? 0 : set_in_place(uses, entry)};
        if (entry->flags & OPEN_EXISTED) {
            note.sent_mtime_ns = entry->first.mtime_ns;
            note.sent_bytes = entry->first.size_bytes;
        }
        if (writer_kind_of(writer_of_note(&note)) > WRITER_OVERWRITES)
            sender_add_file(sender, "", &(struct stat){.st_mode = S_IFDIR}, 0, name, note);
    }
}

void uses_fini(struct uses *uses)
{
    map_fini(&uses->sources);
    strbuf_fini(&uses->patterns);
    uses->has_sources = uses->has_patterns = false;
}
