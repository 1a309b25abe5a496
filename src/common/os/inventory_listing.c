/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists a folder in one walk, and reads the files only if the whole is within the limits. */
#include "os/inventory.h"

#include "base/hash.h"
#include "base/program.h"
#include "os/ignore.h"
#include "os/inventory_format.h"
#include "os/ssh_keys.h"
#include "system/clock.h"
#include "system/folder_mark.h"
#include "system/walk.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    WALKED_BEYOND_LIMIT = 40000, /* entries, to name the large parts */
    LARGE_PARTS = 10             /* a part is named if it takes a tenth of a limit */
};

struct listing {
    struct walk walk;
    const struct inventory_source *source;
    struct strbuf patterns; /* of os/ignore.h */
    const char *patterns_problem;
    struct ssh_keys keys;
    char home[PATH_BYTES]; /* its real path, or "" */
    uint64_t home_key;     /* its inode_key() */
    struct map home_names; /* hash_text() of the names under which the walk has met it */
    bool failed;           /* no memory */
    struct strbuf entries; /* an inventory whose first two strings are empty */
    struct strbuf large_parts, left_out;
    bool keeps_links, has_links; /* to the outside */
    struct map first_names;      /* inode_key() of a file with hard links -> a string */
    bool has_ignored_folder, has_outward_folder;
    uint64_t left_out_count;
    struct inventory_size limit, size, before_part;
    bool may_be_link; /* the next entry; its status may be that of the target */
    uid_t uid;
};

static const char *name_of(const struct listing *listing, const char *path)
{
    path += strlen(listing->source->folder);
    return *path ? path + 1 : path;
}

static bool lies_in_ignored(const struct listing *listing, const char *name)
{
    char path[PATH_BYTES];
    for (const char *slash = strchr(name, '/'); slash; slash = strchr(slash + 1, '/')) {
        str_format(path, sizeof(path), "%s/%.*s", listing->source->folder, (int)(slash - name),
                   name);
        if (ignore_matches(&listing->patterns, path, name_of(listing, path), true))
            return true;
    }
    return false;
}

/* Returns the rest of the absolute |path| behind any name of the folder, or NULL. */
static const char *rest_in_folder(const struct listing *listing, const char *path)
{
    char head[PATH_BYTES], real[PATH_BYTES];
    for (size_t end = 0; path[end];) {
        end += 1 + strcspn(path + end + 1, "/");
        str_format(head, sizeof(head), "%.*s", (int)end, path);
        if (realpath(head, real) && str_equal(real, listing->source->folder))
            return path + end + strspn(path + end, "/");
    }
    return NULL;
}

/* True if |path| is an absolute link to a |name| that a copy of the folder can have. */
static bool is_absolute_inside(const struct listing *listing, const char *path,
                               char name[PATH_BYTES])
{
    char target[PATH_BYTES] = "", real[PATH_BYTES];
    struct stat status;
    if (readlink(path, target, sizeof(target) - 1) <= 0 || *target != '/')
        return false;
    const char *rest = strstr(target, "/..") ? NULL : rest_in_folder(listing, target);
    if (!rest && realpath(path, real))
        rest = rest_in_folder(listing, real);
    if (!rest)
        return false;
    str_copy(name, PATH_BYTES, rest);
    return stat(path, &status) < 0 || !*name ||
           (!lies_in_ignored(listing, name) &&
            !ignore_matches(&listing->patterns, target, name, S_ISDIR(status.st_mode)));
}

/* Writes the |target| of the link |path| for a copy, and returns its further permissions. */
static unsigned read_target(const struct listing *listing, const char *path,
                            char target[PATH_BYTES])
{
    char name[PATH_BYTES];
    size_t length = 0;
    if (!is_absolute_inside(listing, path, name)) {
        (void)!readlink(path, target, PATH_BYTES - 1);
        return 0;
    }
    for (const char *at = name_of(listing, path); (at = strchr(at, '/')); at++)
        length += str_format(target + length, PATH_BYTES - length, "../");
    str_copy(target + length, PATH_BYTES - length, *name ? name : ".");
    return INVENTORY_ABSOLUTE;
}

