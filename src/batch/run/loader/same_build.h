/* SPDX-License-Identifier: BSD-3-Clause */
/* Recognises a program by its content, under any name, and without reading all of it. */
#ifndef RUN_LOADER_SAME_BUILD_H
#define RUN_LOADER_SAME_BUILD_H

#include "run/util/text.h"

/* True if two ELF files have the same size, the same needs, and the same first page. So the
 * libraries of one serve the other. Their code may differ, since not every linker writes a build id
 * there. */
bool is_same_build(const char *path, const char *other);
/* Appends a few other files below |folder| with the build of |path| to the word list |found|. They
 * are those that have been there longest, since a job may have made the rest. */
void same_build_search(const char *path, const char *folder, struct strbuf *found);

#endif
