/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells what a Fortran program means to do with the file that it opens. */
#ifndef SYSTEM_LINUX_OPEN_HOOK_FORTRAN_H
#define SYSTEM_LINUX_OPEN_HOOK_FORTRAN_H

#include "system/linux/open_tracks.h"

/* True while this thread is in an OPEN statement. */
bool fortran_is_opening(void);
/* For a successful open() of this thread. */
enum unit_use fortran_use_of(const char *path, int flags);

#endif
