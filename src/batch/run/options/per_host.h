/* SPDX-License-Identifier: BSD-3-Clause */
/* The patterns of --per-host. */
#ifndef RUN_OPTIONS_PER_HOST_H
#define RUN_OPTIONS_PER_HOST_H

#include "run/util/text.h"

/* True if a pattern of the word list matches the relative |name|, or a directory above it. A
 * pattern without a slash matches in any directory. */
bool per_host_matches(const struct strbuf *patterns, const char *name);
/* False for '*', which only turns watching off, and for a pattern outside the directory. */
bool per_host_names_files(const char *pattern);

#endif
