/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the socket of the user's daemon, from PVMSOCK or in the directory under PVM_TMP. It does
 * not connect. */
#ifndef LIBPVM_FIND_H
#define LIBPVM_FIND_H

#include <stdbool.h>
#include <stddef.h>

enum { FIND_PATH_BYTES = 1024, FIND_PATHS_MAX = 2 };

struct find {
    char paths[FIND_PATHS_MAX][FIND_PATH_BYTES]; /* sockets to try, in this order */
    size_t count;
    char error[FIND_PATH_BYTES + 128]; /* why there is none */
    bool is_absent;                    /* no daemon has made its folder */
};

/* Fills |find| from the environment. Directories of others, or open to others, are refused. */
void find_daemon(struct find *find);
/* A Slurm job inherits the environment of its submitter. If that was a task outside of the job,
 * this removes the variables that tie it to its daemon. find_daemon() does so too. */
void find_forget_submitter(void);
/* Points PVMSOCK to a daemon that this process has started. Returns 0, or -1 if out of memory. */
int find_set_daemon(const char *socket);
/* False if a task of the same daemon has asked about |subject| before. The first leaves the file
 * told-SUBJECT beside the socket (os/dir.h). */
bool find_is_first_to_tell(const char *subject);
/* `${PVM_TMP:-/tmp}`. The caller must not free it. */
const char *find_tmp(void);

#endif
