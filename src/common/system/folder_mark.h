/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells the user's very folder from a folder of the same name on another host's own disk.
 *
 * Hosts from one image have equal inodes, so a folder's *mark* is "INODE:DEVICE:BOOT". On a file
 * server, which shows the inode to all alike, and in posix/ it is only "INODE:". Two servers can
 * have equal inodes too, so such a match needs a *proof*: a temporary file on that file system,
 * which the other host finds by name. No cache of that host knows the name. Without a proof the
 * folder counts as not shared.
 */
#ifndef SYSTEM_FOLDER_MARK_H
#define SYSTEM_FOLDER_MARK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Stands for the NUL that ends a string, in the topics about folders of pvm_inquire(3). */
#define FOLDER_SEPARATOR "\x1f"

#define FOLDER_MARK_APART "0:" /* differs from the mark of every folder */

enum { FOLDER_MARK_BYTES = 112, FOLDER_PROOF_BYTES = 512 };

/* Writes "" if there is no such folder. It blocks, and any thread may call it. */
void folder_mark(const char *folder, char mark[FOLDER_MARK_BYTES]);
/* True if the marks are of two folders. False if they are of one folder, or if a mark is "". */
bool folder_marks_differ(const char *one, const char *other);
/* True for the mark of a folder on a file server. */
bool folder_mark_needs_proof(const char *mark);
/* Makes a proof in |folder|, or else in a folder above it or in the home, on the same file system.
 * Writes the way to it from |folder|. If none of these can be written, it writes "" and fails. */
bool folder_proof_make(const char *folder, char proof[FOLDER_PROOF_BYTES]);
/* True if that way leads from this host's |folder| to a file on the same file system. */
bool folder_has_proof(const char *folder, const char *proof);
void folder_proof_remove(const char *folder, const char *proof);

#endif
