/* SPDX-License-Identifier: BSD-3-Clause */
/* The events of a traced job (`spawn -@`, CON-21). They go to a trace file like that of tracer(1),
 * or to the terminal, one line each:
 *
 *     [T1:t40002] +0.000213 s  send begins DST=t40003 MC=11
 *
 * Times count from the first event. The command trace selects the events. */
#ifndef CONSOLE_TASKS_EVENTS_H
#define CONSOLE_TASKS_EVENTS_H

#include "console/common/job.h"

struct events;
struct trc_event;

/* Writes to |path|, or to |screen| if that is NULL. On failure prints why and returns NULL. */
struct events *events_open(struct job *job, const char *path, struct job_sink screen);
/* Records the hosts and their clock offsets. Call before the job starts; it blocks to ask them. */
void events_prepare(struct events *events);
/* The job has started: from now on the file is written. */
void events_begin(struct events *events);
/* Frees |events|, which may be NULL. Returns 0, or -1 if the file is incomplete. */
int events_close(struct events *events);
/* Decodes a trace message. Call job_settle() afterwards, because the job may have ended. */
void events_message(struct events *events, int source, const void *body, size_t length);
/* Turns the arguments of job_output() into events. */
void events_output(struct events *events, int tid, int op, const char *bytes);

#endif
