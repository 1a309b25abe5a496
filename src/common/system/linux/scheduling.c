/* SPDX-License-Identifier: BSD-3-Clause */
/* Sets the attributes of a thread, sched(7). */
#include "system/scheduling.h"

#include <sched.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    TURN_NS = 100000, /* the shortest that Linux gives */
    RESET_ON_FORK = 1 /* SCHED_FLAG_RESET_ON_FORK */
};

void scheduling_short_slices(void)
{
#ifdef SYS_sched_setattr
    /* struct sched_attr of sched_setattr(2), first version: libc has no declaration of it. */
    struct {
        uint32_t size, policy;
        uint64_t flags;
        int32_t nice;
        uint32_t priority;
        uint64_t runtime_ns, deadline_ns, period_ns;
    } turns = {.size = sizeof(turns), .flags = RESET_ON_FORK, .runtime_ns = TURN_NS};
    if (sched_getscheduler(0) != SCHED_OTHER)
        return; /* the call would replace the policy that the user chose */
    turns.nice = getpriority(PRIO_PROCESS, 0);
    if (turns.nice < 0)
        return; /* RESET_ON_FORK would also take a negative nice value from tasks, sched(7) */
    (void)syscall(SYS_sched_setattr, 0, &turns, 0);
#endif
}
