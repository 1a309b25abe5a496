/* SPDX-License-Identifier: BSD-3-Clause */
/* Notes a call for the watcher (system/linux/open_watcher.h), which sees it beforehand, and so
 * foresees the result. It does not see read() and write(), so a file that is opened for reading
 * counts as read until it is closed. Nor can it tell Python's imports from other listings. */
#ifndef SYSTEM_LINUX_OPEN_WATCHED_H
#define SYSTEM_LINUX_OPEN_WATCHED_H

#include "system/linux/open_calls.h"

enum {
    I386_EXIT_GROUP = 252,
    I386_CLOSE = 6,
    I386_LSEEK = 19,
    I386_LLSEEK = 140,
    I386_FSTAT64 = 197,
    I386_FCNTL = 55,
    I386_FCNTL64 = 221,
    I386_SETLK64 = 13,
    I386_SETLKW64 = 14,
    OWN_DESCRIPTION_SETLK = 37, /* F_OFD_SETLK */
    OWN_DESCRIPTION_SETLKW = 38
};

struct watched_call {
    pid_t thread;
    bool is_i386;
    long number;
    unsigned long arguments[CALL_ARGUMENTS];
};

/* Besides system_calls[], it takes fstat(), lseek(), the locks of fcntl(), close() and
 * exit_group(). */
void watched_note(struct view *view, const struct watched_call *made);
/* All programs have ended. */
void watched_end(struct view *view);

#endif
