/* SPDX-License-Identifier: BSD-3-Clause */
/* Lets a daemon outlive the replacement of its installation. It keeps the files of that
 * installation mapped. Once they are replaced, it stores them as a bundle in the cache, and from
 * then on behaves like a daemon that was sent here (pvmd/hosts/bundle_cache.h). */
#ifndef PVMD_UPGRADE_H
#define PVMD_UPGRADE_H

#include "pvmd/state/daemon.h"

/* Call it before the event loop, unless this daemon is a bundle. */
void upgrade_hold_files(const char *own_path);
/* Call it before anything uses the files beside |daemon->own_path|, which it may change. It touches
 * no file until it sees a replacement, and then blocks once for as long as the copy takes. */
void upgrade_check(struct daemon *daemon);

#endif
