/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stores the files that come back from one copy, by the rules of run/storing/returned.h. Unlike a
 * job, a copy returns a file again and again, which needs three more rules:
 *
 *   - A file replaces its own earlier state without a backup, unless a sync has brought that.
 *     The state of a checkpoint stays among the backups until the next checkpoint is complete.
 *   - A file that was stored beside its name goes on under that other name, until a sync.
 *   - The new end of a file is appended to ours, if ours has just the bytes before it. So `tail -f`
 *     follows it. Mere appends by watched calls are added in any case.
 *
 * A killed task may leave a database torn, and one file may depend on another. So if the changes of
 * such tasks would overwrite a file, all of them go to the backups. Only the removal of an empty
 * file counts, because such a file is a flag that the program has obeyed.
 */
#ifndef RUN_COPIES_ARRIVALS_H
#define RUN_COPIES_ARRIVALS_H

#include "run/copies/offer.h"
#include "run/storing/placement.h"

/* The user's side, which all copies share. */
struct origin {
    struct offer offer;
    const struct strbuf *per_host; /* word list: the patterns of that option */
    struct display display;
    struct spool_file spools;
    struct sync_batch syncs;
    struct map returned;  /* the states that copies have brought, removals too */
    bool has_checkpoints; /* --checkpoints */
    bool is_aborted;      /* the tasks were killed, perhaps while they wrote */
    /* With --tasks, run/copies/versions.h looks after the files that are stored beside others. */
    bool sorts_versions;
    struct strbuf contested; /* word list: their names */
    struct map contested_keys;
    bool is_scratch; /* the folder is a job's copy, in which nothing needs a backup */
};

/* Begins as zeros, but for |origin|, and the number and host of |job|. */
struct arrivals {
    struct origin *origin;
    struct job job;             /* holds the whole files */
    struct spool ends;          /* the records of the others */
    bool is_in_end;             /* the present file is one of these */
    bool has_gap;               /* a spool lacks a part, so nothing more is stored */
    bool overwrites;            /* storing these files would take bytes from the folder */
    struct spool removed_flags; /* the records of the empty files that were removed */
    struct map own;             /* path_key() of a path here -> the state that it has stored */
    struct map aliases;         /* path_key() of a name in the copy -> its other name here */
    struct map named;           /* the same for the files that were stored under their names */
    struct strbuf clashes;      /* word list: the names that another computer has changed too */
    struct strbuf conflicts;    /* word list: run/storing/writers.h; the caller empties it */
    struct strbuf names;        /* word list: of this return; the caller empties it */
    struct map again;           /* the same for the |source| of the files that must come whole */
};

/* Takes a RECORD_FILE_BEGIN, RECORD_FILE_DATA or RECORD_FILE_END. */
void arrivals_take(struct arrivals *arrivals, const struct record *record, struct strbuf *error);
/* Stores all that was taken, and waits for the disk. The files of a copy that |is_damaged| only go
 * to the backups. */
void arrivals_store(struct arrivals *arrivals, bool is_damaged, struct strbuf *error);
/* Returns where this copy's file |name| is stored, or NULL if the copy has brought none. */
const char *arrivals_path_of(const struct arrivals *arrivals, const char *name);
/* The copy gets the present folder. */
void arrivals_note_sync(struct arrivals *arrivals);
/* True if |name| is, or is missing, as a copy has brought it. */
bool origin_has_returned(const struct origin *origin, const char *name);

#endif
