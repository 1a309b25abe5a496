/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells the user's very folder from a folder of the same name on another host's own disk.
 *
 * Hosts from one image have equal inodes, so a folder's *mark* is "INODE:DEVICE:BOOT". On a file
 * server, which shows the inode to all alike, and in posix/ it is only "INODE:".
 */
#ifndef SYSTEM_FOLDER_MARK_H
#define SYSTEM_FOLDER_MARK_H

#include <stdbool.h>

/* Stands for the NUL that ends a string, in the topics about folders of pvm_inquire(3). */
#define FOLDER_SEPARATOR "\x1f"

enum { FOLDER_MARK_BYTES = 112 };

/* Writes "" if there is no such folder. It blocks, and any thread may call it. */
void folder_mark(const char *folder, char mark[FOLDER_MARK_BYTES]);
/* True if the marks are of two folders. False if they are of one folder, or if a mark is "". */
bool folder_marks_differ(const char *one, const char *other);

#endif
