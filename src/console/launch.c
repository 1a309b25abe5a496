/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts the tasks of a Slurm job from one command line. */
#include "console/launch.h"

#include "base/mem.h"
#include "console/cmds.h"
#include "console/facts.h"
#include "console/inquire.h"
#include "tracer/outfile.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

extern char **environ;

bool launch_parse(struct launch *launch, char **words)
{
    /* Before anything but a count and a program, both options name the daemon. */
    const bool has_count = (str_equal(words[0], "-np") || str_equal(words[0], "-n")) && words[1] &&
                           words[2] && !words[1][strspn(words[1], "0123456789")];
    const bool is_certain = has_count && str_equal(words[0], "-np");
    char **command = has_count ? words + 2 : words;
    if (!has_count && (*words[0] == '-' || !getenv("SLURM_JOB_ID")))
        return false;
    /* A file here that is no program is a hostfile, whatever PATH holds. */
    const bool is_found = paths_find(command[0], launch->program);
    if (!is_certain && (!is_found || command_find(command[0]) ||
                        (access(command[0], F_OK) == 0 && !file_is_program(command[0]))))
        return false;
    launch->count = has_count ? words[1] : NULL;
    launch->argv = command + 1;
    return true;
}

/* Returns 0 after printing why there is no count. */
static int count_tasks(const struct console *console, const struct launch *launch)
{
    const int host = pvm_tidtohost(console->tid);
    const char *report = launch->count ? NULL : inquire("pvm", "host", host, 0, "");
    int64_t count = 0;
    struct facts facts;
    facts_init(&facts);
    if (report && facts_next(&facts, &report))
        count = (int64_t)facts_number(&facts, "job_tasks", 0);
    facts_fini(&facts);
    if ((!launch->count || str_to_i64(launch->count, &count) == 0) && count >= 1 &&
        count <= SPAWN_COUNT_MAX)
        return (int)count;
    out_explain("the number of tasks is unknown; write -np and a number from 1 to %d",
                SPAWN_COUNT_MAX);
    return 0;
}

/* The daemon may be older than the script's last `export`. Some variables belong to the node. */
static void export_environment(void)
{
    static const char *const own[] = {"PVM",          "SLURM",        "HOSTNAME=",   "TMPDIR=",
                                      "CUDA_VISIBLE", "ROCR_VISIBLE", "GPU_DEVICE_", "ZE_AFFINITY"};
    char name[256] = "PVM_BIND";
    pvm_export(name);
    for (size_t i = 0; environ[i]; i++) {
        size_t k = 0;
        while (k < ARRAY_LEN(own) && !str_has_prefix(environ[i], own[k]))
            k++;
        str_format(name, sizeof(name), "%.*s", (int)strcspn(environ[i], "="), environ[i]);
        if (k == ARRAY_LEN(own))
            pvm_export(name);
    }
}

static int spawn(const struct console *console, struct launch *launch, const struct job *job,
                 int count, int *tids)
{
    char where[SPAWN_WHERE_BYTES_MAX] = ":", path[2 * SPAWN_WHERE_BYTES_MAX];
    if (!getcwd(where + 1, sizeof(where) - 1))
        where[1] = '\0';
    const bool is_relative = *launch->program != '/' && strchr(launch->program, '/');
    str_format(path, sizeof(path), "%s/%s", where + 1, launch->program);
    export_environment();
    pvm_setopt(PvmOutputTid, console->tid);
    pvm_setopt(PvmOutputContext, 0);
    pvm_setopt(PvmOutputCode, CONSOLE_TAG_JOB + job->number);
    return pvm_spawn(is_relative ? path : launch->program, launch->argv, PvmNoSpawnParent, where,
                     count, tids);
}

int launch_start(struct console *console, struct launch *launch)
{
    const int count = count_tasks(console, launch);
    if (!count)
        return 1;
    int *tids = mem_calloc((size_t)count, sizeof(*tids));
    struct job *job = tids ? job_create(&console->jobs, 0, console->jobs.screen) : NULL;
    const int started = job ? spawn(console, launch, job, count, tids) : PvmNoMem;
    for (int i = 0; i < started; i++)
        (void)job_add_task(job, tids[i]); /* or else with its first message */
    if (started == count) {
        job->is_bare = true;
        job->spawned_count = job->task_count;
    } else {
        out_explain("%s: %d of %d tasks did not start, so none runs: %s", launch->program,
                    count - MAX_OF(started, 0), count,
                    pvm_text(started < 0 ? started : tids[started]));
        launch_stop(console);
        if (job)
            job_discard(job);
    }
    mem_free(tids);
    return started != count;
}

void launch_stop(const struct console *console)
{
    pvm_setopt(PvmAutoErr, 0); /* the daemon may have got the same signal */
    LIST_EACH(node, next, &console->jobs.list) {
        const struct job *job = LIST_ENTRY(node, struct job, link);
        for (size_t i = 0; i < job->task_count; i++) {
            if (!job->tasks[i].ended)
                pvm_kill(job->tasks[i].tid);
        }
    }
}
