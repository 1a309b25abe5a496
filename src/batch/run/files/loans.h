/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The account of the user's files that were put at their own paths on this host, for a while.
 *
 * All runs of the user on one computer share it, because one may rely on a file that another has
 * brought. A process *claims* each path that its jobs need, by a lock that ends with the process.
 * A lent file goes when nobody claims it or a directory above it, unless it was changed. So the
 * next run or `pvm clean` removes what a killed run has left.
 *
 * The locks are those of fcntl(2), which belong to the process. So does this module's state.
 * All paths are absolute.
 */
#ifndef RUN_FILES_LOANS_H
#define RUN_FILES_LOANS_H

#include "run/util/system.h"

/* In a place for state. It has a directory for each computer. */
#define LOANS_PLACE "lent"

/* Call it before looking whether |path| exists. False if this host has no place for the account. */
bool loans_claim(const char *path);
/* Undoes one claim. */
void loans_release(const char *path);
/* Enters the file or directory that was just made for a claim. Returns its file_stamp(), or 0. */
uint64_t loans_add(const char *path);
/* Takes back the file with this |stamp|, unless it is claimed. */
void loans_take_back(uint64_t stamp);
/* Leaves that file to the host. */
void loans_forget(uint64_t stamp);
/* Takes back all that is not claimed. */
void loans_sweep(void);

#endif
