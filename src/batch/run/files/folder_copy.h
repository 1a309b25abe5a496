/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The copy of the run's folder, on a host that lacks the folder.
 *
 * The controller sends the inventory (os/inventory.h). The worker answers with the keys of the
 * files that its cache lacks, and gets those. The cache is PLACE/folders/HASH/KEY, and keeps the
 * files of the latest inventory of each folder, so that a second run is sent only what differs.
 *
 * Jobs never run in the cache. Each slot has a tree in the scratch folder, with real copies of the
 * files, so no job sees another's writing. Before the slot's next job, what the last job has
 * changed is put back. The system tells what that is (system/changes.h), because a search of the
 * tree would cost more than a short job.
 *
 * A call that fails sets the problem of the scratch folder.
 */
#ifndef RUN_FILES_FOLDER_COPY_H
#define RUN_FILES_FOLDER_COPY_H

#include "os/inventory.h"
#include "run/files/baseline.h"
#include "run/files/scratch.h"
#include "system/changes.h"

#define FOLDER_CACHE "folders"

enum { FOLDER_KEY_BYTES = 17 };

struct slot_tree {
    struct baseline baseline;
    struct strbuf suspects; /* for baseline_compare() */
    size_t count;           /* of the baseline's entries when the tree is whole */
    uint64_t edition;       /* of the inventory; 0 = the tree must be made anew */
};

/* Begins as zeros. */
struct folder_copy {
    struct scratch *scratch; /* NULL = jobs run in no copy */
    struct strbuf inventory;
    uint64_t edition;
    int used_fd;      /* holds the cache */
    struct map trees; /* slot -> struct slot_tree */
    struct changes changes;
};

/* Writes the name under which the content of a file travels and is kept, and returns it. */
const char *folder_copy_key(const struct inventory_entry *entry, char key[FOLDER_KEY_BYTES]);
/* Takes over |inventory|, and appends the keys that the cache lacks to the word list |wanted|. */
void folder_copy_take(struct folder_copy *copy, struct scratch *scratch, struct strbuf inventory,
                      struct strbuf *wanted);
/* True if the copy has an |entry| of that |name|. */
bool folder_copy_find(const struct folder_copy *copy, const char *name,
                      struct inventory_entry *entry);
/* Makes the program |path| the file that all jobs find under |name|, also through links of the
 * copy, and also where jobs run in no copy. The working directory is that of tree 0. Returns false
 * if the program cannot be executed there, as in a folder that is mounted noexec. */
bool folder_copy_put_program(const struct folder_copy *copy, const char *path, const char *name,
                             struct strbuf *problem);
/* Makes the tree of |slot| ready for a job. */
struct slot_tree *folder_copy_furnish(struct folder_copy *copy, uint32_t slot);
/* After the job: baseline_compare(). */
void folder_copy_compare(struct folder_copy *copy, struct slot_tree *tree, struct strbuf *error);

#endif
