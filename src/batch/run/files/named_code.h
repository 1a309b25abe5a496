/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The user's scripts and programs that a command names behind its first word (pvm-run(1)).
 *
 * They are kept, sent and stored as a word list with three words for each: its use, and the offset
 * and length of its text in the template, as "R 8 4"; its name; and its path here.
 */
#ifndef RUN_FILES_NAMED_CODE_H
#define RUN_FILES_NAMED_CODE_H

#include "run/options/template.h"

enum { NAMED_CODE_MAX = 16 };

enum code_use {
    CODE_RUN = 'R',
    CODE_RUN_LATER = 'L', /* after a command that may have made it, as in `make && ./m` */
    CODE_NAMED = 'N'      /* only from older releases: a file that is perhaps only read */
};

struct named_code {
    enum code_use use;
    size_t offset, length;
    const char *name; /* by which a host finds its own: in PATH if it has no slash; or ~/path */
    const char *path;
};

struct named_code_search {
    const struct template *template;
    const char *folder;     /* the working directory */
    const char *first_path; /* of the first word, if that is a program of its own; or "" */
    struct strbuf *runs;    /* gets the path of each program and script of any owner; or NULL */
    bool is_elsewhere;      /* jobs run in another folder, so relative paths mean other files */
};

/* Fills |list|. Returns false if there were more than NAMED_CODE_MAX. */
bool named_code_find(const struct named_code_search *search, struct strbuf *list);
/* Borrows from |list|. Returns false if it has no valid entry |index|, which counts from 0. */
bool named_code_at(const struct strbuf *list, size_t index, struct named_code *code);
void named_code_put(struct strbuf *list, const struct named_code *code);

#endif
