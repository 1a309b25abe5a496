/* SPDX-License-Identifier: BSD-3-Clause */
/* A directory has an entry under its absolute spelling with a final slash, which no reader sees.
 * Its |target| has the text that precedes the names in that directory: "" for the working
 * directory, "sub/" in it, and "/data/" elsewhere. */
#undef _FORTIFY_SOURCE
#include "system/linux/open_names.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>

#define COMPILED_MODULES "__pycache__"

enum { LINKS_MAX = 40, SPARE_BYTES = 4 /* for a "/." and the NUL */ };

/* ---- paths that are left out ---- */

static bool lies_in(const char *path, const char *directory)
{
    for (; *directory; path++, directory++) {
        if (*path != *directory)
            return false;
    }
    return *path == '/' || *path == '\0';
}

static bool is_users(const struct open_record *record, const char *path)
{
    return (*record->directory && lies_in(path, record->directory)) ||
           (*record->seen && lies_in(path, record->seen)) ||
           (*record->home && lies_in(path, record->home));
}

static bool is_top_level_module(const char *path)
{
    const char *packages = strstr(path, "-packages/");
    if (!packages)
        return false;
    const char *name = packages + strlen("-packages/"), *slash = strchr(name, '/');
    if (slash)
        return strncmp(slash, "/__init__.", strlen("/__init__.")) == 0;
    const char *ending = strrchr(name, '.');
    return ending && (strcmp(ending, ".py") == 0 || strcmp(ending, ".so") == 0);
}

enum area { AREA_OTHER, AREA_KERNEL, AREA_SYSTEM, AREA_MIXED /* users have files there too */ };

static enum area area_of(const char *path)
{
    static const struct {
        char directory[12];
        enum area area;
    } areas[] = {{"/usr/local", AREA_MIXED}, {"/usr", AREA_SYSTEM},     {"/etc", AREA_SYSTEM},
                 {"/proc", AREA_KERNEL},     {"/sys", AREA_KERNEL},     {"/dev", AREA_KERNEL},
                 {"/lib", AREA_SYSTEM},      {"/lib32", AREA_SYSTEM},   {"/lib64", AREA_SYSTEM},
                 {"/libx32", AREA_SYSTEM},   {"/bin", AREA_SYSTEM},     {"/sbin", AREA_SYSTEM},
                 {"/var/lib", AREA_MIXED},   {"/var/run", AREA_SYSTEM}, {"/run/media", AREA_OTHER},
                 {"/run", AREA_SYSTEM}};
    for (size_t i = 0; i < sizeof(areas) / sizeof(*areas); i++) {
        if (path[1] == areas[i].directory[1] && lies_in(path, areas[i].directory))
            return areas[i].area;
    }
    return AREA_OTHER;
}

static bool is_of_system(const struct open_record *record, const char *path, unsigned wishes)
{
    const enum area area = *path == '/' ? area_of(path) : AREA_OTHER;
    if (area == AREA_OTHER || is_users(record, path) || strstr(path, "/.."))
        return false;
    if (area == AREA_KERNEL || wishes & NAME_IS_MISSING)
        return true;
    return !(wishes & NAME_EVEN_OF_SYSTEM) && (area == AREA_SYSTEM || record->is_of_root) &&
           !is_top_level_module(path);
}

bool names_is_left_out(const struct view *view, const char *path, unsigned wishes)
{
    return !view->record || !path || !*path ||
           (*path == '/' && is_of_system(view->record, path, wishes));
}

/* Programs do without their translations and compiled modules. */
bool names_is_of_software(const struct view *view, const char *path)
{
    return view->record && path &&
           (lies_in(path, "/usr") || lies_in(path, "/bin") || lies_in(path, "/sbin") ||
            lies_in(path, "/lib")) &&
           is_of_system(view->record, path, NAME_IS_MISSING) && !strstr(path, "/locale") &&
           !strstr(path, COMPILED_MODULES);
}

/* Each host compiles Python's modules for itself. Returns the place of that directory. */
static const char *find_compiled_modules(const char *name)
{
    const char *found = strstr(name, COMPILED_MODULES);
    return found && (found == name || found[-1] == '/') && lies_in(found, COMPILED_MODULES)
               ? found
               : nullptr;
}

