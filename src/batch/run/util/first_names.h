/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The names that the working directory has when a run begins. By them a file that the user has
 * edited is told from one that a job has made; an editor's file is new by its inode and its times.
 *
 * Every run lists them, since a host may come at any time. So the list is short: it has the highest
 * folders, and no file is looked at. It is a word list of names such as "./a/b". A folder whose
 * names are all there also stands as "./a/".
 */
#ifndef RUN_UTIL_FIRST_NAMES_H
#define RUN_UTIL_FIRST_NAMES_H

#include "run/util/text.h"

void first_names_list(struct strbuf *names);
/* Fills the empty |index| for the next two calls, whose |name| is as "a/b". */
void first_names_index(const struct strbuf *names, struct map *index);
/* Both are false where the list does not reach. */
bool first_names_have(const struct map *index, const char *name);
bool first_names_lack(const struct map *index, const char *name);

#endif
