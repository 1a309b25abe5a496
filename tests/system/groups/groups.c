/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Many members of one group.
 *
 *   groups right TASKS ROUNDS    all meet at ROUNDS barriers, and check that nobody was early; now
 *                                and then they reduce, gather and scatter
 *   groups lost TASKS KILLS      members are killed while the others go from barrier to barrier:
 *                                all who live go on
 */
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

enum { TASKS_MAX = 2048, EVERY = 25, TAG_DATA = 5, TAG_PING, TAG_PONG, TAG_DONE, LIMIT_S = 60 };

static int tids[TASKS_MAX];

static void fail(const char *what, int value)
{
    printf("failed: %s (%d)\n", what, value);
    fflush(stdout);
    pvm_exit();
    exit(1);
}

static void want(int is, const char *what, int value)
{
    if (!is)
        fail(what, value);
}

/* ---- right ---- */

/* Each member contributes its round, and all must be equal. */
static void check_round(int size, int instance, int round)
{
    int root = round % size, sum = round, part = -1, status;
    int *whole = calloc((size_t)size, sizeof(int));
    status = pvm_reduce(PvmSum, &sum, 1, PVM_INT, TAG_DATA, "crowd", root);
    want(status == 0 && (instance != root || sum == round * size), "a sum", sum);
    status = pvm_gather(whole, &(int){round + instance}, 1, PVM_INT, TAG_DATA, "crowd", root);
    want(status == 0, "a gathering", status);
    for (int i = 0; i < size && instance == root; i++)
        want(whole[i] == round + i, "a part", whole[i]);
    status = pvm_scatter(&part, whole, 1, PVM_INT, TAG_DATA, "crowd", root);
    want(status == 0 && part == round + instance, "a scattering", part);
    free(whole);
}

static void meet(int size, int rounds)
{
    const int instance = pvm_joingroup("crowd");
    int status = pvm_barrier("crowd", size);
    want(instance >= 0 && instance < size && status == 0, "the first barrier", status);
    want(pvm_gsize("crowd") == size, "the size", pvm_gsize("crowd"));
    for (int round = 0; round < rounds; round++) {
        if (round % EVERY == 0)
            check_round(size, instance, round);
        if (round == rounds / 2)
            want(pvm_freezegroup("crowd", size) == size, "freezing", round);
        status = pvm_barrier("crowd", round % 2 ? -1 : size);
        want(status == 0, "a barrier", status);
    }
}

/* ---- lost ---- */

/* As many as there are now: others than the first caller found when members were lost since. */
static void go_on_for_ever(int tasks)
{
    pvm_setopt(PvmAutoErr, 0);
    pvm_joingroup("herd");
    want(pvm_barrier("herd", tasks) == 0, "the first barrier", tasks);
    for (;;) {
        const int status = pvm_barrier("herd", -1);
        want(status == 0 || status == PvmNoTask || status == PvmMismatch, "a barrier", status);
        if (status == 0 && pvm_nrecv(-1, TAG_PING) > 0) {
            pvm_initsend(PvmDataDefault);
            pvm_send(pvm_parent(), TAG_PONG);
        }
    }
}

/* Each has passed a barrier since the request. */
static void all_go_on(int count)
{
    struct timeval limit = {LIMIT_S, 0};
    pvm_initsend(PvmDataDefault);
    pvm_mcast(tids, count, TAG_PING);
    for (int i = 0; i < count; i++)
        want(pvm_trecv(tids[i], TAG_PONG, &limit) > 0, "one does not go on", i);
}

static void kill_some(int count, int kills)
{
    all_go_on(count);
    for (int i = 0; i < kills; i++) {
        const int victim = rand() % count;
        pvm_sendsig(tids[victim], SIGKILL);
        tids[victim] = tids[--count];
        if (i % 3 == 2 || i == kills - 1)
            all_go_on(count);
    }
    for (int i = 0; i < count; i++)
        pvm_kill(tids[i]);
}

/* ---- both ---- */

static void start(char *program, char **arguments, int count)
{
    const char *slash = strrchr(program, '/');
    char *name = slash ? (char *)slash + 1 : program;
    const int started = pvm_spawn(name, arguments, PvmTaskDefault, "", count, tids);
    want(started == count, "not all started", started);
}

int main(int argc, char **argv)
{
    if (argc != 4 || pvm_mytid() < 0)
        return 2;
    const int tasks = atoi(argv[2]), number = atoi(argv[3]);
    const int is_first = pvm_parent() < 0;
    want(tasks > 1 && tasks <= TASKS_MAX, "so many tasks", tasks);
    if (strcmp(argv[1], "lost") == 0) {
        if (!is_first)
            go_on_for_ever(tasks);
        start(argv[0], argv + 1, tasks);
        kill_some(tasks, number);
    } else {
        if (is_first)
            start(argv[0], argv + 1, tasks - 1);
        meet(tasks, number);
    }
    if (is_first)
        printf("all is well\n");
    pvm_exit();
    return 0;
}
