/* SPDX-License-Identifier: BSD-3-Clause */
/* Before R opens a connection, it asks whether the file is a pipe. That look steers nothing, so it
 * is taken back. A script's own look comes earlier, and stays. */
#ifndef SYSTEM_LINUX_OPEN_HOOK_R_H
#define SYSTEM_LINUX_OPEN_HOOK_R_H

#include "system/linux/open_notes.h"

bool r_is_running(void);
/* Stands for notes_after() in each stat() of any program. */
void r_note_stat(struct call *call, int failure);
/* Precedes the real fopen() of the entry |id|. */
void r_note_fopen(const void *caller, uint32_t id, const char *mode);
/* For an fstat() of the entry |id|, which is open for writing. */
void r_note_fstat(uint32_t id);

#endif
