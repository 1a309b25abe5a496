/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at this host's files for the rule of base/program.h: as the origin of a program, or as a
 * host that is to run it. All of it blocks, and any thread may call it. */
#ifndef PVMD_PROGRAM_SEARCH_H
#define PVMD_PROGRAM_SEARCH_H

#include "core/tables/effect.h"

/* A query with what the daemon's settings add to it. The strings may be NULL, except the first. */
struct program_question {
    struct program_query query;
    const char *search;
    const char *home;
    const char *library_path;  /* of the tasks */
    const char *preload;       /* their LD_PRELOAD */
    const char *own_libraries; /* the folder of PVM's, unless tasks find it anyway */
    const char *owner_folder;  /* from which tasks of `pvm PROGRAM` read relative paths */
    const char *caller_folder, *caller_copy, *root; /* the variables of base/program.h */
    const char *script;                             /* PROGRAM_CALLER_SCRIPT */
    const char *kind;
    enum program_copy copy; /* as the spawner wants it */
    bool has_directory;     /* wd= or PVM_WD */
    uint64_t writer;        /* for a copy that the origin keeps */
};

/* Begins as zeros, and becomes an EVENT_PROGRAM_FOUND. */
struct program_answer {
    int32_t status;
    struct program_found found; /* |path| NULL = none */
    struct strbuf description, text, files;
    struct arena arena;
};

void program_search_describe(const struct program_question *question,
                             struct program_answer *answer);
void program_search_provide(const struct program_question *question, struct program_answer *answer);
void program_answer_fini(struct program_answer *answer);

#endif
