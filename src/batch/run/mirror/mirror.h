/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The mirror of a project on a host: an entry of os/cache.h that all runs of the project share.
 *
 *     files/NAME-DIGEST-KEY        one version of a file, with the user's time. It never changes.
 *     files/NAME-DIGEST-KEY.OFFER  the part of a version that has come so far
 *     returned/NAME                a file that a job has returned, as a base for the next download
 *     returned/tally               its length measures the room that these files take
 *     checked                      the stamps of the versions whose content was compared
 *     pins/                        lists of the keys that must stay: one for each process that uses
 *                                  the mirror, and some for the next run
 *     links/                       run/files/kept_links.h
 *     turn                         run/mirror/turn.h
 *
 * NAME is a hash of the file's name. DIGEST is the low half of its digest; KEY covers the rest.
 * Nothing is synchronised with the disk. Instead a stamp holds only until the host boots again.
 */
#ifndef RUN_MIRROR_MIRROR_H
#define RUN_MIRROR_MIRROR_H

#include "os/inventory.h"
#include "run/mirror/pair_table.h"
#include "run/util/file.h"

#define FOLDER_CACHE "folders" /* the mirrors, in a place for copies */

enum { FOLDER_KEY_BYTES = 17 };

/* Begins as zeros. */
struct mirror {
    char path[PATH_BYTES]; /* "" = it is not open */
    const char *project;   /* its path on the user's computer */
    int used_fd, pin_fd;
    uint64_t pin_number;
    uint64_t boot;
    uint64_t returned_bytes;                  /* that this process has kept */
    struct pair_table pinned;                 /* key -> 1 + the size */
    struct pair_table checked, newly_checked; /* key -> stamp */
    struct map found;                         /* the keys for which mirror_has() was last true */
};

/* The names in files/, by what they can serve as. Begins as zeros. */
struct mirror_stock {
    struct strbuf names; /* word list */
    struct map by_name, by_digest, parts;
};

/* The key of the version that |entry| lists. All names of a file with hard links have one key. */
uint64_t mirror_key(const struct inventory_entry *entry);
/* Writes and returns the name of a file's content in a journal. */
const char *folder_key(const struct inventory_entry *entry, char key[FOLDER_KEY_BYTES]);

/* Opens the mirror in the first place that has room for |total_bytes|, or else below the folder
 * |fallback|. An open mirror stays where it is, unless it was deleted. 0, or -1 with errno. */
int mirror_open(struct mirror *mirror, const char *project, uint64_t total_bytes,
                const char *fallback);
void mirror_close(struct mirror *mirror);
/* Write the |path| of a version, or of the folder files/, and return it. */
const char *mirror_path(const struct mirror *mirror, const struct inventory_entry *entry,
                        char path[PATH_BYTES]);
const char *mirror_files(const struct mirror *mirror, char path[PATH_BYTES]);

/* True if the version is there, and was not touched since its check. It reads no content. */
bool mirror_has(struct mirror *mirror, const struct inventory_entry *entry);
/* True if the last such call for |entry| has found a file with the inode, mode, size and mtime of
 * |status|. It makes no system call. */
bool mirror_has_seen(const struct mirror *mirror, const struct inventory_entry *entry,
                     const struct stat *status);
/* Notes that the version's file has the right content, and gives it its mode and time. */
void mirror_approve(struct mirror *mirror, const struct inventory_entry *entry);
/* Makes the next run compare the content of all versions. */
void mirror_distrust(const struct mirror *mirror);
/* Stores these notes and reads those of other processes. Only then does mirror_has() know them. */
void mirror_sync_checks(struct mirror *mirror);

/* Pins |entry| and the files of |inventory|, instead of all others. 0, or -1 with errno. */
int mirror_pin(struct mirror *mirror, const struct inventory_entry *entry,
               const struct strbuf *inventory);
/* Frees |bytes| on the mirror's disk, if need be at the cost of unused versions. 0 or -1. */
int mirror_make_room(struct mirror *mirror, uint64_t bytes, struct strbuf *problem);
/* Keeps all that comes of the pinned versions until a whole inventory is committed, so that a
 * broken transfer can go on after other runs. */
void mirror_keep_coming(const struct mirror *mirror);
/* Keeps the pinned versions for the next run, and prunes. After an inventory that |is_bare|,
 * those of the last whole inventory stay too. Pruning ends at about |until_us|, since to remove
 * many files takes minutes on some disks; the next commit goes on. */
void mirror_commit(struct mirror *mirror, bool is_bare, uint64_t until_us);
/* Removes the versions in the folder |mirror| that no pin names. Any process may call it. */
void mirror_prune(const char *mirror);

/* Keeps the file |source|, which a job returns as |name|, until the next commit, if there is
 * room. */
void mirror_keep_returned(struct mirror *mirror, const char *source, const char *name);
void mirror_stock_list(struct mirror_stock *stock, const struct mirror *mirror);
/* These write a |path| or return false: for a part of this very version, */
bool mirror_find_part(const struct mirror *mirror, const struct mirror_stock *stock,
                      const struct inventory_entry *entry, char path[PATH_BYTES]);
/* and for a file that is likely to have much of its content. */
bool mirror_find_base(const struct mirror *mirror, const struct mirror_stock *stock,
                      const struct inventory_entry *entry, char path[PATH_BYTES]);
void mirror_stock_fini(struct mirror_stock *stock);

#endif
