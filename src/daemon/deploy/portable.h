/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes dynamic programs and libraries run from a bundle's folder (deploy/bundle.h).
 *
 * A library that travels gets a private name of the same length: libuv.so.1 becomes pvmuv.so.1. So
 * no other program asks for it, though its folder is in the tasks' LD_LIBRARY_PATH, and a task can
 * load our libcrypto beside its own. The C library and the compiler's runtime are the host's. */
#ifndef DEPLOY_PORTABLE_H
#define DEPLOY_PORTABLE_H

#include "deploy/bundle.h"

/* True for the parts of the C library and the compiler's runtimes, which a bundle leaves out. */
bool portable_is_left_out(const char *name);
/* Adds the libraries that the ELF file |bytes| needs, and that must travel, to the needs of
 * |bundle|. Returns NULL, or the name of one that cannot, which lies in |bytes|. */
const char *portable_add_needs(struct bundle *bundle, const char *bytes, size_t length);
/* Gives the needs of |bundle| their private names in |bytes|, and replaces the file's run path by
 * |run_path|. Returns false if it has none that is as long. */
bool portable_rewrite(const struct bundle *bundle, char *bytes, size_t length,
                      const char *run_path);

#endif
