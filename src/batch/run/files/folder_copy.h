/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The copy of the run's folder, on a host that lacks the folder.
 *
 * Its files come into the host's mirror: run/files/intake.h.
 *
 * Jobs never run in the mirror. Each slot has a tree in the scratch folder, with real copies of the
 * files, so no job sees another's writing. Before the slot's next job, what the last job has
 * changed is put back. The system tells what that is (run/files/baseline.h), because a search of
 * the tree would cost more than a short job. A venv of a job that has succeeded stays for the next.
 *
 * The copies are reflinks where the disk has them, or else come from the last run if that has kept
 * them (run/mirror/spares.h). Trees share only run/files/read_only.h.
 * Files that were sent with a job (run/plan/renewal.h) take the place of the copy's for that job.
 *
 * A call that fails sets the problem of the scratch folder.
 */
#ifndef RUN_FILES_FOLDER_COPY_H
#define RUN_FILES_FOLDER_COPY_H

#include "os/inventory.h"
#include "run/files/baseline.h"
#include "run/files/kept_links.h"
#include "run/files/read_only.h"
#include "run/files/scratch.h"
#include "run/mirror/download.h"
#include "run/util/outward_links.h"

struct slot_tree {
    struct baseline baseline;
    struct outward_links links;
    struct mirror *mirror; /* from which it is made */
    struct strbuf renewed; /* word list: the names that were sent with the last job */
    struct strbuf folders; /* the same for the folders that have got another mode */
    uint64_t edition;      /* of the inventory; 0 = the tree must be made anew */
    bool has_succeeded;    /* the last job; the caller sets it */
    /* While the tree is being made. */
    uint64_t begun_edition;
    size_t placed_end; /* of the last entry that it has */
    struct copy_progress progress;
    bool has_spares;
};

/* Begins as zeros. */
struct folder_copy {
    struct scratch *scratch;      /* NULL = jobs run in no copy */
    const struct strbuf *folders; /* run/util/folder.h; the caller sets it */
    struct strbuf inventory;
    struct strbuf closed; /* word list of its folders with mode_is_closed() */
    struct map entries;   /* inventory_index() of it, without the files that have not come */
    struct map missing;   /* the ends of the entries that have not come as they are listed */
    struct map opened;    /* path_key() of the names in each RECORD_OPENED so far */
    uint64_t edition;
    struct mirror_download download;
    struct map trees; /* slot -> struct slot_tree */
    struct changes changes;
    uint64_t room_bytes, room_files; /* for all trees */
    struct read_only read_only;      /* the caller sets it */
    bool keeps_spares;               /* the same */
    struct kept_links kept_links;
    unsigned sharing;       /* between cache and trees: tree_try_sharing() */
    uint64_t untold_copies; /* the number for the next RECORD_OPENED */
};

/* Takes over |inventory|. */
void folder_copy_take(struct folder_copy *copy, struct scratch *scratch, struct strbuf inventory);
/* How many trees fit into half the room that the scratch folder had at first; at least 1. */
uint64_t folder_copy_count_room(struct folder_copy *copy);
/* True if the copy has an |entry| of that |name|. */
bool folder_copy_find(const struct folder_copy *copy, const char *name,
                      struct inventory_entry *entry);
/* Writes and returns |name| without its dots and the copy's links, as "." or "./NAME". */
char *folder_copy_resolve(const struct folder_copy *copy, const char *name, char path[PATH_BYTES]);
/* True if the copy has an entry to which |name| leads. */
bool folder_copy_has_file(const struct folder_copy *copy, const char *name);
/* Makes the program |path| the file that all jobs find under |name|, also through links of the
 * copy, and also where jobs run in no copy. The working directory is that of tree 0. Returns false
 * if the program cannot be executed there, as in a folder that is mounted noexec. */
bool folder_copy_put_program(const struct folder_copy *copy, const char *path, const char *name,
                             struct strbuf *problem);
/* Makes |entry| in |tree|, unless that has it. */
void folder_copy_place(struct folder_copy *copy, struct slot_tree *tree,
                       const struct inventory_entry *entry);
/* Returns true if |slot| has a tree. Otherwise it makes a further part of one. So the worker can
 * serve its jobs meanwhile, and stop as soon as another slot has taken the job that waited. */
bool folder_copy_prepare(struct folder_copy *copy, uint32_t slot);
/* Makes the tree of |slot| ready for |job|. */
struct slot_tree *folder_copy_furnish(struct folder_copy *copy, uint32_t slot, uint64_t job);
/* After the job of |tree|: puts a RECORD_OPENED into |batch|, if there is news. */
void folder_copy_tell_opened(struct folder_copy *copy, const struct slot_tree *tree,
                             struct strbuf *batch);
/* After the last job, when no tree is needed any more: keeps what the next run can use. */
void folder_copy_keep(struct folder_copy *copy);

#endif
