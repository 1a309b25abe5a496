/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the living processes of a job; run/worker/guard.h says how they are recognised. Each call
 * reads the whole process table. A system without one tells only whether the job's process group
 * exists. */
#ifndef RUN_WORKER_JOB_PROCESSES_H
#define RUN_WORKER_JOB_PROCESSES_H

#include "run/worker/guard.h"

struct job_processes {
    size_t count;
    bool is_busy;  /* one of them computes or waits for a disk */
    char name[16]; /* of one of them */
};

struct job_processes_memory {
    uint64_t bytes;
    bool repeats_pages; /* this system does not tell which are shared */
};

/* Of one session. */
struct job_processes job_processes_count(pid_t session);
/* The session of a process that a job has left, or 0. No job's first process may be running. Mostly
 * one read if the worker adopts orphans. */
pid_t job_processes_detached_session(const struct guard *guard);
/* The session of a process that began with this NAME=value, or 0. */
pid_t job_processes_session_with(const char *variable);
/* The job that the environment of |pid| names, or 0. The answer is remembered for a second, because
 * environments are slow to read. */
uint64_t job_processes_marked_job(const struct guard *guard, pid_t pid);
/* The resident memory of |job|. A page that several processes share is divided among them. */
struct job_processes_memory job_processes_memory(const struct guard *guard, pid_t session,
                                                 uint64_t job);

#endif
