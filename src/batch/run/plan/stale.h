/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the jobs that have used another version of a file than the rest of the run, because that
 * file has changed in the user's directory.
 *
 * An attached run behaves as on one computer: a job sees the changes that were made before it
 * started. So a file that jobs use, and that has changed since the copies were made, is sent with
 * every later job (run/plan/renewal.h). So is a file that has come to a directory which jobs list,
 * unless it is a result. A large new subdirectory goes empty, until a job lists it. Any other file
 * is never looked at. The program in the first word is an exception: all hosts keep its first build
 * (run/worker/job_program.h), so that the user can prepare her next run.
 *
 * A detached run keeps the directory as it was sent. There it is a job in the directory itself that
 * may use the wrong version.
 */
#ifndef RUN_PLAN_STALE_H
#define RUN_PLAN_STALE_H

#include "run/plan/renewal.h"
#include "run/protocol/used_files.h"

/* Set the first five members, and begin the others as zeros. */
struct stale_files {
    const struct plan *plan;
    struct renewal *copies;
    /* The start of the oldest job that runs in the user's directory, since 1970; or NEVER. */
    uint64_t (*find_start_here_us)(const void *context);
    const void *context;
    uint64_t run_us;       /* the start of the run, since 1970 */
    uint64_t last_host_us; /* when the latest host got its first job; the caller keeps it current */
    struct strbuf watched; /* word list: the files and listings that are compared before each job */
    struct map known;      /* path_key() of these */
    struct map rewritten;  /* file_stamp() of the files that have only got a new time */
    struct map listings;   /* path_key() of a listing -> the file_stamp() of its last search */
    struct map passed;     /* path_key() of the new entries of these that have been judged */
    struct strbuf entries; /* word list: those of |copies->edited| that a listing has found */
    struct map places;     /* path_key() -> 1 + the place of a name in |copies->edited| */
};

/* An attempt that has ended. */
struct stale_job {
    const struct binding *binding;
    const struct site *site;
    struct used_files files;
    size_t edited_count; /* the result of stale_look() before it was sent */
    bool has_jobs_here;  /* the run has had jobs in the user's directory */
};

enum staleness {
    STALE_NOT,
    STALE_ONCE,    /* the job's next attempt gets the new version */
    STALE_FOR_GOOD /* all jobs of that host would use the wrong version */
};

/* Call it before a job is sent to a copy. Returns the number of files in |copies->edited|. */
size_t stale_look(struct stale_files *stale);
/* Notes the files that a job has changed. */
void stale_note_changes(struct stale_files *stale, struct used_files files);
/* Judges a job that an attached run has sent its files. |name| gets the file. */
enum staleness stale_judge_sent(struct stale_files *stale, const struct stale_job *job,
                                char name[PATH_BYTES]);
/* The same for a job of a detached run in the user's directory. |opened| has the path_key() of the
 * names that jobs in copies have used. */
enum staleness stale_judge_in_place(const struct stale_files *stale, struct used_files files,
                                    const struct map *opened, char name[PATH_BYTES]);
void stale_fini(struct stale_files *stale);

/* True if the directory has got a file since |run_us| that the |copies| lack, and that no job of
 * this run has written. */
bool stale_has_new_files(const struct renewal *copies, const struct plan *plan, uint64_t run_us);

#endif
