/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lets concurrent runs in one directory recognise each other's results. A run that uses copies
 * warns about files that change in the directory meanwhile, but another run's results are not
 * changes that the user meant it to see.
 *
 * The log is a file in the directory's state (run/util/folder_state.h). The first run that needs it
 * creates it, and from then on every run appends to it. A lost entry only costs a needless warning,
 * so errors are ignored. An entry is "TIME WRITERS KEY" and a NUL. TIME is in microseconds since
 * 1970, WRITERS is ",PID,PID," for the process and its ancestors, and KEY is one of these:
 *
 *     Sstamp   a file in one state, by its file_stamp()
 *     Finode   any state of one file, by its inode_key()
 *     Nname    any state of this relative name
 */
#ifndef RUN_STORING_RESULT_LOG_H
#define RUN_STORING_RESULT_LOG_H

#include "run/util/file.h"

#include <sys/stat.h>
#include <sys/types.h>

/* The entries of other runs. Set the first two members, and begin the others as zeros. */
struct other_results {
    uint64_t since_us; /* since 1970; earlier entries are ignored */
    pid_t own;         /* so are those of this process and its descendants */
    bool is_read;
    struct map keys;
};

/* Creates the log if it is missing. Returns its path, or "". */
const char *result_log_create(void);
/* True if some run has created the log. */
bool result_log_is_wanted(void);

/* Call each before the change is made, so that no run sees the change without its entry. */
void result_log_add_file(const struct stat *status);
void result_log_add_inode(const struct stat *status);
void result_log_add_name(const char *name);

/* True if another run has written or removed the file |name|. */
bool other_results_have(struct other_results *others, const char *name);
void other_results_fini(struct other_results *others);

#endif