/* |status| is nullptr for a missing name. */
static void begin_entry(struct view *view, uint32_t id, const struct stat *status)
{
    struct open_entry *entry = view_entry(view, id);
    const char *name = view_name(view, id);
    uint32_t flags = OPEN_EXISTED;
    if (open_entry_has_begun(entry))
        return;
    if (!status) {
        open_entry_begin(entry, 0, (struct open_file_state){});
        return;
    }
    if (S_ISDIR(status->st_mode))
        flags |= OPEN_WAS_DIRECTORY;
    else if (S_ISLNK(status->st_mode))
        flags |= OPEN_WAS_LINK;
    else if (!S_ISREG(status->st_mode))
        flags |= OPEN_WAS_SPECIAL;
    if (*name == '/' && status->st_uid == 0 && !view->record->is_of_root &&
        !is_users(view->record, name) && !is_top_level_module(name))
        open_entry_exempt(entry);
    open_entry_begin(entry, flags, view_state_of(status));
}

/* ---- the absolute spelling ---- */

size_t names_of_descriptor(struct view *view, int fd, char path[PATH_MAX])
{
    char link[32] = "/proc/self/fd/";
    view_write_number(link + strlen(link), (uint32_t)fd);
    const long length = view->call(SYS_readlinkat, (long)AT_FDCWD, link, path, (long)PATH_MAX - 1);
    if (length < 0 && view->call(SYS_fcntl, (long)fd, (long)F_GETFD) >= 0)
        view_note_gap(view, OPEN_GAP_UNREADABLE);
    path[length > 0 && *path == '/' ? length : 0] = '\0';
    return strlen(path);
}

/* |directory| is the id of the working directory's spelling, or else an odd number, which changes
 * with each chdir(). So a thread cannot store what another has just outdated. */
void names_forget_directory(struct view *view)
{
    static _Atomic uint32_t count;
    view->directory = 2 * ++count + 1;
}

/* Writes the real path of |directory| with a final slash, and returns its length, or 0. */
static size_t write_base(struct view *view, int directory, char path[PATH_MAX])
{
    const uint32_t version = view->record->links_version;
    uint32_t id = view->directory;
    const bool may_keep = directory == AT_FDCWD && view->may_keep_directory &&
                          view->may_keep_directory();
    if (may_keep && id && id % 2 == 0 && view->directory_version == version) {
        const size_t length = view_entry(view, id)->name_length;
        memcpy(path, view_name(view, id), length);
        return length;
    }
    size_t length = 0;
    if (directory != AT_FDCWD)
        length = names_of_descriptor(view, directory, path);
    else if (view->call(SYS_getcwd, path, (long)PATH_MAX - 1) > 0 && *path == '/')
        length = strlen(path);
    if (length > 1)
        path[length++] = '/';
    if (may_keep && length > 0 &&
        atomic_compare_exchange_strong(&view->directory, &id, view_find(view, path, length)))
        view->directory_version = version;
    return length;
}

/* Writes the absolute path without "." and needless slashes, but with a final one. Returns its
 * length, or 0. */
static size_t spell(struct view *view, struct path_at at, char path[PATH_MAX])
{
    size_t length = 1;
    *path = '/';
    if (*at.path != '/')
        length = write_base(view, at.directory, path);
    if (length == 0)
        return 0;
    if (length + strlen(at.path) + SPARE_BYTES > PATH_MAX) {
        if (strlen(at.path) + SPARE_BYTES < PATH_MAX)
            view_note_gap(view, OPEN_GAP_UNREADABLE);
        return 0;
    }
    for (const char *from = at.path; *from;) {
        if (*from == '/' || (*from == '.' && (from[1] == '/' || from[1] == '\0'))) {
            from++;
            continue;
        }
        while (*from && *from != '/')
            path[length++] = *from++;
        path[length++] = '/';
    }
    return length;
}

/* Returns the length of |path|, which ends with a slash, without its last name. */
static size_t parent_length(const char *path, size_t length)
{
    if (length > 1)
        length--;
    while (path[length - 1] != '/')
        length--;
    return length;
}

