/* SPDX-License-Identifier: BSD-3-Clause */
/* The C library that follows a bundle (deploy/bundle.h) to a host whose loader refuses the daemon.
 * It lies in CACHE/HASH/libc, and fitted copies of the programs (base/loader.h) in
 * CACHE/HASH/fitted. The other files stay as they came, for hosts that share the folder.
 *
 * It travels as whole blocks. The first has the line "BYTES PATH:SKIP:COUNT ..." for the store
 * script. The functions block, and return 0 or an errno value. */
#ifndef PVMD_BUNDLE_LIBC_H
#define PVMD_BUNDLE_LIBC_H

#include "base/str.h"

/* Writes the C library with which the program |own_path| runs here into the empty |content|. */
int bundle_libc_pack(struct strbuf *content, const char *own_path);
/* Writes the same as files into |folder|. */
int bundle_libc_copy(const char *folder, const char *own_path);
/* Stores the files of the folder |libc| beside the unpacked |bundle|, and fits its programs. */
int bundle_libc_install(const char *bundle, const char *libc);

#endif
