/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the tasks of a traced job tell (`spawn -@`, CON-21): written to a trace file as tracer(1)
 * does, or, for people, a line for each event on the terminal:
 *
 *     [T1:t40002] +0.000213 s  send begins DST=t40003 MC=11
 *
 * Times are since the first event. Which events there are the command trace says.
 */
#ifndef CONSOLE_EVENTS_H
#define CONSOLE_EVENTS_H

#include "console/job.h"

struct events;
struct trc_event;

/* For |job|; |path| NULL: to |screen|. NULL: it was said why. */
struct events *events_open(struct job *job, const char *path, struct job_sink screen);
/* Tells which hosts there are, and how far their clocks are from ours: before the job starts. */
void events_prepare(struct events *events);
/* The job has started: from now on the file is written. */
void events_begin(struct events *events);
/* 0, or -1 if the file is incomplete. NULL is fine. */
int events_close(struct events *events);
/* The |length| bytes of a message to the trace sink; then |job| may have come to its end. */
void events_message(struct events *events, int source, const void *body, size_t length);
/* What job_output() is told, as events. */
void events_output(struct events *events, int tid, int op, const char *bytes);

/* The words of a line behind its time, "send begins DST=t40003 MC=11". */
void event_describe(const struct trc_event *event, struct strbuf *text);

#endif