/* ---- resolving ---- */

struct walk {
    char real[PATH_MAX], rest[PATH_MAX];
    size_t length;     /* of |real|, which has no final slash */
    size_t next;       /* where the names begin that |rest| still has; they reach to its end */
    size_t top_length; /* of the part of |real| that is the working directory */
    bool is_inside;
    bool is_respelled; /* it has entered the working directory, or met ".." */
    unsigned link_count, noted_count;
    uint32_t link; /* the last one in the working directory */
};

static void follow_link(struct view *view, struct walk *walk, size_t parent,
                        const struct stat *status)
{
    const long length = view->call(SYS_readlinkat, (long)AT_FDCWD, walk->real, walk->rest,
                                   walk->next - 1);
    if (length <= 0 || (size_t)length == walk->next - 1)
        return;
    if (walk->is_inside) {
        walk->link = view_find(view, walk->real + walk->top_length + 1,
                               walk->length - walk->top_length - 1);
        walk->noted_count++;
        view->link_count++;
        if (walk->link)
            begin_entry(view, walk->link, status);
        view_note(view, walk->link, OPEN_LOOKS);
    }
    walk->length = *walk->rest == '/' ? 0 : parent;
    walk->rest[--walk->next] = '/';
    walk->next -= (size_t)length;
    memmove(walk->rest + walk->next, walk->rest, (size_t)length);
}

/* With --same-path the working directory has several real paths, so its inode counts too. */
static void step_down(struct view *view, struct walk *walk, const char *name, size_t length)
{
    const struct open_record *record = view->record;
    const size_t parent = walk->length;
    struct stat status;
    walk->real[parent] = '/';
    memcpy(walk->real + parent + 1, name, length);
    walk->length += length + 1;
    walk->real[walk->length] = '\0';
    if (!view_stat(view, AT_FDCWD, walk->real, AT_SYMLINK_NOFOLLOW, &status))
        return;
    if (S_ISLNK(status.st_mode)) {
        if (++walk->link_count <= LINKS_MAX && walk->next > 1 && !lies_in(walk->real, "/proc"))
            follow_link(view, walk, parent, &status);
    } else if (!walk->is_inside &&
               ((status.st_ino == record->inode && status.st_dev == record->device) ||
                strcmp(walk->real, record->directory) == 0)) {
        walk->is_inside = walk->is_respelled = true;
        walk->top_length = walk->length;
    }
}

static void begin_walk(const struct open_record *record, struct walk *walk, const char *path,
                       size_t length)
{
    const size_t top_length = strlen(record->directory);
    walk->is_inside = walk->is_respelled = length > top_length && lies_in(path, record->directory);
    walk->length = walk->top_length = walk->is_inside ? top_length : 0;
    walk->link_count = walk->noted_count = walk->link = 0;
    memcpy(walk->real, path, walk->length);
    walk->next = PATH_MAX - (length - walk->length);
    memcpy(walk->rest + walk->next, path + walk->length, length - walk->length);
}

/* As realpath(), but names that are missing stay as they are. */
static bool walk_path(struct view *view, struct walk *walk)
{
    while (walk->next < PATH_MAX) {
        const char *name = walk->rest + walk->next;
        size_t length = 0;
        while (walk->next < PATH_MAX && walk->rest[walk->next++] != '/')
            length++;
        if (length == 2 && name[0] == '.' && name[1] == '.') {
            walk->is_respelled = true;
            while (walk->length > 0 && walk->real[--walk->length] != '/')
                continue;
        } else if (walk->length + length + SPARE_BYTES > PATH_MAX) {
            view_note_gap(view, OPEN_GAP_UNREADABLE);
            return false;
        } else if (length > 1 || (length == 1 && *name != '.')) {
            step_down(view, walk, name, length);
        }
        walk->is_inside = walk->is_inside && walk->length >= walk->top_length;
    }
    return true;
}

static uint32_t find_without_slash(struct view *view, const char *name, size_t length)
{
    if (length == 0)
        return view_find(view, ".", 1);
    return view_find(view, name, length > 1 ? length - 1 : length);
}

