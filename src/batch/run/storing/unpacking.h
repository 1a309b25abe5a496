/* SPDX-License-Identifier: BSD-3-Clause */
/* The state in which the files of one job are stored (run/storing/returned.h). */
#ifndef RUN_STORING_UNPACKING_H
#define RUN_STORING_UNPACKING_H

#include "run/protocol/display.h"
#include "run/storing/failed_files.h"
#include "run/storing/file_receiver.h"
#include "run/util/keyset.h"

#include <sys/stat.h>

/* A file that is stored, or was there already. */
struct returned_file {
    uint64_t job;
    uint64_t key; /* of the job and the name that it has given */
    uint64_t size_bytes;
    const char *path;
    const char *name; /* that the job has given */
    bool is_draft;    /* and no equal file that was there */
    bool is_judged;   /* by run/storing/writers_rule.h */
    bool is_joined;   /* it also has what others have written */
};

/* The relation of a file here to the one that comes for its name from a copy of tasks. */
enum kinship {
    KIN_UNKNOWN,
    KIN_SENT,  /* the copy has got this very state */
    KIN_OWN,   /* an earlier state from that copy, which needs no backup */
    KIN_SYNCED /* the same, but a sync has given it to the user */
};

struct destination {
    const struct spool_file *spools;
    struct sync_batch *syncs; /* gets the files */
    struct display *display;
    struct strbuf *error;
    struct strbuf *conflicts;      /* word list: gets the messages of run/storing/writers.h */
    const struct strbuf *per_host; /* word list of patterns; may be NULL */
    bool is_resumed;               /* earlier runs have done jobs */
    enum attempt_fate fate; /* the files of FATE_SUPERSEDED only go to run/storing/replaced.h */
    /* Of a detached run. */
    uint64_t detached_us;                /* its start since 1970 */
    bool is_own_computer, is_own_folder; /* where jobs have written in place */
    bool has_several_jobs;
    bool is_rejected; /* the job fails only by a verdict */
    void (*note)(void *context, const struct returned_file *file);
    /* Only for the files of tasks (run/copies/arrivals.h). */
    bool is_checkpoint; /* which has recorded the times of its files */
    enum kinship (*kinship)(void *context, const struct file_note *note, const struct stat *ours);
    /* If set, it replaces the warning that a plain file was stored beside another one. */
    void (*note_contest)(void *context, const char *name);
    void *context;
};

/* The files that this process has stored so far. A key with a job is hash_number(key, job). */
struct stored_files {
    struct keyset names, names_by_job; /* path_key() of all names; of those that the job has got */
    struct keyset joined_by_job;       /* of those to which its appends were added */
    struct keyset inodes;              /* inode_key() */
    struct keyset sources;             /* placement_source_key() */
    /* The other sets have the file_stamp() of files. */
    struct keyset states, states_by_job;
    struct keyset failed, failed_by_job; /* failed attempts have left them */
    struct keyset confirmed;             /* a job that has succeeded has written them too */
    struct keyset relinked;              /* the run has given or taken one of their names */
};

struct unpacking {
    struct stored_files *stored;
    const struct job *job;
    const struct destination *to;
    const struct options *options;
    uint64_t number; /* of the job */
    bool has_succeeded;
    bool has_conflict; /* by run/storing/writers_rule.h */
    struct failed_files failed;
    struct map folder_modes; /* run/storing/folder_modes.h */
    struct strbuf links;     /* word list: each file with a hard link, and its other name */
    struct file_receiver receiver;
    struct file_receiver *waiting; /* for the end of the stream */
    size_t waiting_count, waiting_capacity;
    struct strbuf other; /* the path of the draft, if it is stored beside its place */
    /* A folder whose name is taken, with a slash, and the name for its content; empty = none. */
    struct strbuf diverted, diversion;
    bool is_diverted;         /* the present file */
    struct strbuf unsynced;   /* word list: the job's files that may not be on the disk yet */
    struct stat ours, theirs; /* the file that has the name here, and the draft */
    uint64_t began_us;        /* the start of the run, by the clock of their disk */
    uint64_t skew_us;         /* from our clock to the disk's */
};

#endif
