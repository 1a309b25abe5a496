/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The files that a detached run sends to its hosts. They enter the journal on the user's computer,
 * and each controller unpacks them below a folder of its own, in place of that computer's root. A
 * stamp stands for the names, sizes, modes and times in a file or folder. It tells a later command
 * whether the file or folder has to be sent again.
 *
 * Of the run's folder the journal has the inventory and the smallest files, which users edit most.
 * The other files go into the mirror on the controller's host: runs/replica/staged_folder.h.
 */
#ifndef RUNS_JOURNAL_STAGE_H
#define RUNS_JOURNAL_STAGE_H

#include "durable/locator.h"
#include "run/plan/snapshot.h"
#include "runs/journal/request.h"

/* Begins an inventory that needs the mirror. An older controller takes it for the reason why the
 * folder cannot be sent. */
#define STAGE_MIRRORED "the run's controller has moved to a host with a release before 4.4.0"

/* The way to the controller's mirror: runs/verbs/push.h. */
struct pusher {
    bool (*tell)(void *context, const struct strbuf *line); /* for hashing_run() */
    /* Returns PUSH_DONE or a later answer. |followed| and |refusal| are as for an upload. */
    enum push_answer (*push)(void *context, const struct strbuf *inventory, struct map *followed,
                             struct strbuf *refusal);
    void *context;
};

struct packing {
    const char *folder; /* the working directory, as the run knows it */
    /* Takes some records of the journal. 0, or -1 with |error|. */
    int (*take)(void *context, struct rd records);
    void *context;
    struct strbuf *error;
    const struct catalog *catalog; /* with the stamps of earlier commands */
    bool tells;           /* name each file that goes, not only those that were sent before */
    struct pusher pusher; /* for stage_pack_folder() */
    /* May be NULL. The named_files_list() of the jobs that are being added. */
    struct strbuf *added_paths;
    struct wr records;
    struct map seen;
    struct map outside;     /* the set of the paths of stage_list_outside(), */
    uint64_t outside_bytes; /* and the size of those that jobs name */
    struct map first_names; /* for inode_first_name() */
    size_t count;           /* of the paths that were packed */
};

/* True if |path| exists, and is not as it was sent. */
bool stage_differs(const struct packing *packing, const char *path);
/* If stage_differs(), packs |path| and all below it, following links. |is_common| if it is for all
 * jobs. */
void stage_pack(struct packing *packing, const char *path, bool is_common);
/* Appends to the word list the files outside the run's folder that |job| names, or with NULL those
 * for all jobs. No host has said yet what it lacks, so the inputs of jobs have a low limit. */
void stage_list_outside(struct packing *packing, const struct plan *plan, const struct binding *job,
                        struct strbuf *paths);
/* If a file was packed, adds the lists by which a controller knows the libraries of each program
 * (PROGRAM_LISTS in os/program_files.h). No loader can follow a run path below another root. */
void stage_pack_lists(struct packing *packing, const struct plan *plan);
/* At the start of a run: notes the names in the working directory, for stage_pack_folder(). */
void stage_note_names(const struct locator *locator);
/* The first hosts are at work. From now on the user may write files, as for |takes_recent|. */
void stage_note_launched(const struct locator *locator);
/* Appends the last whole inventory that this computer has packed, if there is one. */
void stage_read_inventory(const struct locator *locator, struct strbuf *inventory);
/* True if the run's folder was packed. */
bool stage_has_folder(const struct catalog *catalog);
/* Writes the |name| of a file of that folder in the journal, and returns it. */
const char *stage_name_of(const struct inventory_entry *entry, char name[PATH_BYTES]);
/* True if the journal lacks a file of a whole |inventory|. */
bool stage_needs_mirror(const struct packing *packing, const struct strbuf *inventory);
/* Packs the inventory of the run's folder if it has changed, and the files that the journal lacks
 * (PLAN_STAGED_FOLDER). It sets the |run_us|, |sent| and |first_names| of |snapshot|. It fails if
 * the run has had a copy and would now have none. */
void stage_pack_folder(struct packing *packing, const struct locator *locator,
                       struct snapshot snapshot);
/* Lets the files take effect, and hands them over with |jobs|, which it frees. */
void stage_finish(struct packing *packing, struct wr *jobs);
/* Unpacks the files from |offset| to the last JOURNAL_SENT. 0, or -1 with |error|. */
int stage_unpack(const struct store *store, uint64_t offset, const char *root,
                 struct strbuf *error);

#endif