/* Returns where the entry |id| leads, whose absolute spelling with a final slash is |path|. */
[[gnu::noinline]] static uint32_t resolve(struct view *view, uint32_t id, const char *path,
                                          size_t length, bool is_directory)
{
    struct walk walk;
    const uint32_t version = view->record->links_version;
    begin_walk(view->record, &walk, path, length);
    if (!walk_path(view, &walk))
        return 0;
    walk.real[walk.length++] = '/';
    const size_t skipped = walk.is_inside ? walk.top_length + 1 : 0;
    uint32_t target = id;
    if (walk.is_respelled && is_directory)
        target = view_find(view, walk.real + skipped, walk.length - skipped);
    else if (walk.is_respelled)
        target = find_without_slash(view, walk.real + skipped, walk.length - skipped);
    if (target && walk.noted_count <= 1) {
        struct open_entry *entry = view_entry(view, id);
        entry->target = target;
        entry->link = walk.link;
        entry->target_version = version;
    }
    return target;
}

static uint32_t follow(struct view *view, uint32_t id, const char *path, size_t length,
                       bool is_directory)
{
    const struct open_entry *entry = view_entry(view, id);
    if (entry->target_version != view->record->links_version)
        return resolve(view, id, path, length, is_directory);
    const uint32_t target = entry->target, link = entry->link;
    if (link && view_reach(view, link)) {
        view_note(view, link, OPEN_LOOKS);
        view->link_count++;
    }
    return target == id || view_reach(view, target) ? target : 0;
}

/* Returns the id of the text for the directory that the first |length| bytes of |path| spell. */
static uint32_t find_prefix(struct view *view, const char *path, size_t length)
{
    const uint32_t id = view_find(view, path, length);
    return id ? follow(view, id, path, length, true) : 0;
}

/* ---- entries ---- */

/* Replaces the first |length| of the |end| bytes of |path| by the text for that directory. Returns
 * the id of the result, or 0. */
static uint32_t find_below(struct view *view, char path[PATH_MAX], size_t length, size_t end,
                           unsigned wishes)
{
    const uint32_t prefix = find_prefix(view, path, length);
    if (!prefix)
        return 0;
    const size_t prefix_length = view_entry(view, prefix)->name_length;
    const size_t name_length = prefix_length + end - length;
    if (name_length >= PATH_MAX)
        return 0;
    memmove(path + prefix_length, path + length, end - length);
    memcpy(path, view_name(view, prefix), prefix_length);
    path[name_length] = '\0';
    if (find_compiled_modules(path) || is_of_system(view->record, path, wishes) ||
        strcmp(path, view->path) == 0)
        return 0;
    if (*path == '/' &&
        (strcmp(path, view->record->directory) == 0 || strcmp(path, view->record->seen) == 0))
        return view_find(view, ".", 1);
    return view_find(view, path, name_length);
}

static void begin_by_stat(struct view *view, uint32_t id, struct path_at at)
{
    struct stat status;
    if (id && !open_entry_has_begun(view_entry(view, id)))
        begin_entry(view, id,
                    view_stat(view, at.directory, at.path, 0, &status) ? &status : nullptr);
}

/* Goes on from the entry of a name that may be a link. An entry that is its own target is none, or
 * one that leads from outside the working directory to outside it. */
static uint32_t examine(struct view *view, uint32_t id, struct path_at at, char path[PATH_MAX],
                        unsigned wishes)
{
    struct open_entry *entry = view_entry(view, id);
    const uint32_t version = view->record->links_version;
    const bool has_begun = open_entry_has_begun(entry);
    struct stat status;
    if (has_begun && !(wishes & NAME_FOLLOWS))
        return id;
    if (!has_begun || entry->target_version != version) {
        const bool exists = view_stat(view, at.directory, at.path, AT_SYMLINK_NOFOLLOW, &status);
        const bool is_link = exists && S_ISLNK(status.st_mode);
        if (!is_link) {
            entry->target = id;
            entry->link = 0;
            entry->target_version = version;
        }
        if (!is_link || !(wishes & NAME_FOLLOWS)) {
            begin_entry(view, id, exists ? &status : nullptr);
            return id;
        }
    } else if (entry->target == id && !entry->link) {
        return id;
    }
    const size_t length = spell(view, at, path);
    const uint32_t target = length > 0 ? follow(view, id, path, length, false) : 0;
    if (!target || is_of_system(view->record, view_name(view, target), wishes))
        return 0;
    begin_by_stat(view, target, at);
    return target;
}

