/* SPDX-License-Identifier: BSD-3-Clause */
/* Stops tasks and their descendants with SIGSTOP, and later continues exactly those processes. The
 * watchdog and node agents use it to enforce the lease. It skips:
 *
 * - a process that is already stopped, because its user wants it to stay so;
 * - a process under a debugger, which would stop at the prompt, where no signal continues it;
 * - a pvmd that a task such as a hoster started: it is another host, and we may need its vote.
 *
 * A freezer holds no pointers and is always consistent, so it can live in shared memory and be
 * taken over when its process is killed. A zeroed one is empty. Without a process table it finds
 * only the tasks themselves, and continues all of them. */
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

/* Stops |tasks|, the processes with |marks| (system/proctable.h), and all their descendants.
 * Another call stops those that have begun to run since. Reads the whole process table, after
 * |tasks| are stopped. A negative task is a process group, of which none is skipped. */
void freezer_stop(struct freezer *freezer, const _Atomic int32_t *tasks, size_t task_count,
                  const char *const marks[2]);
/* Sends |number|, SIGCONT or SIGKILL, to all that were stopped, and forgets them. */
void freezer_release(struct freezer *freezer, int number);

#endif