const char *inode_first_name(struct map *names, const struct stat *status, const char *name)
{
    char *first = map_make(names, inode_key(status), strlen(name) + 1);
    if (first && !*first)
        memcpy(first, name, strlen(name) + 1);
    return first ? first : "";
}

/* A link is as any other if it means the same in a copy, dangles, or leads to a folder above
 * itself. */
static bool leads_outside(const struct listing *listing, const char *path, char real[PATH_BYTES])
{
    char first = '\0';
    return readlink(path, &first, 1) > 0 && !is_absolute_inside(listing, path, real) &&
           realpath(path, real) && !path_lies_in(path, real) &&
           (first == '/' || !path_lies_in(real, listing->source->folder));
}

/* An absolute link into the folder must not lead a job out of its copy. */
static bool is_outward(const struct listing *listing, const char *path, char real[PATH_BYTES])
{
    return leads_outside(listing, path, real) && !path_lies_in(real, listing->source->folder);
}

static bool is_named_in(const struct map *names, const char *name)
{
    return names && map_get_flags(names, hash_text(HASH_BEGIN, name));
}

static bool keeps_link(const struct listing *listing, const char *path)
{
    return listing->keeps_links && !is_named_in(listing->source->followed, name_of(listing, path));
}

static bool choose_to_follow(void *context, const char *path, const char *below,
                             const struct stat *status)
{
    struct listing *listing = context;
    char real[PATH_BYTES];
    listing->may_be_link = true;
    return leads_outside(listing, path, real) &&
           !(keeps_link(listing, path) && is_outward(listing, path, real));
}

uint64_t inode_key(const struct stat *status)
{
    return hash_number(hash_number(HASH_BEGIN, status->st_dev), status->st_ino);
}

/* An ignored folder that is listed for its results has nothing else. */
static bool is_ignored(struct listing *listing, const char *path, bool is_folder)
{
    const char *name = name_of(listing, path);
    const struct map *results = listing->source->results;
    const bool matches = ignore_matches(&listing->patterns, path, name, is_folder);
    if (results && map_get_flags(results, hash_text(HASH_BEGIN, name))) {
        listing->has_ignored_folder |= matches && is_folder;
        return false;
    }
    return matches || (listing->has_ignored_folder && lies_in_ignored(listing, name));
}

static bool may_read(const struct listing *listing, const char *path, const struct stat *status)
{
    return (status->st_uid == listing->uid && status->st_mode & S_IRUSR) || access(path, R_OK) == 0;
}

/* ---- the home ---- */

static void find_home(struct listing *listing)
{
    struct stat status;
    const char *home = listing->source->home ? listing->source->home : getenv("HOME");
    if (home && realpath(home, listing->home) && stat(home, &status) == 0)
        listing->home_key = inode_key(&status);
    else
        *listing->home = '\0';
}

/* Returns true if the directory |name| has private entries. Where the home may not be sent, the
 * top is exempt, because inventory_make() refuses it as a whole. */
static bool note_if_home(struct listing *listing, const char *name, const struct stat *status)
{
    if (!S_ISDIR(status->st_mode) || inode_key(status) != listing->home_key ||
        (!*name && !listing->source->may_be_home))
        return false;
    listing->failed |= map_put_flags(&listing->home_names, hash_text(HASH_BEGIN, name), 1) < 0;
    return true;
}

/* The hidden entries of the home hold keys, tokens, caches and PVM's state. */
static bool is_private(const struct listing *listing, const char *name)
{
    const char *last = program_last_name(name);
    const size_t parent_length = last == name ? 0 : (size_t)(last - name) - 1;
    return listing->home_names.count > 0 &&
           map_get_flags(&listing->home_names, hash_bytes(HASH_BEGIN, name, parent_length)) &&
           (*last == '.' || !listing->source->may_be_home) &&
           !is_named_in(listing->source->results, name);
}