[[gnu::noinline]] static uint32_t find_anew(struct view *view, struct path_at at, unsigned wishes)
{
    char path[PATH_MAX];
    size_t length = names_is_left_out(view, at.path, wishes) ? 0 : spell(view, at, path);
    uint32_t id;
    if (length == 0)
        return 0;
    if (wishes & NAME_OF_PARENT)
        length = parent_length(path, length);
    const size_t parent = parent_length(path, length);
    if (wishes & NAME_OF_LISTING) {
        path[length] = '.';
        id = find_below(view, path, length, length + 1, wishes);
        begin_by_stat(view, id, at);
        return id;
    }
    if (length == 1 || (length == parent + 3 && path[parent] == '.' && path[parent + 1] == '.')) {
        id = find_prefix(view, path, length);
        id = id ? find_without_slash(view, view_name(view, id), view_entry(view, id)->name_length)
                : 0;
    } else {
        id = find_below(view, path, parent, length - 1, wishes);
    }
    if (id && wishes & NAME_IS_MISSING)
        begin_entry(view, id, nullptr);
    return id && !(wishes & NAME_IS_MISSING) ? examine(view, id, at, path, wishes) : id;
}

/* Returns a hash of all that decides the result, or 0 if that is not known. */
static uint64_t hash_request(const struct view *view, struct path_at at, unsigned wishes)
{
    uint64_t base = 0;
    if (*at.path != '/') {
        base = view->directory;
        if (at.directory != AT_FDCWD || base == 0 || base % 2 != 0 || !view->may_keep_directory ||
            !view->may_keep_directory())
            return 0;
    }
    const uint64_t seed = (uint64_t)view->record->links_version << 34 | base << 5 | wishes;
    return open_record_hash(seed, at.path, strlen(at.path));
}

/* A word of |recent| has the 26 bits of an id that vary, and 38 bits of the hash. Its lowest bits
 * choose the word. This halves the cost of a repeated stat(). */
uint32_t names_find(struct view *view, struct path_at at, unsigned wishes)
{
    constexpr uint64_t id_mask = OPEN_RECORD_BYTES_MAX / alignof(struct open_entry) - 1;
    if (!at.path)
        return 0;
    const uint64_t hash = hash_request(view, at, wishes);
    _Atomic uint64_t *recent = &view->recent[hash % (1 << VIEW_RECENT_BITS)];
    const uint64_t word = *recent;
    uint32_t id = (uint32_t)(word & id_mask) * alignof(struct open_entry);
    if (hash && id && (word ^ hash) <= id_mask && open_entry_has_begun(view_entry(view, id)))
        return id;
    const uint32_t link_count = view->link_count;
    id = find_anew(view, at, wishes);
    if (hash && id && link_count == view->link_count)
        atomic_store_explicit(recent, (hash & ~id_mask) | id / alignof(struct open_entry),
                              memory_order_release);
    return id;
}

[[gnu::noinline]] static uint32_t find_source(struct view *view, struct path_at at, size_t length,
                                              const char *name)
{
    char path[PATH_MAX];
    const size_t name_length = strcspn(name, "./");
    if (length + name_length + sizeof(".py") > sizeof(path))
        return 0;
    memcpy(path, at.path, length);
    memcpy(path + length, name, name_length);
    memcpy(path + length + name_length, ".py", sizeof(".py"));
    const uint32_t id = find_anew(view, (struct path_at){at.directory, path}, NAME_FOLLOWS);
    return id && view_entry(view, id)->flags & (OPEN_EXISTED | OPEN_ANY_CHANGE) ? id : 0;
}

uint32_t names_find_source(struct view *view, struct path_at at)
{
    const char *found = find_compiled_modules(at.path);
    const char *name = found ? found + strlen(COMPILED_MODULES) : "";
    return *name && strstr(name, ".pyc")
               ? find_source(view, at, (size_t)(found - at.path), name + 1)
               : 0;
}
