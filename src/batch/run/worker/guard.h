/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sees to it that no process of a job outlives its worker.
 *
 * Each job is a session, and its environment names worker and job, so its descendants are found
 * unless they both leave the session and clear the environment. (Without a process table only the
 * group is found.) The guard is a child of the worker that waits for the worker's end, however it
 * comes; then it kills the jobs that still run and removes the scratch folder.
 */
#ifndef RUN_WORKER_GUARD_H
#define RUN_WORKER_GUARD_H

#include "run/options/options.h"
#include "run/util/system.h"

#include <sys/types.h>

/* In memory that worker and guard share; the worker keeps it current. */
struct guard {
    pid_t pid;
    bool adopts_orphans;       /* the worker does */
    char mark[48];             /* NAME=value for the environment of each job */
    char scratch[PATH_BYTES];  /* "" = none */
    char private[PATH_BYTES];  /* the same for --private-tmp */
    char same_names[4 * PATH_BYTES]; /* word list for same_path_release(), */
    size_t same_names_length;        /* and its bytes */
    pid_t sessions[SLOTS_MAX]; /* by slot; 0 = free */
};

/* Forks the guard. Call it before the environment is changed. NULL with errno on failure. */
struct guard *guard_start(void);
/* Sends signal |number| to the processes of |job|, or of all jobs if |session| is 0. */
void guard_signal(const struct guard *guard, pid_t session, uint64_t job, int number);
/* Does the guard's work now. */
void guard_clean(struct guard *guard);

#endif