/* For a walk that begins at |name|: looks at the directories above, as if it had passed them. */
static bool lies_in_private(struct listing *listing, const char *name)
{
    char path[PATH_BYTES];
    struct stat status;
    for (const char *end = name; end && *end; end = strchr(end + 1, '/')) {
        str_format(path, sizeof(path), "%s/%.*s", listing->source->folder, (int)(end - name), name);
        if (is_private(listing, name_of(listing, path)))
            return true;
        if (stat(path, &status) == 0)
            note_if_home(listing, name_of(listing, path), &status);
    }
    return false;
}

/* ---- the walk ---- */

/* An entry with an |explanation| is always named, because the user cannot expect it. */
static void name_left_out(struct listing *listing, const char *name, const char *explanation)
{
    if (*explanation || ++listing->left_out_count <= NAMED_MAX)
        strbuf_addf(&listing->left_out, "%s%.100s%s", listing->left_out.length > 0 ? ", " : "",
                    name, explanation);
}

static bool is_wanted(struct listing *listing, const char *path, const struct stat *status)
{
    const struct inventory_source *source = listing->source;
    const char *name = name_of(listing, path);
    const bool is_folder = S_ISDIR(status->st_mode);
    const bool is_readable = S_ISLNK(status->st_mode) || ((is_folder || S_ISREG(status->st_mode)) &&
                                                          may_read(listing, path, status));
    return is_readable && !is_private(listing, name) && !is_ignored(listing, path, is_folder) &&
           !(source->lacks && source->lacks(source->context, path, name, status));
}

/* No job misses Python's caches, or PVM's own files, so these are not named. */
static bool is_listed(void *context, const char *path, const char *below, const struct stat *status)
{
    struct listing *listing = context;
    const struct inventory_source *source = listing->source;
    const char *name = name_of(listing, path), *last = strrchr(path, '/') + 1;
    if (!source->may_be_home && is_private(listing, name))
        return false;
    if (*name && source->apart && map_get_flags(source->apart, inode_key(status)))
        return false;
    if (*name && !is_wanted(listing, path, status)) {
        if (!str_equal(last, IGNORE_PYTHON_CACHE) && !str_has_prefix(last, ".pvm-") &&
            !ignore_waives_version_control(&listing->patterns, name, S_ISDIR(status->st_mode)))
            name_left_out(listing, name, "");
        return false;
    }
    if (ssh_keys_include(&listing->keys, path, status)) {
        name_left_out(listing, name, " (your key for ssh)");
        return false;
    }
    if (note_if_home(listing, name, status) && !source->may_be_home)
        name_left_out(listing, name, "/* (your home; link to the parts of it that you need)");
    return true;
}

static void end_part(void *context, const char *path, const char *below, const struct stat *status)
{
    struct listing *listing = context;
    const char *name = name_of(listing, path);
    const struct inventory_size size = {listing->size.count - listing->before_part.count,
                                        listing->size.bytes - listing->before_part.bytes};
    const bool has_many = size.count > listing->limit.count / LARGE_PARTS;
    if (!*name || strchr(name, '/'))
        return;
    if (has_many)
        strbuf_addf(&listing->large_parts, ", %s has %s%" PRIu64 " files", name,
                    listing->walk.is_over ? "over " : "", size.count);
    else if (size.bytes > listing->limit.bytes / LARGE_PARTS)
        strbuf_addf(&listing->large_parts, ", %s has %" PRIu64 " MiB", name, size.bytes >> 20);
    listing->before_part = listing->size;
}

