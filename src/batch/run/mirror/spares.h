/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the unchanged files of a tree for the next run, which moves them into its own tree instead
 * of copying them from the mirror. The files of one tree are a *set*.
 *
 * A rename works only within one file system, so the sets lie beside the scratch folders, in an
 * entry of os/cache.h for each project:
 *
 *     SPARES_PREFIX UID/projects/PROJECT/BOOT-BYTES-RANDOM/DIGEST-NAME
 *
 * A worker takes a set by moving it into its scratch folder, so no two trees share a file. Nothing
 * is synchronised with the disk, so a set serves only until the host boots again.
 *
 * A failure only costs a copy.
 */
#ifndef RUN_MIRROR_SPARES_H
#define RUN_MIRROR_SPARES_H

#include "run/mirror/mirror.h"
#include "settings/places.h"

#define SPARES_PREFIX "pvm-spares-"

constexpr uint64_t SPARES_BYTES_MIN = 1 << 20; /* a smaller set is copied in no time */

/* The place of the entries beside the scratch folders in |parent|. */
void spares_find_place(const char *parent, struct place *place);

/* Moves the largest set of the |mirror|'s project to the new path |set|. False if there is none. */
bool spares_take_set(const struct mirror *mirror, const char *parent, const char *set);
/* Moves the file |name| of a tree from |set| to |path|. False unless it is as |entry| lists it. */
bool spares_use_file(const char *set, const char *name, const struct inventory_entry *entry,
                     const char *path);
/* The reverse, for a file that is known to have |digest|. */
void spares_add_file(const char *set, const char *name, struct digest digest, const char *path);
/* Keeps |set| if it is worth that, and the disk has ample room. */
void spares_keep_set(const struct mirror *mirror, const char *parent, const char *set);
/* Removes from all kept sets the files whose content |inventory| lacks. */
void spares_prune(const struct mirror *mirror, const char *parent, const struct strbuf *inventory);

#endif
