/* SPDX-License-Identifier: BSD-3-Clause */
/* Tracks the console's jobs and formats their output. A job ends when the output of all its tasks
 * has ended. The daemon announces a new task before its parent's end of file, so a job with a live
 * descendant never appears finished. */
#include "console/common/job.h"

#include "base/check.h"
#include "base/each.h"
#include "base/mem.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

void job_set_init(struct job_set *set, struct job_sink screen)
{
    *set = (struct job_set){.screen = screen};
    list_init(&set->list);
}

struct job *job_create(struct job_set *set, int number, struct job_sink sink)
{
    struct job *job = mem_calloc(1, sizeof(*job));
    if (!job)
        return NULL;
    job->number = number ? number : ++set->last_number;
    job->sink = sink;
    list_push_back(&set->list, &job->link);
    return job;
}

struct job *job_find(const struct job_set *set, int number)
{
    LIST_EACH_ENTRY(struct job, job, &set->list, link)
        if (job->number == number)
            return job;
    return NULL;
}

int job_discard(struct job *job)
{
    int failed = 0;
    list_remove(&job->link);
    ARRAY_EACH(task, job->tasks, job->task_count)
        strbuf_fini(&task->partial);
    if (job->sink.close)
        failed |= job->sink.close(job->sink.context);
    if (job->events)
        failed |= job->events_close(job->events);
    mem_free(job->tasks);
    mem_free(job);
    return failed;
}

/* Finds the task |tid|, or else adds it. Returns NULL if out of memory. */
static struct job_task *task_get(struct job *job, int tid)
{
    ARRAY_EACH(task, job->tasks, job->task_count) {
        if (task->tid == tid)
            return task;
    }
    if (MEM_GROW(&job->tasks, &job->task_capacity, job->task_count + 1) < 0)
        return NULL;
    job->tasks[job->task_count] = (struct job_task){.tid = tid};
    return &job->tasks[job->task_count++];
}

int job_add_task(struct job *job, int tid)
{
    return task_get(job, tid) ? 0 : -1;
}

/* Writes the line in one call, so that it stays whole in a file that others append to. */
static int line_write(struct job *job, int tid, const char *text, size_t length)
{
    struct strbuf line = {0};
    strbuf_addf(&line, "[%d:t%x] ", job->number, (unsigned)tid);
    strbuf_add(&line, text, length);
    strbuf_add(&line, "\n", 1);
    const int failed = line.failed;
    if (!failed)
        job->sink.write(job->sink.context, line.text, line.length);
    strbuf_fini(&line);
    return failed ? -1 : 0;
}

static int partial_flush(struct job *job, struct job_task *task)
{
    const int failed = line_write(job, task->tid, strbuf_text(&task->partial),
                                  task->partial.length);
    strbuf_fini(&task->partial);
    return failed;
}

static int text_take(struct job *job, struct job_task *task, const char *bytes, size_t length)
{
    int failed = 0;
    while (length > 0) {
        const char *newline = memchr(bytes, '\n', length);
        const size_t whole = newline ? (size_t)(newline - bytes) : length;
        const size_t room = JOB_LINE_BYTES_MAX - task->partial.length;
        const size_t part = MIN_OF(whole, room);
        strbuf_add(&task->partial, bytes, part);
        failed |= task->partial.failed;
        const bool at_newline = newline && part == whole;
        if (at_newline || part == room)
            failed |= partial_flush(job, task);
        bytes += part + at_newline;
        length -= part + at_newline;
    }
    return failed ? -1 : 0;
}

int job_exit_status(int how)
{
    if (how == JOB_END_NODE_LOST)
        return 128 + SIGKILL;
    if (how < 0)
        return how == JOB_END_HOST_LOST;
    return WIFSIGNALED(how) ? 128 + WTERMSIG(how) : WEXITSTATUS(how);
}

static int task_end(struct job_set *set, struct job *job, struct job_task *task, int how)
{
    if (task->ended)
        return 0;
    int failed = 0;
    if (task->partial.length > 0)
        failed |= partial_flush(job, task);
    task->ended = true;
    failed |= line_write(job, task->tid, "EOF", 3);
    if (set->exit_status == 0 && task < job->tasks + job->spawned_count)
        set->exit_status = job_exit_status(how);
    if (set->task_ended)
        set->task_ended(set->screen.context, task->tid, how);
    return failed;
}

void job_settle(struct job_set *set, struct job *job)
{
    ARRAY_EACH(task, job->tasks, job->task_count) {
        if (!task->ended || task->traced)
            return;
    }
    char text[64];
    const size_t length = str_format(text, sizeof(text), "[%d] finished\n", job->number);
    if (job_discard(job) < 0 && set->exit_status == 0)
        set->exit_status = 1;
    set->screen.write(set->screen.context, text, length);
}

int job_task_ended(struct job_set *set, struct job *job, int tid, int how)
{
    struct job_task *task = task_get(job, tid);
    if (!task)
        return -1;
    const int failed = task_end(set, job, task, how);
    job_settle(set, job);
    return failed;
}

int job_output(struct job_set *set, struct job *job, int tid, int op, const char *bytes)
{
    if (op == JOB_OUTPUT_EOF)
        return job_task_ended(set, job, tid, JOB_END_UNKNOWN);
    struct job_task *task = task_get(job, tid);
    if (!task)
        return -1;
    return op > 0 ? text_take(job, task, bytes, (size_t)op) : 0;
}

void job_trace_task(struct job *job, int tid, bool began)
{
    struct job_task *task = task_get(job, tid);
    if (task)
        task->traced = began;
}

void job_set_forget(struct job_set *set, bool (*gone)(int tid, int host_tid), int host_tid)
{
    LIST_EACH_ENTRY(struct job, job, &set->list, link) {
        for (size_t i = 0; i < job->task_count; i++) {
            if (!gone(job->tasks[i].tid, host_tid))
                continue;
            (void)task_end(set, job, &job->tasks[i], JOB_END_HOST_LOST);
            job->tasks[i].traced = false;
        }
        job_settle(set, job);
    }
}

void job_set_fini(struct job_set *set)
{
    LIST_EACH_ENTRY(struct job, job, &set->list, link) {
        ARRAY_EACH(task, job->tasks, job->task_count) {
            if (task->partial.length > 0)
                (void)partial_flush(job, task);
        }
        job_discard(job);
    }
}

bool job_set_is_empty(const struct job_set *set)
{
    return list_is_empty(&set->list);
}
