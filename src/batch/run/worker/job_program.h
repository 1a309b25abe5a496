/* SPDX-License-Identifier: BSD-3-Clause */
/* The programs of a run on one host, if the controller has described them (base/program.h): its
 * first word, and its named code. The daemon decides between the host's own file and a copy. If the
 * first word's file changes later, the jobs go on with the copy, so that a run does not mix builds.
 *
 * These calls wait for the daemon. They warn and fail through the place. */
#ifndef RUN_WORKER_JOB_PROGRAM_H
#define RUN_WORKER_JOB_PROGRAM_H

#include "run/files/named_code.h"
#include "run/worker/workplace.h"

/* The jobs' file for one word of the command. */
struct provision {
    size_t offset, length; /* of the word */
    struct strbuf path;    /* that takes its place; empty = it stays */
    struct strbuf folders; /* of its libraries */
    int used_fd;           /* keeps the copy in the cache; -1 = none */
};

struct job_program {
    struct workplace *place;
    const int *gateway;        /* its tid */
    struct strbuf description; /* of the first word */
    struct strbuf files;       /* to watch, with |stamp|, as in struct program_found */
    uint64_t stamp;
    struct strbuf words;     /* of the template as it came */
    struct strbuf libraries; /* the jobs' LD_LIBRARY_PATH, as a variable */
    struct strbuf exports;   /* the variable for a job that spawns itself */
    struct strbuf told;      /* word list: the warnings */
    struct provision provisions[1 + NAMED_CODE_MAX];
};

void job_program_init(struct job_program *program, struct workplace *place, const int *gateway);
/* Calls workplace_borrow(), and leads the first word into an environment that --ship brings. */
void job_program_borrow(struct job_program *program);
/* Acts on a RECORD_PROGRAM or RECORD_NAMED_CODE. */
void job_program_take(struct job_program *program, const struct record *record);
/* Call it before each job. Returns true if it has called the daemon. */
bool job_program_check(struct job_program *program);
/* Call it after a job, since no further check may come. It only warns, and does not wait. */
void job_program_review(struct job_program *program);

#endif
