/* SPDX-License-Identifier: BSD-3-Clause */
/* The words that a typed one may become, and their sources on this computer: files, programs and
 * the hosts of ssh. A candidate is skipped if memory is short. */
#ifndef CONSOLE_EDIT_CANDIDATES_H
#define CONSOLE_EDIT_CANDIDATES_H

#include "base/word_list.h"

#include <stdbool.h>

struct candidates {
    const char *typed;  /* the caller's */
    size_t lead_length; /* of |typed|, such as --host=; each candidate begins with that */
    bool has_files;     /* a shell lists those itself */
    struct word_list list;
};

enum file_filter { FILES_ALL, FILES_PROGRAMS, FILES_FOLDERS };

/* Adds |word| if what is typed behind the lead begins it. */
void candidates_offer(struct candidates *candidates, const char *word);
/* Folders always pass, and end with a slash. ~ and ~USER are written out. */
void candidates_files(struct candidates *candidates, enum file_filter filter);
/* The programs in the folders of |search|, between colons, which may be NULL. */
void candidates_programs(struct candidates *candidates, const char *search, bool with_folder);
/* The hosts that ~/.ssh/config names. */
void candidates_logins(struct candidates *candidates);
/* Sorts them, and drops repetitions. */
void candidates_sort(struct candidates *candidates);
/* Returns the length of the longest common prefix of whole characters. */
size_t candidates_common(const struct candidates *candidates);

#endif
