/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The words of a command that may name files. They only choose what is sent without being asked
 * for, so a word too many costs a transfer, and a word too few gets a verdict (run/verdict).
 *
 * |folders| are the names of the user's directory: run/util/folder.h.
 */
#ifndef RUN_FILES_NAMED_FILES_H
#define RUN_FILES_NAMED_FILES_H

#include "run/options/template.h"
#include "run/util/file.h"

enum named_files_choice { NAMED_ALL, NAMED_INPUTS /* not the targets of > and >> */ };

/* Appends to the word list |paths| what the template has for |job| alone, or with nullptr for all
 * jobs. A path in the home that a shell would expand begins with "~/". */
void named_files_list(const struct template *template, const struct binding *job,
                      enum named_files_choice choice, struct strbuf *paths);
/* The same for one |argument| of a program. */
void named_files_split(const char *argument, enum named_files_choice choice, struct strbuf *paths);
/* Writes and returns |path| with the home of this host in place of a first "~". */
const char *named_files_locate(const char *path, char located[PATH_BYTES]);
/* Writes |path| as an inventory would name it. False unless it lies below the directory. */
bool named_files_in_folder(const struct strbuf *folders, const char *path, char name[PATH_BYTES]);
/* Appends such names for |paths|, also those to which links lead. Call it in that directory. */
void named_files_choose_inside(const struct strbuf *folders, const struct strbuf *paths,
                               struct strbuf *names);
/* The same for the paths of one |argument|. */
void named_files_add(const struct strbuf *folders, const char *argument, struct strbuf *names);
/* True if |argument| has an absolute path of the directory, or of something in it. */
bool named_files_name_folder(const struct strbuf *folders, const char *argument);

#endif
