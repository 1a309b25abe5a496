/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the daemon or Slurm for the time left, and compares it with the need. */
#include "run/worker/time_limit.h"

#include "base/units.h"
#include "os/spawn.h"
#include "pool/slurm.h"
#include "run/protocol/machine.h"
#include "run/util/system.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

enum { LEFT_NO_LIMIT = -1, LEFT_UNKNOWN = -2 };

static int64_t ask_daemon(const char *job)
{
    struct strbuf value = {0}, own = {0};
    text_addf(&own, " %s ", job);
    const bool knows = machine_ask("host", true, "job", &value) &&
                       str_equal(value.text, own.text) &&
                       machine_ask("host", true, "time_left", &value);
    const int64_t left_s = knows ? strtoll(value.text, NULL, 10) : LEFT_UNKNOWN;
    strbuf_fini(&value);
    strbuf_fini(&own);
    return left_s;
}

static void read_to_end(int fd, struct strbuf *text)
{
    char chunk[4096];
    for (ssize_t got; (got = read(fd, chunk, sizeof(chunk))) != 0;) {
        if (got > 0)
            text_add(text, chunk, (size_t)got);
        else if (errno == EAGAIN || errno == EINTR)
            poll(&(struct pollfd){fd, POLLIN, 0}, 1, -1);
        else
            break;
    }
}

/* The user's SQUEUE_* would hide the job. */
static int64_t ask_slurm(const char *job)
{
    static char script[] = SLURM_FIND_OWN_JOB
        "unset $(env | sed -n 's/^\\(SQUEUE_[A-Z0-9_]*\\)=.*/\\1/p')\n"
        "exec squeue -a -h -o '" SLURM_QUEUE_FORMAT "' -j \"$SLURM_JOB_ID\"";
    struct spawn_plan plan = {.path = "/bin/sh",
                              .argv = (char *[]){"sh", "-c", script, NULL},
                              .environment = environ,
                              .stdin_fd = -1,
                              .stderr_fd = -1};
    struct strbuf queue = {0};
    struct slurm_status status;
    int fd;
    pid_t pid;
    if (spawn_pipe(&fd, &plan.stdout_fd) != 0)
        return LEFT_UNKNOWN;
    const bool has_started = spawn_process(&plan, &pid) == 0;
    close(plan.stdout_fd);
    read_to_end(fd, &queue);
    close(fd);
    while (has_started && waitpid(pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    slurm_status_read(&status, strbuf_text(&queue), job);
    strbuf_fini(&queue);
    return status.state == SLURM_HAS_NODES ? status.left_s : LEFT_UNKNOWN;
}

static void complain(const char *job, int64_t left_s, uint64_t needed_us, struct strbuf *problem)
{
    struct strbuf left = {0}, needed = {0};
    units_add_time(&left, (double)left_s);
    units_add_time(&needed, (double)needed_us / US_PER_S);
    text_fail(problem,
              "its Slurm job %s ends in %s, and --needs-time is %s; ask Slurm for more time", job,
              strbuf_text(&left), strbuf_text(&needed));
    strbuf_fini(&left);
    strbuf_fini(&needed);
}

void time_limit_check(struct time_limit *limit, uint64_t needed_us, struct strbuf *problem)
{
    const char *job = needed_us ? getenv("SLURM_JOB_ID") : NULL;
    if (!job || !*job || problem->length > 0 || now_us() + needed_us <= limit->end_us)
        return;
    int64_t left_s = limit->end_us ? LEFT_UNKNOWN : ask_daemon(job);
    if (left_s == LEFT_UNKNOWN)
        left_s = ask_slurm(job);
    const uint64_t now = now_us();
    if (left_s == LEFT_UNKNOWN && limit->end_us)
        left_s = (int64_t)((MAX_OF(limit->end_us, now) - now) / US_PER_S);
    limit->end_us = left_s < 0 ? NEVER : now + (uint64_t)left_s * US_PER_S;
    if (left_s == LEFT_UNKNOWN)
        text_fail(problem,
                  "squeue does not tell there when its Slurm job %s ends; check that it "
                  "runs there, or leave out --needs-time",
                  job);
    else if (now + needed_us > limit->end_us)
        complain(job, left_s, needed_us, problem);
}
