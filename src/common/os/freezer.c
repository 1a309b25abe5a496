/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the descendants of tasks in the process table, stops them and continues them. */
#include "os/freezer.h"

#include "base/each.h"
#include "base/map.h"
#include "base/str.h"
#include "system/proctable.h"

#include <signal.h>

/* One walk over the table of processes. Without memory it finds fewer descendants. */
struct sweep {
    struct freezer *freezer;
    struct map frozen; /* pid and start time of those in the freezer */
    struct map family; /* pids, stopped or left alone */
};

/* A process is noted before it is stopped, so that none stays stopped if we are killed between. */
static void stop(struct sweep *sweep, const struct process *process)
{
    struct freezer *freezer = sweep->freezer;
    const uint32_t count = freezer->count;
    if (!map_get2(&sweep->frozen, (uint64_t)process->pid, process->started_ticks)) {
        if (count == FREEZER_PROCESSES_MAX)
            return;
        freezer->processes[count] = (struct frozen){process->pid, process->started_ticks};
        freezer->count = count + 1;
    }
    kill(process->pid, SIGSTOP);
}

static bool is_daemon(const struct process *process)
{
    return str_equal(process->name, "pvmd") || str_equal(process->name, "pvmd3") ||
           str_equal(process->name, "pvmd-guardian");
}

static void take(void *context, pid_t pid)
{
    struct sweep *sweep = context;
    struct process process;
    if (pid <= 1 || map_get(&sweep->family, (uint64_t)pid))
        return;
    proctable_read(pid, &process);
    if (is_daemon(&process))
        return;
    (void)map_put(&sweep->family, (uint64_t)pid, sweep);
    if (process.state != 'T' && !proctable_is_traced(pid))
        stop(sweep, &process);
}

static void take_if_descendant(void *context, pid_t pid)
{
    struct sweep *sweep = context;
    struct process process;
    if (!map_get(&sweep->family, (uint64_t)pid) && proctable_read(pid, &process) &&
        map_get(&sweep->family, (uint64_t)process.parent))
        take(sweep, pid);
}

/* A group stops whole and at once, because the lease cannot wait for a slow table. */
static void take_task(struct sweep *sweep, pid_t task)
{
    if (task >= -1) {
        take(sweep, task);
        return;
    }
    stop(sweep, &(struct process){.pid = task});
    (void)map_put(&sweep->family, (uint64_t)-task, sweep);
}

void freezer_stop(struct freezer *freezer, const _Atomic int32_t *tasks, size_t task_count,
                  const char *const marks[2])
{
    struct sweep sweep = {.freezer = freezer};
    ARRAY_EACH(frozen, freezer->processes, freezer->count) {
        (void)map_put2(&sweep.frozen, (uint64_t)frozen->pid, frozen->started_ticks, frozen);
    }
    for (size_t i = 0; i < task_count; i++)
        take_task(&sweep, tasks[i]);
    proctable_find(marks, take, &sweep);
    for (size_t known = 0; known < sweep.family.count;) {
        known = sweep.family.count;
        proctable_each(take_if_descendant, &sweep);
    }
    map_fini(&sweep.frozen);
    map_fini(&sweep.family);
}

/* Children go first, so that a shell among the parents never sees a job of its own stopped. */
void freezer_release(struct freezer *freezer, int number)
{
    for (uint32_t i = freezer->count; i-- > 0;) {
        struct process process;
        if (!proctable_read(freezer->processes[i].pid, &process) ||
            process.started_ticks == freezer->processes[i].started_ticks)
            kill(process.pid, number);
    }
    freezer->count = 0;
}
