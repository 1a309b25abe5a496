/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A tree of run/files/folder_copy.h in which tasks keep working while files go back and come.
 *
 * A returned file becomes part of the baseline, so each state goes once. A file goes with the
 * length that it had when it was found. If it still begins with all bytes of its last state, only
 * its new end needs to travel; the service checks the digest against its own file.
 *
 * A newer folder replaces or removes only what is unchanged, and not open.
 */
#ifndef RUN_COPIES_LIVE_TREE_H
#define RUN_COPIES_LIVE_TREE_H

#include "base/open_record.h"
#include "run/worker/workplace.h"

/* Begins as zeros, but for |place|. Names for the service go into the batch of that. */
struct live_tree {
    struct workplace *place;
    struct slot_tree *slot; /* NULL until it is made */
    char path[PATH_BYTES];  /* of the folder in it */
    struct strbuf gone;     /* of COPY_GONE */
    struct map spared;      /* of each COPY_SPARED */
    unsigned recall_flags;
    const struct open_record *record; /* of Python's calls; else nullptr */
};

/* Takes a record of run/files/intake.h. The mirror gets no file that the tree has already. */
void live_tree_take_folder(struct live_tree *tree, const struct record *record);
/* Then makes the tree, or brings it up to date. */
void live_tree_furnish(struct live_tree *tree);
/* Gives the changes to |sender|. |flags| are of enum recall_flag. */
void live_tree_gather(struct live_tree *tree, unsigned flags, struct sender *sender,
                      struct strbuf *error);
/* Makes the next gathering send all of the file whose new end had this |source| in its note.
 * After a RECALL_CHECKPOINT it gives the file to |sender|, with its length of that moment. */
void live_tree_send_again(struct live_tree *tree, uint64_t source, struct sender *sender);
/* True also if it cannot be read. */
bool live_tree_has_changes(struct live_tree *tree);

#endif
