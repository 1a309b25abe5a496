/* SPDX-License-Identifier: BSD-3-Clause */
/* A question about a program, its answer, and the steps that all who answer have in common. They
 * block, and any thread may call them. */
#ifndef PVMD_PROGRAM_QUESTION_H
#define PVMD_PROGRAM_QUESTION_H

#include "core/tables/effect.h"
#include "os/program_files.h"

/* A query with what the daemon's settings add to it. The strings may be NULL, except the first. */
struct program_question {
    struct program_query query;
    const char *search;
    const char *home;
    const char *library_path;  /* of the tasks */
    const char *preload;       /* their LD_PRELOAD */
    const char *own_path;      /* of this daemon */
    const char *own_libraries; /* the folder of PVM's, unless tasks find it anyway */
    const char *own_libc;      /* the folder of the C library that was sent for this daemon */
    const char *owner_folder;  /* from which tasks of `pvm PROGRAM` read relative paths */
    const char *caller_folder, *caller_copy, *root; /* the variables of base/program.h */
    const char *script;
    const char *address; /* the tasks' FOLDER_VARIABLE */
    struct program_view view;
    const char *kind;
    enum program_copy copy; /* as the spawner wants it */
    bool has_directory;     /* wd= or PVM_WD */
    bool is_direct;         /* the program starts on this host, with just these variables */
    enum loader_verdict of_node;
    bool only_asks;
    bool is_for_rank; /* of `pvm mpirun` */
    uint64_t writer;  /* for a copy that the origin keeps */
};

/* Begins as zeros, and becomes an EVENT_PROGRAM_FOUND. */
struct program_answer {
    int32_t status;
    struct program_found found; /* |path| NULL = none */
    struct strbuf description, text, files;
    struct loader_report report; /* about the file that was listed last */
    bool uses_mpi;               /* that file does, if it is for a rank */
    struct arena arena;
};

void program_answer_fini(struct program_answer *answer);
/* As program_files_list(), in the tasks' environment. The folders |libraries| come before those of
 * their LD_LIBRARY_PATH. */
int program_question_list(const struct program_question *question, const char *path,
                          const char *libraries, struct program *program,
                          struct program_answer *answer);
/* The start of a task fails if |files| have changed by then. |files| may be NULL. */
void program_answer_with(struct program_answer *answer, const char *path, const char *libraries,
                         const struct program *files);
/* Answers with the program of the cache's entry |folder|. */
void program_answer_with_copy(const struct program_question *question,
                              const struct program *program, const char *folder,
                              struct program_answer *answer);
bool program_question_may_copy(const struct program_question *question,
                               const struct program *program);
/* Copies the files from their sources into the cache, if this host has them. */
void program_question_keep(const struct program_question *question, const struct program *program);

#endif
