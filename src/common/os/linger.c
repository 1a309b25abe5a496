/* SPDX-License-Identifier: BSD-3-Clause */
/* Judges whether what a process has left behind is still at work. */
#include "os/linger.h"

#include "base/str.h"
#include "system/proctable.h"

#include <unistd.h>

enum { ROUNDS_MAX = 6, PAUSED_ROUND_BYTES = 1024 * 1024 };

struct rest {
    pid_t group;
    bool is_busy;
    struct process one;
};

static void visit(void *context, pid_t pid)
{
    struct rest *rest = context;
    struct process process;
    if (getpgid(pid) != rest->group || !proctable_read(pid, &process) || process.state == 'Z')
        return;
    rest->is_busy |= process.state == 'R' || process.state == 'D';
    rest->one = process;
}

static struct rest rest_of(pid_t group)
{
    struct rest rest = {.group = group};
    proctable_each(visit, &rest);
    return rest;
}

bool linger_goes_on(struct lingering *linger, pid_t group)
{
    /* A slow reader must not use up the rounds, so bytes measure this one. */
    if (linger->was_paused && linger->read_bytes < PAUSED_ROUND_BYTES)
        return true;
    const bool has_written = linger->read_bytes > 0;
    linger->read_bytes = 0;
    return ++linger->round_count < ROUNDS_MAX && (has_written || rest_of(group).is_busy);
}

size_t linger_explain(pid_t group, char *line, size_t size_bytes)
{
    const struct rest rest = rest_of(group);
    return str_format(line, size_bytes,
                      "pvm: a task has left %s running, whose further output is lost; let the "
                      "task wait for it, or redirect its output\n",
                      *rest.one.name ? rest.one.name : "a process");
}
