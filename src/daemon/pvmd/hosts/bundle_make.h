/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a bundle (deploy/bundle.h) from an installation or a wheel. All functions block. |own_path|
 * is the path of this program. */
#ifndef PVMD_BUNDLE_MAKE_H
#define PVMD_BUNDLE_MAKE_H

#include "base/str.h"
#include "deploy/bundle.h"
#include "system/mapped_file.h"

#include <limits.h>
#include <stdbool.h>
#include <sys/stat.h>

/* Writes the bundle for |processor| into the empty |content|: that of a static daemon or a whole
 * one if the installation has it, else this program with the libraries that it has loaded. Returns
 * false with the cause in |problem|. */
bool bundle_make(struct strbuf *content, const char *own_path, const char *processor,
                 struct strbuf *problem);
/* Calls |visit| for each processor that bundle_make() serves, first for this host's. */
void bundle_each_processor(const char *own_path,
                           void (*visit)(const char *own_path, const char *processor));

/* The members of an installation, which stay readable when it is replaced. */
struct bundle_originals {
    const char *own_path;
    struct mapped_file files[BUNDLE_MEMBERS];
    struct stat statuses[BUNDLE_MEMBERS];
};

void bundle_originals_open(struct bundle_originals *originals, const char *own_path);
void bundle_originals_close(struct bundle_originals *originals);
/* As bundle_make() for this host, from these files. */
bool bundle_make_of(struct strbuf *content, struct bundle_originals *originals,
                    struct strbuf *problem);
/* Writes the |path| of a |member| in this installation. False if it has none. */
bool bundle_find_member(const char *own_path, size_t member, char path[PATH_MAX]);

/* As bundle_name_processor(), for this host. */
bool bundle_own_processor(char name[BUNDLE_PROCESSOR_BYTES]);
/* Returns the |path| of |name| in the folder of |own_path|. */
char *bundle_beside(const char *own_path, const char *name, char path[PATH_MAX]);

#endif
