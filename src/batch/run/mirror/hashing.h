/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Adds the digests to an inventory on the user's computer, slice by slice.
 *
 * The folder's state (run/util/folder_state.h) remembers each digest by the file's name, inode,
 * size, mtime and ctime, so a later run reads no unchanged file. Where the ctime is not real,
 * every run reads every file. A file that changes before its digest is whole gets none.
 */
#ifndef RUN_MIRROR_HASHING_H
#define RUN_MIRROR_HASHING_H

#include "os/inventory.h"
#include "run/mirror/pair_table.h"
#include "run/mirror/progress.h"

/* Begins as zeros. */
struct hashing {
    const char *folder;
    struct strbuf *inventory;           /* NULL = it is not at work */
    struct pair_table earlier, present; /* the halves of each digest, by its stamp */
    struct pair_table listed;           /* hashing_note_listed() */
    bool has_news;
    struct inventory_entry entry;
    struct hasher hasher; /* of that entry */
    uint64_t stamp;       /* of its file, while that is being read; else 0 */
    bool is_at_rest;      /* the next write is sure to change that stamp */
    dev_t device;         /* of the last file */
    bool has_ctime;       /* filesystem_has_ctime() of that device */
    struct transfer_count count;
};

/* |folder| and |inventory| must stay until hashing_end(). */
void hashing_begin(struct hashing *hashing, const char *folder, struct strbuf *inventory);
/* Adds a file to |stamps| as the listing has seen it. */
void hashing_note_listed(struct pair_table *stamps, const char *name, const struct stat *status);
/* Takes over such |stamps| after hashing_begin(), which spares a look at each unchanged file. */
void hashing_take_listed(struct hashing *hashing, struct pair_table stamps);
/* Reads a slice. Returns true if the inventory is complete. */
bool hashing_advance(struct hashing *hashing);
/* Stores the digests so far. */
void hashing_end(struct hashing *hashing);
/* Adds its progress to a line of run/mirror/progress.h. */
void hashing_describe(const struct hashing *hashing, struct strbuf *line);
/* All steps in one call. After each slice |tell| gets such a line. If it returns false, so does
 * this call. */
bool hashing_run(const char *folder, struct strbuf *inventory,
                 bool (*tell)(void *context, const struct strbuf *line), void *context);

/* Continues |hasher| with the file |path| up to |end_bytes|, or as far as |*budget_bytes| go, which
 * it lowers. Returns false if the file ends before that, or cannot be read. */
bool hashing_read(struct hasher *hasher, const char *path, uint64_t end_bytes,
                  int64_t *budget_bytes);

#endif
