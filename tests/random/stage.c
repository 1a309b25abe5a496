/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs random programs, one after the other, on the library that it is linked with.
 *
 * Input for each program: the number of steps, a limit in seconds, then the numbers of each struct
 * step. Output: a line for each step. If a program hangs, its last is "HANGS" and the process ends.
 * With an argument, the process is a spawned task of that number.
 */
#include "stage.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

struct stage *stage;

static void need(bool is_true, const char *what)
{
    if (is_true)
        return;
    perror(what);
    exit(1);
}

static void stage_map(bool is_new)
{
    char path[4096];
    snprintf(path, sizeof(path), "%s/stage", getenv("PVM_TMP"));
    const int fd = open(path, O_RDWR | O_CREAT, 0600);
    need(fd >= 0 && (!is_new || ftruncate(fd, sizeof(*stage)) == 0), path);
    stage = mmap(NULL, sizeof(*stage), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    need(stage != MAP_FAILED, path);
    close(fd);
}

static void program_read(int count)
{
    need(count <= STEPS_MAX, "too many steps");
    stage->serial++;
    memset(stage->contexts, 0, sizeof(stage->contexts));
    memset(stage->actors, 0, sizeof(stage->actors));
    for (struct actor *actor = stage->actors; actor < stage->actors + TASKS_MAX; actor++)
        need(sem_init(&actor->go, 1, 0) == 0 && sem_init(&actor->done, 1, 0) == 0, "sem_init");
    for (struct step *step = stage->steps; step < stage->steps + count; step++) {
        int *a = step->arguments;
        need(scanf("%d%d%d%d%d%d%d%d", &step->task, &step->overlaps, &step->call, a, a + 1, a + 2,
                   a + 3, a + 4) == 3 + ARGUMENTS, "a step is incomplete");
        step->answer[0] = '\0';
    }
}

static bool turn_ends(struct actor *actor, const struct timespec *deadline)
{
    const bool has_ended = !actor->is_busy || sem_timedwait(&actor->done, deadline) == 0;
    actor->is_busy = false;
    return has_ended;
}

/* For a task that nobody has spawned when its first turn comes. */
static void start_by_hand(int task)
{
    const pid_t pid = fork();
    need(pid >= 0, "fork");
    if (pid == 0)
        actor_run(task);
}

/* False when a task hangs or has crashed. */
static bool program_run(int count, int limit_s)
{
    const struct timespec deadline = {.tv_sec = time(NULL) + 1 + limit_s};
    const struct step *steps = stage->steps;
    for (int next = 0; next < count;) {
        struct actor *actor = &stage->actors[steps[next].task];
        if (!turn_ends(actor, &deadline))
            return false;
        if (actor->tid == 0)
            start_by_hand(steps[next].task);
        const struct step *first = &steps[next];
        actor->first = next++;
        while (next < count && steps[next].task == first->task &&
               steps[next].overlaps == first->overlaps)
            next++;
        actor->end = next;
        actor->is_busy = true;
        sem_post(&actor->go);
        if (!first->overlaps && !turn_ends(actor, &deadline))
            return false;
    }
    while (wait(NULL) > 0)
        continue;
    return true;
}

int main(int argc, char **argv)
{
    stage_map(argc == 1);
    if (argc > 1)
        actor_run(atoi(argv[1]));
    bool is_well = true;
    for (int count, limit_s; is_well && scanf("%d%d", &count, &limit_s) == 2;) {
        program_read(count);
        is_well = program_run(count, limit_s);
        for (int i = 0; i < count; i++)
            puts(is_well || i < count - 1 ? stage->steps[i].answer : "HANGS");
        fflush(stdout);
    }
    return !is_well;
}
