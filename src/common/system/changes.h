/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells which names were made, written or removed in some folders, so that nobody needs to search
 * them. posix/ cannot tell, and Linux cannot above the user's limits of inotify. */
#ifndef SYSTEM_CHANGES_H
#define SYSTEM_CHANGES_H

#include "base/map.h"
#include "base/str.h"

#include <stdbool.h>

/* Begins as zeros, and lasts as long as the process. */
struct changes {
    int fd; /* 0 = none yet; -1 = changes were missed */
    struct map folders;
};

/* Watches |folder|, but not those below. The path of each change is appended to |paths| with a NUL,
 * and that of each file or folder that is opened to |opened|. If a list grows long or lacks a path,
 * its |failed| is set instead. |opened| may be NULL. */
void changes_watch(struct changes *changes, const char *folder, struct strbuf *paths,
                   struct strbuf *opened);
/* Brings all lists up to date. False if they may lack a change, now and from now on. */
bool changes_read(struct changes *changes);

#endif
