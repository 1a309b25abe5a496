/* SPDX-License-Identifier: BSD-3-Clause */
/* The child's end of run/protocol/fs_child.h, which is its standard input and output. */
#ifndef FS_COMMON_HOLDER_H
#define FS_COMMON_HOLDER_H

#include "run/protocol/fs_child.h"

/* Of the faults it tells only the first. */
void holder_tell(enum fs_answer code, const char *format, ...) PRINTF_LIKE(2, 3);
/* Becomes readable when the holder lets go. It is -1 after holder_leave(). */
int holder_fd(void);
/* Ends the holder's wait, and goes on without it. */
void holder_leave(void);

#endif
