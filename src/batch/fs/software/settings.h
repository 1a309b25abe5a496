/* SPDX-License-Identifier: BSD-3-Clause */
/* Her /etc, as far as her software needs it. A host keeps its own /etc. It sees hers behind the
 * links that lead there from her /usr, and under the names that its own lacks. No I/O. */
#ifndef FS_SOFTWARE_SETTINGS_H
#define FS_SOFTWARE_SETTINGS_H

#include "run/util/file.h"

#define SETTINGS_ROOT "/etc"
/* These two describe the contents of her /usr, so they cover the host's. */
#define SETTINGS_LOADER_CACHE SETTINGS_ROOT "/ld.so.cache"
#define SETTINGS_FONTS SETTINGS_ROOT "/fonts"

/* True for a path in /etc, unless it describes the machine, its network or its accounts. */
bool settings_are_of_software(const char *path);
/* Returns the target that a host shows for her link at |path|. Her files are mounted at |top|. */
const char *settings_lead_link(const char *top, const char *path, const char *target,
                               char led[PATH_BYTES]);

#endif