static void add_entry(void *context, const char *path, const char *below, const struct stat *status)
{
    struct listing *listing = context;
    const char *name = name_of(listing, path);
    char target[PATH_BYTES] = "", real[PATH_BYTES], mark[FOLDER_MARK_BYTES];
    enum inventory_kind kind = S_ISDIR(status->st_mode) ? INVENTORY_FOLDER : INVENTORY_FILE;
    if (!*name)
        return;
    struct stat link;
    const bool leads_out = listing->may_be_link && is_outward(listing, path, real) &&
                           lstat(path, &link) == 0;
    listing->may_be_link = false;
    const uint64_t link_ns = leads_out ? (uint64_t)timespec_ns(link.st_mtim) : 0;
    if (leads_out && listing->source->marks_links) {
        folder_mark(real, mark);
        strbuf_addf(&listing->entries, "%c 0 0 %" PRIx64 " 0 %s%c%s%s%c", INVENTORY_OUTSIDE,
                    link_ns, name, 0, mark, real, 0);
        listing->has_links = true;
        if (keeps_link(listing, path))
            return;
    }
    listing->has_outward_folder |= leads_out && kind == INVENTORY_FOLDER;
    unsigned permissions = status->st_mode & (kind == INVENTORY_FOLDER ? 07777 : 0777);
    if (S_ISLNK(status->st_mode)) {
        kind = INVENTORY_LINK;
        permissions |= read_target(listing, path, target);
    } else if (leads_out) {
        (void)!readlink(path, target, 1);
        str_format(target, sizeof(target), "/%" PRIx64 "%s%s", link_ns, *target == '/' ? "" : ".",
                   real);
    } else if (kind == INVENTORY_FILE && status->st_nlink > 1) {
        str_copy(target, sizeof(target), inode_first_name(&listing->first_names, status, name));
    }
    if (kind == INVENTORY_FILE)
        listing->size.bytes += (uint64_t)status->st_size;
    if (kind == INVENTORY_FILE && listing->source->sees_file)
        listing->source->sees_file(listing->source->context, name, status);
    const bool is_unlimited = listing->source->follows_links ||
                              (listing->source->has_any_size &&
                               (listing->keeps_links || !listing->has_outward_folder));
    listing->walk.is_over = ++listing->size.count >= listing->limit.count + WALKED_BEYOND_LIMIT &&
                            !is_unlimited;
    strbuf_addf(&listing->entries, "%c %x %" PRIx64 " %" PRIx64 " %0*d %s%c%s%c", (int)kind,
                permissions, (uint64_t)status->st_size, (uint64_t)timespec_ns(status->st_mtim),
                DIGEST_DIGITS, 0, name, 0, target, 0);
    if (kind != INVENTORY_FOLDER)
        end_part(listing, path, below, status);
}

static void begin_listing(struct listing *listing, const struct inventory_source *source)
{
    *listing = (struct listing){.walk = {.visit = add_entry,
                                         .context = listing,
                                         .follows = choose_to_follow,
                                         .admits = is_listed,
                                         .leave = end_part},
                                .source = source,
                                .limit = source->limit.count ? source->limit : INVENTORY_SMALL,
                                .uid = getuid()};
    listing->patterns_problem = ignore_read(&listing->patterns, source->folder);
    ssh_keys_load(&listing->keys);
    find_home(listing);
    strbuf_add(&listing->entries, "\0", 2);
}

static bool has_failed(const struct listing *listing)
{
    return listing->failed || listing->keys.failed || listing->patterns.failed ||
           listing->entries.failed;
}

static void end_listing(struct listing *listing)
{
    ssh_keys_fini(&listing->keys);
    map_fini(&listing->home_names);
    strbuf_fini(&listing->patterns);
    strbuf_fini(&listing->entries);
    strbuf_fini(&listing->large_parts);
    strbuf_fini(&listing->left_out);
    map_free_values(&listing->first_names);
}

static void list_only_named(struct listing *listing)
{
    const struct strbuf *words = listing->source->words;
    char path[PATH_BYTES];
    struct stat status;
    listing->entries.length = MIN_OF(listing->entries.length, 2);
    listing->size.count = 0;
    for (size_t at = 0; at < words->length && listing->size.count < INVENTORY_SMALL.count;) {
        const char *word = words->text + at;
        at += strlen(word) + 1;
        str_format(path, sizeof(path), "%s/%s", listing->source->folder, word);
        listing->may_be_link = true;
        if (*word != '/' && stat(path, &status) == 0 && S_ISREG(status.st_mode))
            add_entry(listing, path, "", &status);
    }
}

