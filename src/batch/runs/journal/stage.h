/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The files that a detached run sends to its hosts. They enter the journal on the user's computer,
 * and each controller unpacks them below a folder of its own, in place of that computer's root. A
 * stamp stands for the names, sizes, modes and times in a file or folder. It tells a later command
 * whether the file or folder has to be sent again.
 */
#ifndef RUNS_JOURNAL_STAGE_H
#define RUNS_JOURNAL_STAGE_H

#include "durable/locator.h"
#include "run/files/snapshot.h"
#include "runs/journal/store.h"

struct packing {
    const char *folder; /* the working directory, as the run knows it */
    /* Takes some records of the journal. 0, or -1 with |error|. */
    int (*take)(void *context, struct rd records);
    void *context;
    struct strbuf *error;
    const struct catalog *catalog; /* with the stamps of earlier commands */
    bool tells; /* name each file that goes, not only those that were sent before */
    struct wr records;
    struct map seen;
    struct map first_names; /* for inode_first_name() */
    size_t count;           /* of the paths that were packed */
};

/* True if |path| exists, and is not as it was sent. */
bool stage_differs(const struct packing *packing, const char *path);
/* If stage_differs(), packs |path| and all below it, following links. |is_common| if it is for all
 * jobs. */
void stage_pack(struct packing *packing, const char *path, bool is_common);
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
