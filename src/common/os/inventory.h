/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The inventory of a folder: its files, folders and links, each folder before its content. By it
 * another host makes a copy of the folder (pvm-files(7)).
 *
 * It leaves out the entries of os/ignore.h, the keys of os/ssh_keys.h, those that cannot be read,
 * and the content of the user's home directory, wherever it is met. An absolute link into
 * the folder is listed as a relative one, with INVENTORY_ABSOLUTE. A link that leads out of the
 * folder is listed as its target: see inventory_followed(). With |marks_links| an INVENTORY_OUTSIDE
 * of the same name comes first, by which a host that sees that target keeps the link. In a folder
 * that would be too large, only this entry is listed, unless the link is in |followed|.
 *
 * An inventory is a list of strings, each with its NUL; dev/journal.md has the format. The first
 * says why the inventory is not whole, or is empty. The second names what is left out.
 * All calls block, and any thread may make them.
 */
#ifndef OS_INVENTORY_H
#define OS_INVENTORY_H

#include "base/map.h"
#include "os/file_digest.h"
#include "system/walk.h"

struct inventory_size {
    uint64_t count, bytes;
};

/* The most that is copied to a host unless the user asks for more. */
enum { INVENTORY_MIB_MAX = 2048, INVENTORY_ENTRIES_MAX = 200000 };
#define INVENTORY_LIMIT                                                                            \
    ((struct inventory_size){INVENTORY_ENTRIES_MAX, (uint64_t)INVENTORY_MIB_MAX << 20})
/* The most that is read or sent when that may be in vain, as for a comparison. */
#define INVENTORY_SMALL ((struct inventory_size){20000, (uint64_t)200 << 20})

enum { INVENTORY_ABSOLUTE = 01000 }; /* among the permissions of a link */

enum inventory_kind {
    INVENTORY_FILE = 'f',
    INVENTORY_FOLDER = 'd',
    INVENTORY_LINK = 'l',
    INVENTORY_OUTSIDE = 'o'
};

struct inventory_entry {
    enum inventory_kind kind;
    const char *name; /* below the folder */
    /* Of a link; for one to the outside the folder_mark(), then the real path. For a file with hard
     * links it is the first of its names in the inventory. See also inventory_followed(). */
    const char *target;
    struct digest digest; /* if it is unknown, only the size is compared */
    uint64_t permissions, size_bytes, mtime_ns;
    size_t end; /* its end in the inventory */
};

struct inventory_source {
    const char *folder;         /* a real path */
    const char *home;           /* NULL = HOME */
    const struct strbuf *words; /* a list of strings */
    walk_test_f lacks;          /* may be NULL; true leaves out a further entry, such as "a/b" */
    void *context;
    /* May be NULL. It gets the status of each listed file, and |context|. */
    void (*sees_file)(void *context, const char *name, const struct stat *status);
    const struct map *apart; /* may be NULL; the inode_key() of entries that travel otherwise */
    bool marks_links;
    const struct map
        *results; /* may be NULL; the hash_text() of names that no pattern leaves out */
    const struct map *followed;  /* may be NULL; the hash_text() of links that a host needs whole */
    struct inventory_size limit; /* zeros = INVENTORY_SMALL */
    bool follows_links;          /* as if all were in |followed| */
    bool may_be_home;  /* the home is listed, but for its hidden entries that are no |results| */
    bool omits_option; /* a refusal for the size does not advise `pvm run --copy-folder` */
    bool has_any_size; /* the limits only decide about links to the outside */
};

/* Equal for all names of one file. */
uint64_t inode_key(const struct stat *status);
/* Returns the first |name| with which this file has come to |names|, or "" without memory. That map
 * begins as zeros, and is freed by map_free_values(). */
const char *inode_first_name(struct map *names, const struct stat *status, const char *name);

/* Lists the folder into the empty |inventory|. If the folder is too large, or is or holds the home,
 * only those of the words are listed that name a file in the folder.
 * Nothing is listed if its .pvmignore cannot be read. The caller adds the digests of a whole
 * inventory, by inventory_set_digest(). */
void inventory_make(struct strbuf *inventory, const struct inventory_source *source);
/* Lists only the entry |name| and all below it, without digests. False if these are too many, or
 * if inventory_lacks_patterns(). */
bool inventory_make_part(struct strbuf *inventory, const struct inventory_source *source,
                         const char *name);
/* True if |path| still has the size and time of |entry|. It sets |status| if |path| exists. */
bool inventory_is_current(const struct inventory_entry *entry, const char *path,
                          struct stat *status);
/* For the user: the first few entries that are left out, or why it is bare; or "". */
const char *inventory_left_out(const struct strbuf *inventory);
/* Leaves only the entries that it |keeps|, and marks it as bare for this |reason|. */
void inventory_make_bare(struct strbuf *inventory, const char *reason,
                         bool (*keeps)(void *context, const struct inventory_entry *entry),
                         void *context);
/* True if it is not whole because .pvmignore cannot be read. */
bool inventory_lacks_patterns(const struct strbuf *inventory);
/* True if it has only some chosen entries of the folder: run/files/bare_copy.h. */
bool inventory_is_bare(const struct strbuf *inventory);
/* The sum of the sizes of its files. */
uint64_t inventory_bytes(const struct strbuf *inventory);
bool inventory_exceeds(const struct strbuf *inventory, struct inventory_size limit);
/* True if it has a link to the outside whose content is not listed. */
bool inventory_has_bare_link(const struct strbuf *inventory);
void inventory_set_digest(struct strbuf *inventory, const struct inventory_entry *entry,
                          struct digest digest);
/* Moves |entry|, which begins as zeros, to the next one. False at the end. */
bool inventory_next(const struct strbuf *inventory, struct inventory_entry *entry);
#define INVENTORY_EACH(entry, inventory)                                                           \
    for (struct inventory_entry entry = {0}; inventory_next(inventory, &entry);)
/* Fills the empty |index|, whose keys are the hash_text() of the names. 0, or -1 without memory. */
int inventory_index(const struct strbuf *inventory, struct map *index);
/* Sets |entry| to the one of that |name|, or returns false. */
bool inventory_find(const struct strbuf *inventory, const struct map *index, const char *name,
                    struct inventory_entry *entry);
/* If |entry| is the file or folder to which a link leads out of the folder, returns its real path
 * and sets the time of the link, unless that is NULL. Returns NULL for any other entry. */
const char *inventory_followed(const struct inventory_entry *entry, uint64_t *link_mtime_ns);
/* True if that link has a relative target. */
bool inventory_follows_relative(const struct inventory_entry *entry);
/* True if |name| is, or lies behind, a link to the outside whose content is not listed. */
bool inventory_is_outside(const struct strbuf *inventory, const struct map *index,
                          const char *name);
/* Copies |inventory| to |chosen| with either a link to the outside or its content, as this host
 * needs it. The list of strings |unseen| gets the links with neither content nor target here. */
void inventory_choose_links(const struct strbuf *inventory, struct strbuf *chosen,
                            struct strbuf *unseen);

#endif
