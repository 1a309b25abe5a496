/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The surroundings of the jobs on one host: working directory, environment and program.
 *
 * A call that fails sets |problem|, and the host is unfit for this run from then on. Answers and
 * warnings go into |batch|.
 */
#ifndef RUN_WORKER_WORKPLACE_H
#define RUN_WORKER_WORKPLACE_H

#include "run/software/borrowed.h"
#include "run/worker/grants.h"
#include "run/worker/guard.h"
#include "run/files/collect.h"
#include "run/files/outside_places.h"
#include "run/files/tree_place.h"
#include "run/launch/standby_copy.h"
#include "run/util/termseq.h"
#include "run/worker/named_paths.h"
#include "run/worker/eviction.h"

/* The variables that differ from job to job. */
enum { OWN_JOB, OWN_SEQ, OWN_SLOT, OWN_JOBSLOT, OWN_ATTEMPT, OWN_PWD, OWN_COUNT };

/* The state of run/worker/job_loading.h. */
struct job_loading {
    const int *gateway;     /* its tid */
    struct strbuf judged;   /* word list: the last names of the programs that were provided */
    struct strbuf unjudged; /* word list: the paths of named programs that the job may build */
    bool has_looked, is_on;
    bool has_starter; /* run/worker/starter.h, which leaves notes too */
};

struct workplace {
    struct guard *guard;
    struct strbuf *batch;
    struct setup setup;
    struct launch_description launch; /* if the setup says that the job is one */
    struct standby_copy standby;
    struct termseq termseq;
    uint64_t end_us; /* run/worker/eviction.h */
    struct strbuf problem;
    struct strbuf folders; /* of the RECORD_PROBE */
    bool has_folder;
    bool mounts_folder; /* each job does, for --same-path or since one has named the folder */
    bool has_program;   /* run/worker/job_program.h has seen to it */
    struct scratch scratch, private;
    enum tree_place tree_place;
    struct grants grants;
    struct named_paths named_paths;
    struct job_loading loading;
    struct borrowed software;
    struct folder_copy copy;
    struct outside_places outside;
    struct strbuf kept_paths; /* word list: may lead out of the copy, as to a compared program */
    struct strbuf programs;   /* word list: the user's paths of those that the daemon provides */
    bool awaits_check;        /* files of the copy may still come */
    char here[PATH_BYTES];        /* the worker's working directory */
    char program[PATH_BYTES];     /* that every job executes; "" = each job names its own */
    char shell[PATH_BYTES];       /* for scripts, also for files without #! */
    char **environment;
    struct job_environment of_slurm;      /* |environment| points into it too */
    char submit_dir[PATH_BYTES + 32];     /* and to this variable of Slurm; "" = jobs lack it */
    struct strbuf variables;              /* word list that |environment| points into, */
    char own[OWN_COUNT][PATH_BYTES + 32]; /* as into these */
    char own_tmpdir[PATH_BYTES + 32];     /* and with --private-tmp into this */
    struct strbuf view_variable;          /* or with --same-path into this */
    struct strbuf software_variables;     /* or into this word list */
    struct strbuf ceiling;                /* GIT_CEILING, if the jobs need it */
    const char *search;                   /* the jobs' PATH */
};

/* Enters the folder of a RECORD_PROBE, if it exists, and describes this host. */
struct hello workplace_probe(struct workplace *place, const struct record *probe);
/* Voids the marks of |hello| for which a RECORD_PROOF has no proof that this host finds. */
void workplace_take_proofs(const struct record *record, struct hello *hello);
/* Acts on |setup|, which the caller has filled. */
void workplace_prepare(struct workplace *place);
/* Mounts the user's software, if this host needs it. The |gateway| is on her computer. */
void workplace_borrow(struct workplace *place, int gateway);
/* Takes a RECORD_MIRROR. */
void workplace_take_folder(struct workplace *place, const struct record *record);
/* Looks at the copy, for the program, and at the time left. If files have changed on their way and
 * it |may_ask| for them again, no job starts until the next check. */
void workplace_check(struct workplace *place, bool may_ask);
/* Makes the folder of |job| and sets it and its tree in |collection|, and completes |environment|
 * for the job. 0, or -1 with errno if the folder of --workdir is at fault. */
int workplace_admit(struct workplace *place, const struct binding *job,
                    struct collection *collection);
/* Removes the files that have come for |job|. */
void workplace_release(struct workplace *place, uint64_t job);
/* True if |job| needs mounts of its own. */
bool workplace_has_mounts(const struct workplace *place, uint64_t job);
/* Then its process makes them, and enters its |folder|, or for "" the worker's. 0, or -1 with
 * |error|. */
int workplace_enter(const struct workplace *place, uint64_t job, const char *folder,
                    struct strbuf *error);
/* The jobs' value of the variable that begins with |prefix|, such as "PATH="; or NULL. */
const char *workplace_variable(const struct workplace *place, const char *prefix);
/* Puts |variable| into the jobs' environment, without copying it. */
void workplace_set_variable(struct workplace *place, const char *variable);
/* Finds the program |name| as a job does that runs in |folder|, "" for the worker's. 0 or -1. */
int workplace_find(const struct workplace *place, const char *folder, const char *name,
                   char path[PATH_BYTES]);
/* Under slurm=, lets jobs see only their own size. Call it once, when the host is measured. */
void workplace_divide_slurm(struct workplace *place);

#endif
