/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * wait: until tasks have ended. Output of jobs goes on meanwhile, and an interrupt ends the wait,
 * not the console.
 */
#include "console/commands/cmds.h"

#include "base/mem.h"

enum { TASK_FORKED = 2 }; /* in ti_flag: a daemon started it (CST-14) */

static bool all_ended(const struct console *console)
{
    for (int i = 0; i < console->awaited_count; i++)
        if (console->awaited[i])
            return false;
    return true;
}

/* Waits for the tasks in console->awaited; if there are none, for the last lines of jobs. */
static int await(struct console *console, int limit_s)
{
    const int count = console->awaited_count;
    if (count > 0 && pvm_notify(PvmTaskExit, CONSOLE_TAG_TASK_GONE, count, console->awaited) < 0)
        return 1;
    const enum wait_result result = count > 0 ? console_wait_until(console, all_ended, limit_s)
                                              : console_wait_for_jobs(console, limit_s);
    if (result == WAIT_INTERRUPTED)
        out_say("wait: interrupted\n");
    if (result == WAIT_LATE)
        out_say("wait: not all have ended within %d s\n", limit_s);
    return result != WAIT_IDLE;
}

/* Selects the tasks that daemons started, which excludes consoles. */
static int select_all(struct console *console)
{
    struct pvmtaskinfo *tasks;
    int count;
    if (pvm_tasks(0, &count, &tasks) < 0)
        return -1;
    console->awaited = mem_calloc((size_t)count + 1, sizeof(*console->awaited));
    for (int i = 0; console->awaited && i < count; i++)
        if (tasks[i].ti_flag & TASK_FORKED)
            console->awaited[console->awaited_count++] = tasks[i].ti_tid;
    return console->awaited ? 0 : -1;
}

static int select_named(struct console *console, char *const *words)
{
    console->awaited = mem_calloc(str_list_length((const char *const *)words),
                                  sizeof(*console->awaited));
    for (; console->awaited && *words; words++) {
        const int tid = tid_read(*words);
        if (tid == console->tid)
            out_say("wait: %s is this console\n", *words);
        if (tid < 0 || tid == console->tid)
            return -1;
        console->awaited[console->awaited_count++] = tid;
    }
    return console->awaited ? 0 : -1;
}

int command_wait(struct console *console, int argc, char **argv)
{
    int64_t limit_s = 0;
    char **words = argv + 1;
    int status = 0;
    if (argc > 1 && argv[1][0] == '-') {
        if (!number_option_read(argv[1], 1, INT32_MAX / 1000, &limit_s))
            return 1;
        words++;
    }
    bool again;
    do {
        status = *words ? select_named(console, words) : select_all(console);
        again = !*words && console->awaited_count > 0; /* they may have started others */
        if (status == 0)
            status = await(console, (int)limit_s);
        mem_free(console->awaited);
        console->awaited = NULL;
        console->awaited_count = 0;
    } while (status == 0 && again);
    return status != 0;
}
