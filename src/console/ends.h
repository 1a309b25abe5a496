/* SPDX-License-Identifier: BSD-3-Clause */
/* Words on standard error about tasks that failed, and about tasks that go on unwatched. */
#ifndef CONSOLE_ENDS_H
#define CONSOLE_ENDS_H

struct console;

/* Says |how| (console/job.h) the task |tid| ended, unless it succeeded. |context| is the console:
 * this is task_ended of its jobs. */
void ends_tell(void *context, int tid, int how);
/* After an interrupt: names the tasks of jobs that still run, and how to end them. */
void ends_tell_running(const struct console *console);

#endif
