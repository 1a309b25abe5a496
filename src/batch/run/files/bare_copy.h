/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The copy of a directory that is not sent whole: one that is above the limit or fits on no host,
 * or the user's home. It has only what the command names, and the directories that lead there. A
 * program that looks for more gets a verdict (run/verdict).
 *
 * |names| is a word list of run/files/named_files.h, with the most important first.
 */
#ifndef RUN_FILES_BARE_COPY_H
#define RUN_FILES_BARE_COPY_H

#include "os/inventory.h"
#include "run/util/text.h"

#define BARE_COPY_NO_ROOM "there is no room for all of it"

/* Replaces |inventory| by a bare one, which keeps the first string of the old one as its reason.
 * The |limit| of |source| holds unless that |has_any_size|. The caller adds the digests. */
void bare_copy_list(struct inventory_source source, const struct strbuf *names,
                    struct strbuf *inventory);
/* Makes a whole |inventory| bare. Each name stays with all below it, if that is within |limit|. */
void bare_copy_choose(struct strbuf *inventory, const struct strbuf *names,
                      struct inventory_size limit, const char *reason);

#endif
