/* SPDX-License-Identifier: BSD-3-Clause */
/* The facts about a folder that outlast a run, in a place for state (settings/places.h):
 * STATE/folders/KEY/NAME, where KEY is a hash of the folder's real path and inode. The file
 * KEY/origin has that path. With each new entry those that are a month old are removed, if
 * their folders have gone. */
#ifndef RUN_UTIL_FOLDER_STATE_H
#define RUN_UTIL_FOLDER_STATE_H

#include "run/util/file.h"

#define FOLDER_STATE_DIGESTS "digests" /* run/mirror/hashing.h */
#define FOLDER_STATE_ADDED "added"     /* run/files/read_only.h */
#define FOLDER_STATE_FAILED "failed"   /* run/storing/failed_files.h */
#define FOLDER_STATE_RESULTS "results" /* run/storing/result_log.h */

/* Both write the |path| of the folder |name|, and return true if it is there. */
bool folder_state_find(const char *folder, const char *name, char path[PATH_BYTES]);
bool folder_state_make(const char *folder, const char *name, char path[PATH_BYTES]);

#endif
