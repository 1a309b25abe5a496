/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds, signals and awaits the descendants of tasks. */
#include "pvmd/tasks/descendants.h"

#include "base/str.h"
#include "os/clock.h"
#include "system/proctable.h"

#include <signal.h>

#define SWEEP_GRACE_NS UINT64_C(1000000000) /* between SIGTERM and SIGKILL */
#define SWEEP_PAUSE_NS UINT64_C(20000000)   /* between two searches */

static void signal_one(void *context, pid_t pid)
{
    kill(pid, *(const int *)context);
}

size_t descendants_signal(const struct daemon *daemon, int number)
{
    char mark[DIR_PATH_BYTES_MAX + 16];
    const char *const marks[2] = {mark, "PVMEPID="};
    str_format(mark, sizeof(mark), "PVMSOCK=%s", daemon->dir->sock_path);
    return proctable_find(marks, signal_one, &number);
}

static void sweep(struct daemon *daemon, int number)
{
    if (descendants_signal(daemon, number) > 0)
        loop_timer_set(daemon->sweep_timer, clock_now_ns() + SWEEP_PAUSE_NS);
    else
        daemon_event(daemon, &(struct event){.kind = EVENT_SWEPT});
}

static void sweep_again(void *context)
{
    struct daemon *daemon = context;
    sweep(daemon, clock_now_ns() < daemon->sweep_kill_ns ? 0 : SIGKILL);
}

void perform_sweep(struct daemon *daemon, struct effect *effect)
{
    daemon->sweep_timer = loop_timer_open(daemon->loop, sweep_again, daemon);
    daemon->sweep_kill_ns = clock_now_ns() + SWEEP_GRACE_NS;
    if (daemon->sweep_timer)
        sweep(daemon, SIGTERM);
    else
        daemon_give_up(daemon, "no memory to end the processes of tasks");
}

void descendants_fini(struct daemon *daemon)
{
    loop_timer_close(daemon->sweep_timer);
    daemon->sweep_timer = NULL;
}