/* A file that changes before its digest is whole gets none. */
static void add_digests(struct strbuf *inventory, const char *folder)
{
    char path[PATH_BYTES];
    struct stat status;
    uint64_t total_bytes = 0;
    INVENTORY_EACH(entry, inventory) {
        total_bytes += entry.kind == INVENTORY_FILE ? entry.size_bytes : 0;
        str_format(path, sizeof(path), "%s/%s", folder, entry.name);
        if (total_bytes > INVENTORY_SMALL.bytes || entry.kind == INVENTORY_OUTSIDE ||
            !inventory_is_current(&entry, path, &status))
            continue;
        const struct digest digest = file_digest(path, &status);
        if (inventory_is_current(&entry, path, &status))
            inventory_set_digest(inventory, &entry, digest);
    }
}

static void explain_size(const struct listing *listing, struct strbuf *text)
{
    strbuf_addf(text,
                "it is above the limit of %" PRIu64 " MiB or %" PRIu64
                " files (list parts in .pvmignore%.400s)",
                listing->limit.bytes >> 20, listing->limit.count,
                strbuf_text(&listing->large_parts));
    if (!listing->source->omits_option)
        strbuf_addf(text, "; to send all of it, write `pvm run --copy-folder ...`");
}

void inventory_make(struct strbuf *inventory, const struct inventory_source *source)
{
    struct listing listing;
    begin_listing(&listing, source);
    const bool holds_home = *listing.home && !source->may_be_home &&
                            path_lies_in(listing.home, source->folder);
    if (!listing.patterns_problem && !holds_home)
        walk_tree(&listing.walk, source->folder);
    if (is_above(listing.size, listing.limit) && listing.has_links && !source->follows_links) {
        end_listing(&listing);
        begin_listing(&listing, source);
        listing.keeps_links = true;
        if (!listing.patterns_problem)
            walk_tree(&listing.walk, source->folder);
    }
    if (listing.patterns_problem)
        strbuf_addf(inventory, IGNORE_UNREADABLE "%s", listing.patterns_problem);
    else if (holds_home)
        strbuf_addf(inventory, "it holds your home");
    else if (is_above(listing.size, listing.limit) && !source->has_any_size)
        explain_size(&listing, inventory);
    if (inventory->length > 0 && !listing.patterns_problem)
        list_only_named(&listing);
    if (listing.left_out_count > NAMED_MAX)
        strbuf_addf(&listing.left_out, " and %" PRIu64 " more", listing.left_out_count - NAMED_MAX);
    strbuf_addf(inventory, "%c%s%c", 0, strbuf_text(&listing.left_out), 0);
    inventory->failed |= has_failed(&listing);
    if (!inventory->failed)
        strbuf_add(inventory, listing.entries.text + 2, listing.entries.length - 2);
    if (*strbuf_text(inventory))
        add_digests(inventory, source->folder);
    end_listing(&listing);
}

bool inventory_make_part(struct strbuf *inventory, const struct inventory_source *source,
                         const char *name)
{
    char path[PATH_BYTES];
    struct listing listing;
    begin_listing(&listing, source);
    str_format(path, sizeof(path), "%s%s%s", source->folder, *name ? "/" : "", name);
    if (listing.patterns_problem)
        strbuf_addf(inventory, IGNORE_UNREADABLE "%s", listing.patterns_problem);
    else if (!lies_in_ignored(&listing, name) && !lies_in_private(&listing, name))
        walk_tree(&listing.walk, path);
    strbuf_add(inventory, listing.entries.text, listing.entries.length);
    inventory->failed |= has_failed(&listing);
    end_listing(&listing);
    return !listing.walk.is_over && !listing.patterns_problem;
}
