/* SPDX-License-Identifier: BSD-3-Clause */
/* Prints why a task failed, and which tasks still run after an interrupt. */
#include "console/tasks/ends.h"

#include "base/each.h"
#include "console/common/console.h"
#include "console/common/out.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

enum { TASKS_NAMED_MAX = 32, EXIT_NOT_RUN = 127 };

static const char *signal_remedy(int number)
{
    switch (number) {
    case SIGSEGV:
    case SIGBUS:
    case SIGFPE:
    case SIGILL:
    case SIGABRT:
        return "; it crashed: compile it with -g and run it under gdb or valgrind";
    case SIGKILL:
        return "; if nobody killed it, memory ran out: `pvm ps -ae` shows how much it used";
    default:
        return "";
    }
}

int ends_unpack(void)
{
    int how, is_node_lost;
    if (pvm_upkint(&how, 1, 1) < 0)
        return JOB_END_UNKNOWN;
    return pvm_upkint(&is_node_lost, 1, 1) == 0 && is_node_lost ? JOB_END_NODE_LOST : how;
}

void ends_print(void *context, int tid, int how)
{
    struct console *console = context;
    char task[320];
    if (job_exit_status(how) == 0)
        return;
    const char *host = notice_host_name(console, tid);
    str_format(task, sizeof(task), "task t%x%s%s", (unsigned)tid, *host ? " on " : "", host);
    console_announce(console, "", 0); /* takes the typed line off the screen */
    ends_explain(task, how);
}

void ends_explain(const char *task, int how)
{
    if (how == JOB_END_HOST_LOST)
        out_explain("%s was lost with its host; `pvm check HOST` tests that host", task);
    else if (how == JOB_END_NODE_LOST)
        out_explain("%s was lost with its compute node; the scheduler's records show why", task);
    else if (WIFSIGNALED(how))
        out_explain("%s ended by signal %d (%s)%s", task, WTERMSIG(how), strsignal(WTERMSIG(how)),
                    signal_remedy(WTERMSIG(how)));
    else
        out_explain("%s ended with exit status %d%s", task, WEXITSTATUS(how),
                    WEXITSTATUS(how) == EXIT_NOT_RUN
                        ? "; if its output names a missing program or library, install it there"
                        : "");
}

void ends_print_running(const struct console *console)
{
    char tids[TASKS_NAMED_MAX * sizeof(" t3fffffff")];
    size_t count = 0, used = 0;
    LIST_EACH_ENTRY(struct job, job, &console->jobs.list, link) {
        ARRAY_EACH(task, job->tasks, job->task_count) {
            if (!task->ended && ++count <= TASKS_NAMED_MAX)
                used += str_format(tids + used, sizeof(tids) - used, " t%x", (unsigned)task->tid);
        }
    }
    const char *prefix = console->is_interactive ? "" : "pvm ";
    if (count > TASKS_NAMED_MAX)
        out_explain("%zu tasks still run; `%sreset` ends all tasks of the virtual machine", count,
                    prefix);
    else if (count > 1)
        out_explain("%zu tasks still run; `%skill%s` ends them", count, prefix, tids);
    else if (count == 1)
        out_explain("1 task still runs; `%skill%s` ends it", prefix, tids);
}
