/* SPDX-License-Identifier: BSD-3-Clause */
/* A job is the tasks of one spawn with redirected output, and their descendants (CON-4, CON-16,
 * CON-21).
 *
 * This file does no I/O. notice.c passes in pieces of output, and whole lines `[job:t<tid>] text`
 * go to a sink, the screen or a file, that cmds_spawn.c chose. A traced job
 * (console/tasks/events.h) lasts until the end events of its tasks have arrived too. */
#ifndef CONSOLE_COMMON_JOB_H
#define CONSOLE_COMMON_JOB_H

#include "base/list.h"
#include "base/str.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    JOB_LINE_BYTES_MAX = 65536 /* a longer line of a task comes out in pieces of this size */
};

/* The codes in a daemon's output message. A positive number is a byte count (pvmproto.h). */
enum job_output { JOB_OUTPUT_EOF = 0, JOB_OUTPUT_SPAWNED = -1, JOB_OUTPUT_NEW = -2 };

/* Values of |how| other than a status of waitpid(). */
enum { JOB_END_UNKNOWN = -1, JOB_END_HOST_LOST = -2, JOB_END_NODE_LOST = -3 };

/* Takes whole lines. |close| (may be NULL) is called once, when the job ends; it returns 0, or -1
 * if lines were lost. */
struct job_sink {
    void (*write)(void *context, const char *text, size_t length);
    int (*close)(void *context);
    void *context;
};

struct job_task {
    int tid;
    bool ended;            /* its end of file was seen */
    bool traced;           /* its end event has not arrived yet */
    struct strbuf partial; /* text after the last newline */
};

struct job {
    struct list link; /* in job_set.list, by number */
    int number;
    struct job_sink sink;
    struct job_task *tasks;
    size_t task_count;
    size_t task_capacity;
    size_t spawned_count;  /* the console spawned the first tasks; they spawned the others */
    struct events *events; /* NULL = it is not traced */
    int (*events_close)(struct events *events); /* as |close| of the sink */
};

struct job_set {
    struct list list;
    int last_number;
    struct job_sink screen; /* gets the line "[n] finished" */
    /* May be NULL. Called with the context of |screen| after the last line of each task. */
    void (*task_ended)(void *context, int tid, int how);
    /* job_exit_status() of the first task that failed among those the console spawned; 1 if a file
     * is incomplete. Other tasks do not count: masters often end their workers by pvm_kill(). */
    int exit_status;
};

void job_set_init(struct job_set *set, struct job_sink screen);
/* Forgets all jobs; partial lines are written out. */
void job_set_fini(struct job_set *set);
/* Creates an empty job that the set owns; |number| 0 takes the next one. If out of memory, returns
 * NULL without closing the sink. */
struct job *job_create(struct job_set *set, int number, struct job_sink sink);
struct job *job_find(const struct job_set *set, int number);
/* Closes and frees |job| without printing. Returns -1 if one of its files is incomplete. */
int job_discard(struct job *job);
/* Makes |tid| a task of |job|; known ones stay as they are. 0, or -1 without memory. */
int job_add_task(struct job *job, int tid);
/* Handles one output message of |tid|. |op| is an enum job_output or the length of |bytes|. An
 * unknown task joins the job as a descendant. Frees the job once all its tasks have ended. Returns
 * 0, or -1 if memory ran out and output may be missing. */
int job_output(struct job_set *set, struct job *job, int tid, int op, const char *bytes);
/* Like JOB_OUTPUT_EOF, and records |how| the task ended. */
int job_task_ended(struct job_set *set, struct job *job, int tid, int how);
/* Returns the exit status as a shell would, with 128 + n for signal n; 1 for a lost host. */
int job_exit_status(int how);
/* Records a start or end event of |tid|; call job_settle() next. */
void job_trace_task(struct job *job, int tid, bool began);
/* Finishes and frees |job| if all its tasks have ended. */
void job_settle(struct job_set *set, struct job *job);
/* Ends the tasks for which |gone| is true: their host is lost, so no end of file will come. */
void job_set_forget(struct job_set *set, bool (*gone)(int tid, int host_tid), int host_tid);
bool job_set_is_empty(const struct job_set *set);

#endif
