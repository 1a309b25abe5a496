/* SPDX-License-Identifier: BSD-3-Clause */
/* The duties of a daemon that runs from a bundle (deploy/bundle.h). It holds a shared lock on the
 * file CACHE/HASH/used and renews that file's time daily. Either keeps other daemons from removing
 * the folder: the time works where hosts share files but no locks. */
#ifndef PVMD_BUNDLE_CACHE_H
#define PVMD_BUNDLE_CACHE_H

#include "base/str.h"

#include <stdbool.h>

/* Call it once, before the event loop. If this program is a bundle, it unpacks it and extends
 * LD_LIBRARY_PATH. Unless |machine| is that of `pvm clean`, it also marks it as used, removes
 * expired ones and offers its console. Returns 0, or -1 after a message. */
int bundle_cache_enter(const char *own_path, const char *machine);
/* The same for a running daemon that has just stored its own bundle at |path|. */
void bundle_cache_adopt(const char *path);
bool bundle_cache_is_entered(void);
/* CACHE/HASH, or NULL. Any thread may call it. */
const char *bundle_cache_folder(void);
/* The folder of the C library that was sent for this daemon; NULL if it runs with the host's. */
const char *bundle_cache_libc(void);
/* Writes the files of the bundle again if the user has deleted them. The daemon keeps them open for
 * that. May block, and any thread may call it. */
void bundle_cache_mend(void);
/* Renews the time of the file `used`. May block. */
void bundle_cache_renew(void);
/* If a task's |environment| overrides LD_LIBRARY_PATH, writes that variable with the bundle's
 * libraries appended. Returns it, or NULL if there is nothing to change. */
const char *bundle_cache_library_path(const char *const *environment, struct strbuf *variable);

#endif
