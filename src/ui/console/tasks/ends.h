/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages on stderr about tasks that failed, and about tasks that keep running unwatched. */
#ifndef CONSOLE_TASKS_ENDS_H
#define CONSOLE_TASKS_ENDS_H

struct console;

/* Reads the rest of a TO_EOF of |tid| in the active receive buffer. Returns how the task ended. */
int ends_unpack(void);
/* Prints |how| (console/common/job.h) task |tid| ended, unless it succeeded. |context| is the
 * console, so that this can serve as job_set.task_ended. */
void ends_print(void *context, int tid, int how);
/* The same for a task that has failed; |task| names it. */
void ends_explain(const char *task, int how);
/* After an interrupt: names the tasks of jobs that still run, and how to end them. */
void ends_print_running(const struct console *console);

#endif
