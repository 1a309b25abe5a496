/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A process of pvm-fs (src/batch/fs), as its *holder* knows it. The holder starts it as a child,
 * with one socket for input and output, and lets go of it by closing that.
 *
 * The child writes strings with their NUL, each led by an enum fs_answer. The first says whether it
 * serves. Only a fault follows, before any program learns of it.
 */
#ifndef RUN_PROTOCOL_FS_CHILD_H
#define RUN_PROTOCOL_FS_CHILD_H

#include "run/util/file.h"

#include <sys/types.h>

enum fs_answer {
    FS_SERVES = 'S',   /* the role says what follows */
    FS_DECLINES = 'D', /* why it cannot serve, with a remedy; or "" if it need not */
    FS_FAULT = 'F',    /* a clause with cause and remedy, such as "could not get FILE, ..." */
    FS_LOST = 'L'      /* the same, if the cause is the end of a process or host */
};

/* Begins as zeros, with which the last three functions do nothing. */
struct fs_child {
    pid_t pid;
    int fd;
    struct strbuf arrived;
};

/* Writes the path of pvm-fs beside this program. False if it is not installed. */
bool fs_child_find_program(char path[PATH_BYTES]);
/* Starts pvm-fs with the word list |arguments|, waits for its first answer, and appends the text of
 * that. Unless it serves, the child is gone afterwards. */
enum fs_answer fs_child_start(struct fs_child *child, const struct strbuf *arguments,
                              struct strbuf *text);
/* Returns the first fault, or nullptr. The child's end is one. It does not wait. */
const char *fs_child_fault(struct fs_child *child);
/* True if that fault is FS_LOST. */
bool fs_child_is_lost(const struct fs_child *child);
/* Waits until the child has cleaned up, or has found that programs still use its mount. */
void fs_child_close(struct fs_child *child);

#endif
