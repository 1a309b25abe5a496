/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The list of the files that a job has returned from failed attempts, until it succeeds. That may
 * happen in another run and under another number, so a job is known by its inputs.
 *
 * A list has two words for each file: the three numbers in hexadecimal and the path, with blanks;
 * and the path of the copy. It is kept in run/util/folder_state.h, under a hash of the inputs.
 */
#ifndef RUN_FILES_FAILED_FILES_H
#define RUN_FILES_FAILED_FILES_H

#include "run/options/options.h"
#include "run/protocol/job.h"

#define FAILED_ENDING ".failed"

struct failed_file {
    uint64_t command;           /* a hash */
    uint64_t stamp, copy_stamp; /* file_stamp(); 0 = there is no such file */
    const char *path, *copy;    /* NAME and NAME.failedN */
};

struct failed_files {
    const struct job *job;
    uint64_t run_us; /* as in struct replacement */
    uint64_t key, command;
    struct strbuf list;
    bool has_changed;
};

/* Reads the list of |job| for the working directory. */
void failed_files_open(struct failed_files *files, const struct options *options,
                       const struct job *job, uint64_t run_us);
/* Moves |file|, which begins as zeros, to the next one in |list|. False at the end. */
bool failed_files_next(const struct strbuf *list, struct failed_file *file);
/* Notes the file |path| if it |has_name|, and its |copy| unless that is "". */
void failed_files_add(struct failed_files *files, const char *path, bool has_name,
                      const char *copy);
/* The job has succeeded: moves the copies to the backups, unless the user has changed them. If
 * another command has made a copy, that goes only once this job has written one of that command's
 * files. */
void failed_files_retire(struct failed_files *files);
/* Stores the list. After a failure the copies only stay. */
void failed_files_close(struct failed_files *files);
/* Adds hash_text(file_stamp(), name) of the copies of all jobs in |folder| to the set |stamps|. */
void failed_files_list_copies(const char *folder, struct map *stamps);

#endif
