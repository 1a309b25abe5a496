/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stops tasks with all that they started, by SIGSTOP, and lets exactly those processes go on later.
 *
 * Three kinds of process are left alone. One that is stopped already was stopped by its user, and
 * stays so afterwards. One under a debugger would stop at the debugger's prompt, where no signal
 * lets it go on. A pvmd that a task has started, as a hoster does, is another host, whose vote may
 * be the one that is waited for.
 *
 * A freezer holds no pointers and is whole at any moment, so it may lie in shared memory and be
 * taken over when its process is killed. Zeros are an empty one. Without /proc only the tasks
 * themselves are found, and all of them go on afterwards.
 */
#ifndef OS_FREEZER_H
#define OS_FREEZER_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

enum { FREEZER_PROCESSES_MAX = 262144 }; /* more are not stopped */

struct freezer {
    _Atomic uint32_t count;
    struct frozen {
        int32_t pid;
        uint64_t started_ticks;
    } processes[FREEZER_PROCESSES_MAX]; /* parents before their children */
};

/* Stops |tasks|, the processes with |marks| (os/proctable.h), and all their descendants. Another
 * call stops those that have begun to run since. Reads all of /proc, after |tasks| are stopped. */
void freezer_stop(struct freezer *freezer, const _Atomic int32_t *tasks, size_t task_count,
                  const char *const marks[2]);
/* Sends |number|, SIGCONT or SIGKILL, to all that were stopped, and forgets them. */
void freezer_release(struct freezer *freezer, int number);

#endif
