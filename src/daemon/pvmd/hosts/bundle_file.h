/* SPDX-License-Identifier: BSD-3-Clause */
/* Assembles, hashes and unpacks bundles (deploy/bundle.h). All of it blocks, so it runs in a
 * process of its own or before the event loop. |own_path| is the path of this program. */
#ifndef PVMD_BUNDLE_FILE_H
#define PVMD_BUNDLE_FILE_H

#include "pvmd/hosts/bundle_make.h"

#include <limits.h>

/* Runs `pvmd -bundle WORDS` and returns the exit status.
 *   list           prints a line for bundles_add() about each bundle that this program can send
 *   PROCESSOR      writes that bundle to stdout
 *   unpack [FILE]  makes FILE or this program, a bundle that has just arrived, its folder's pvmd
 *   libc           writes this host's C library to stdout (pvmd/hosts/bundle_libc.h)
 *   fit FILE LIBC  unpacks FILE, and installs the C library that has arrived in the folder LIBC
 *   nodes          stores both on this host, for its compute nodes; prints that daemon's path
 * A bundle sends itself, and any other daemon those of pvmd/hosts/bundle_make.h. */
int bundle_file_main(const char *own_path, char *const *words);
/* If this program is a bundle in its cache, checks it, restores missing members and returns 1.
 * Returns 0 if it is none, or -1 after a message on stderr. A damaged bundle removes itself. */
int bundle_file_unpack(const char *own_path);
/* Stores a bundle of the |originals| in this host's cache, and writes the |path| of its daemon.
 * Returns false with the cause in |problem|. */
bool bundle_file_store(struct bundle_originals *originals, char path[PATH_MAX],
                       struct strbuf *problem);
/* If this program is the fitted copy of a bundle, writes the |path| of that bundle and returns it.
 * Otherwise it returns |own_path|. */
const char *bundle_file_original(const char *own_path, char path[PATH_MAX]);

#endif
