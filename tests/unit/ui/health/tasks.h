/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks t1 to t9 of a survey, all called "solve" and on the host north. */
#ifndef TESTS_HEALTH_TASKS_H
#define TESTS_HEALTH_TASKS_H

#include "base/mem.h"
#include "health/waits.h"

enum { TASK_COUNT = 9 };
static struct seen_task task[TASK_COUNT + 1];
static struct map tasks;

static void begin(void)
{
    static char name[] = "/opt/solve", host[] = "north";
    map_fini(&tasks);
    map_init(&tasks);
    for (int tid = TASK_COUNT; tid > 0; tid--) {
        mem_free(task[tid].tallies);
        task[tid] = (struct seen_task){.tid = tid, .name = name, .host = host};
        map_put(&tasks, (uint64_t)tid, &task[tid]);
    }
}

static void answer(int tid, double at_s, const char *report)
{
    task[tid].wait.asked_s = at_s;
    task[tid].wait.is_urgent = false;
    waits_take(&tasks, &task[tid], report, at_s);
}

#endif
