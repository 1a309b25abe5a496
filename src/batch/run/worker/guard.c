/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds and signals the processes of jobs; the guard process. */
#include "run/worker/guard.h"

#include "os/node_notice.h"
#include "os/signals.h"
#include "run/files/scratch.h"
#include "run/util/same_path.h"
#include "settings/settings.h"
#include "system/descriptors.h"
#include "system/proctable.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

struct targets {
    const pid_t *sessions;
    size_t count;
    int number;
};

static bool is_target(const struct targets *targets, pid_t leader)
{
    for (size_t i = 0; i < targets->count && leader > 0; i++)
        if (targets->sessions[i] == leader)
            return true;
    return false;
}

static void signal_other_group(void *context, pid_t pid)
{
    const struct targets *targets = context;
    if (is_target(targets, getsid(pid)) && !is_target(targets, getpgid(pid)))
        kill(pid, targets->number);
}

static void signal_other_session(void *context, pid_t pid)
{
    const struct targets *targets = context;
    if (!is_target(targets, getsid(pid)))
        kill(pid, targets->number);
}

void guard_signal(const struct guard *guard, pid_t session, uint64_t job, int number)
{
    struct targets targets = {guard->sessions, SLOTS_MAX, number};
    char job_mark[48] = "PVM_JOB=";
    if (session) {
        targets = (struct targets){&session, 1, number};
        str_format(job_mark, sizeof(job_mark), "PVM_JOB=%" PRIu64, job);
    }
    while (targets.count > 0 && !targets.sessions[targets.count - 1])
        targets.count--;
    if (targets.count == 0)
        return;
    for (size_t i = 0; i < targets.count; i++)
        if (targets.sessions[i])
            kill(-targets.sessions[i], number);
    proctable_each(signal_other_group, &targets);
    proctable_find((const char *const[]){guard->mark, job_mark}, signal_other_session, &targets);
}

void guard_clean(struct guard *guard)
{
    guard_signal(guard, 0, 0, SIGKILL);
    memset(guard->sessions, 0, sizeof(guard->sessions));
    if (*guard->scratch)
        scratch_remove(guard->scratch);
    if (*guard->private)
        scratch_remove(guard->private);
    *guard->scratch = *guard->private = '\0';
    same_path_release(
        &(struct strbuf){.text = guard->same_names, .length = guard->same_names_length});
}

static void guard_main(struct guard *guard, int worker_fd)
{
    /* A daemon's watchdog kills all processes whose first environment names that daemon. */
    char byte, *daemon = (char *)settings_text(SETTING_PVMSOCK);
    if (daemon)
        *daemon = '\0';
    setsid();
    signal_ignore(SIGTERM);
    for (const int *number = node_warnings(); *number; number++)
        signal_ignore(*number);
    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) { /* no pipe may get these numbers */
        close(fd);
        (void)!open("/dev/null", O_WRONLY);
    }
    while (read(worker_fd, &byte, 1) < 0 && errno == EINTR)
        continue;
    guard_clean(guard);
    _exit(0);
}

struct guard *guard_start(void)
{
    int ends[2];
    struct guard *guard =
        mmap(NULL, sizeof(*guard), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (guard == MAP_FAILED || descriptors_pipe(ends) < 0)
        return NULL;
    str_format(guard->mark, sizeof(guard->mark), "PVM_WORKER=%ld.%" PRIx64, (long)getpid(),
               now_us());
    const pid_t pid = fork();
    close(ends[pid == 0]);
    if (pid == 0)
        guard_main(guard, ends[0]);
    guard->pid = pid;
    return pid < 0 ? NULL : guard;
}
