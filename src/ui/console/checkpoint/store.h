/* SPDX-License-Identifier: BSD-3-Clause */
/* The folder of --checkpoint (pvm-checkpoint(5)). A draft replaces the checkpoint only when it is
 * whole on the disk. Calls that fail return -1, and leave a cause and a remedy for
 * store_explain(). */
#ifndef CONSOLE_CHECKPOINT_STORE_H
#define CONSOLE_CHECKPOINT_STORE_H

#include "console/checkpoint/format.h"
#include "run/util/file.h"

#define STORE_NAME "pvm.checkpoint" /* begins the names of all its files */

enum { STORE_MARK_BYTES = 96 };

struct checkpoint_store {
    const char *folder;
    char path[PATH_BYTES], draft_path[PATH_BYTES], ended_path[PATH_BYTES];
    char mark[STORE_MARK_BYTES];     /* of an earlier job whose end no pvm has seen; or "" */
    uint64_t ended_ns;               /* of the earlier job, since 1970; UINT64_MAX = unknown */
    int ended_at;                    /* see store_mark_end() */
    struct strbuf tails;             /* likewise; empty before PVM 4.4.0 */
    bool has_seen_end;               /* the lock has the record of store_mark_end() */
    bool is_copy;                    /* the folder was copied with its times since then */
    int lock_fd, found_fd, draft_fd; /* -1 = closed */
    struct checkpoint found;         /* at the last start; its version is 0 if there was none */
    struct strbuf latest_files;      /* as in |found|, for the checkpoint that the folder has now */
    struct checkpoint draft;
    struct wr room;
    struct strbuf error;
};

/* Makes and locks the folder, and checks the checkpoint in it. Close it also after a failure. */
int store_open(struct checkpoint_store *store, const char *folder);
/* Makes the checkpoint that the folder has now the |found| one. */
int store_find(struct checkpoint_store *store);
void store_close(struct checkpoint_store *store);
/* Prints the error, if there is one, behind |prefix|, and forgets it. Returns true if it has. */
bool store_explain(struct checkpoint_store *store, const char *prefix);
/* Prints whether the job resumes from the checkpoint that was found, or starts afresh. */
void store_explain_start(const struct checkpoint_store *store);

/* Puts the |mark| of the running job on the disk. */
int store_mark(struct checkpoint_store *store, const char *mark);
/* Takes it back. All members have ended right at |commit|, so no step will be repeated; else 0.
 * |tails| are from job_files_write_tails(). */
int store_mark_end(struct checkpoint_store *store, int commit, struct rd tails);

/* Piece |number| of a seat of |found|, valid until the next call. */
int store_read(struct checkpoint_store *store, uint32_t seat, size_t number,
               struct checkpoint_piece *piece);
/* Closes the file of |found|, so that its disk space is freed once a new checkpoint replaces it. */
void store_forget_found(struct checkpoint_store *store);

/* Adds a piece to the draft of |version|, which it begins if there is none. Returns 1 if the draft
 * has all pieces, else 0. A failure drops the draft. */
int store_add(struct checkpoint_store *store, const struct checkpoint_job *job, uint64_t version,
              const struct checkpoint_piece *piece);
/* Waits until the pieces are on the disk, so that store_complete() is quick. */
int store_sync_draft(struct checkpoint_store *store);
/* Then ends the draft with |files|, and makes it the checkpoint. */
int store_complete(struct checkpoint_store *store, struct rd files);
void store_drop_draft(struct checkpoint_store *store);
/* Renames the checkpoint to |ended_path|, so that the next job starts from the beginning. */
int store_retire(struct checkpoint_store *store);

#endif
