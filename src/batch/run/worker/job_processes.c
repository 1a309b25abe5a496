/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at the processes of jobs. */
#include "run/worker/job_processes.h"

#include "base/map.h"
#include "base/str.h"
#include "system/open_hook.h"
#include "system/proctable.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

struct count {
    pid_t session;
    bool has_table;
    struct job_processes processes;
};

static void count_process(void *context, pid_t pid)
{
    struct count *count = context;
    struct process process;
    count->has_table = true;
    if (getsid(pid) != count->session || !proctable_read(pid, &process) || process.state == 'Z')
        return;
    count->processes.count++;
    count->processes.is_busy |= process.state == 'R' || process.state == 'D';
    str_copy(count->processes.name, sizeof(count->processes.name), process.name);
}

struct job_processes job_processes_count(pid_t session)
{
    struct count count = {.session = session};
    proctable_each(count_process, &count);
    if (!count.has_table && kill(-session, 0) == 0)
        count.processes.count = 1;
    return count.processes;
}

/* ---- outside of the session ---- */

struct search {
    pid_t except, session;
};

static void take_session(void *context, pid_t pid)
{
    struct search *search = context;
    if (search->session <= 0)
        search->session = getsid(pid);
}

/* Children in our own session are helpers of os/spill.h. A watcher ends with its programs. */
static void look_at_child(void *context, pid_t pid)
{
    const struct search *search = context;
    struct process process;
    if (search->session <= 0 && pid != search->except && proctable_read(pid, &process) &&
        process.parent == getpid() && process.state != 'Z' && getsid(pid) != getsid(0) &&
        !str_equal(process.name, OPEN_WATCHER_NAME))
        take_session(context, pid);
}

pid_t job_processes_detached_session(const struct guard *guard)
{
    struct search search = {.except = guard->pid};
    if (guard->adopts_orphans)
        proctable_each_child(look_at_child, &search);
    else
        proctable_find((const char *const[]){guard->mark, "PVM_JOB="}, take_session, &search);
    return MAX_OF(search.session, 0);
}

pid_t job_processes_session_with(const char *variable)
{
    struct search search = {0};
    proctable_find((const char *const[]){variable, variable}, take_session, &search);
    return MAX_OF(search.session, 0);
}

uint64_t job_processes_marked_job(const struct guard *guard, pid_t pid)
{
    static struct map jobs; /* by pid */
    static uint64_t stale_us;
    const char *const wanted[] = {guard->mark, "PVM_JOB="};
    char number[24];
    if (now_us() >= stale_us) {
        map_free_values(&jobs);
        stale_us = now_us() + US_PER_S;
    }
    uint64_t *job = map_get(&jobs, (uint64_t)pid);
    if (job)
        return *job;
    job = map_make(&jobs, (uint64_t)pid, sizeof(*job));
    if (job && proctable_read_mark(pid, wanted, number, sizeof(number)))
        *job = strtoull(number, NULL, 10);
    return job ? *job : 0;
}

/* ---- memory ---- */

struct sum {
    const struct guard *guard;
    pid_t session;
    uint64_t job, bytes;
    size_t undivided_count;
};

static void add_memory(void *context, pid_t pid)
{
    struct sum *sum = context;
    struct process process;
    if (getsid(pid) != sum->session && job_processes_marked_job(sum->guard, pid) != sum->job)
        return;
    const int64_t bytes = proctable_proportional_bytes(pid);
    if (bytes >= 0) {
        sum->bytes += (uint64_t)bytes;
    } else if (proctable_read(pid, &process) && process.resident_bytes > 0) {
        sum->bytes += process.resident_bytes;
        sum->undivided_count++;
    }
}

/* A fork or an exit during the count makes it too high, so it is taken twice. */
struct job_processes_memory job_processes_memory(const struct guard *guard, pid_t session,
                                                 uint64_t job)
{
    struct sum first = {.guard = guard, .session = session, .job = job};
    struct sum second = first;
    proctable_each(add_memory, &first);
    proctable_each(add_memory, &second);
    const struct sum *lower = first.bytes < second.bytes ? &first : &second;
    return (struct job_processes_memory){lower->bytes, lower->undivided_count > 1};
}
