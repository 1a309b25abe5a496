/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Groups for conformance programs: workers that do to groups what they are told, one call at a
 * time, while the main task looks on or calls too.
 */
#ifndef CONF_GROUP_H
#define CONF_GROUP_H

#include "conf.h"

enum { GROUP_TELL = 1, GROUP_HEAR, GROUP_DATA = 7 };

static int group_workers[16]; /* tids */

/* Two numbers that tell who gave them. */
static CONF_UNUSED void group_data(char *name, int *data)
{
    data[0] = 10 + pvm_getinst(name, pvm_mytid());
    data[1] = 2 * data[0];
}

/* Performs a worker's order, such as "join" or "barrier". */
static CONF_UNUSED int group_call(const char *what, char *name, int number)
{
    if (strcmp(what, "join") == 0)
        return pvm_joingroup(name);
    if (strcmp(what, "leave") == 0)
        return pvm_lvgroup(name);
    if (strcmp(what, "barrier") == 0)
        return pvm_barrier(name, number);
    if (strcmp(what, "freeze") == 0)
        return pvm_freezegroup(name, number);
    if (strcmp(what, "size") == 0)
        return pvm_gsize(name);
    if (strcmp(what, "instance") == 0)
        return pvm_getinst(name, pvm_mytid());
    if (strcmp(what, "bcast") == 0) {
        pvm_initsend(PvmDataDefault);
        pvm_pkint(&number, 1, 1);
        return pvm_bcast(name, GROUP_DATA);
    }
    if (strcmp(what, "take") == 0)
        return conf_take_int(-1, GROUP_DATA);
    int data[2] = {0, 0};
    if (strcmp(what, "scatter") == 0) {
        const int status = pvm_scatter(data, NULL, 2, PVM_INT, GROUP_DATA, name, number);
        return status < 0 ? status : data[0] + data[1];
    }
    group_data(name, data);
    if (strcmp(what, "reduce") == 0)
        return pvm_reduce(PvmSum, data, 2, PVM_INT, GROUP_DATA, name, number);
    if (strcmp(what, "gather") == 0)
        return pvm_gather(NULL, data, 2, PVM_INT, GROUP_DATA, name, number);
    conf_fail("a worker does not know %s", what);
    return 0;
}

/* A link at this path holds the pid of a worker that has begun its last order. */
static CONF_UNUSED const char *group_mark(int tid)
{
    static char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/conf-begun-%x", getenv("PVM_TMP"), (unsigned)tid);
    return path;
}

static CONF_UNUSED int group_sleeps(int tid)
{
    char pid[32] = "", path[64], state = 0;
    if (readlink(group_mark(tid), pid, sizeof pid - 1) < 0)
        return 0;
    snprintf(path, sizeof path, "/proc/%s/stat", pid);
    FILE *file = fopen(path, "r");
    if (!file || fscanf(file, "%*[^)]) %c", &state) != 1)
        conf_fail("a worker is gone");
    fclose(file);
    return state == 'S';
}

/* Role of a worker, until it is told "exit" or ended. */
static CONF_UNUSED void group_worker(void)
{
    pvm_setopt(PvmAutoErr, 0);
    for (;;) {
        char what[32], name[512], pid[32];
        int number;
        pvm_recv(pvm_parent(), GROUP_TELL);
        pvm_upkstr(what);
        pvm_upkstr(name);
        pvm_upkint(&number, 1, 1);
        if (strcmp(what, "exit") == 0)
            return;
        snprintf(pid, sizeof pid, "%d", (int)getpid());
        if (symlink(pid, group_mark(pvm_mytid())) < 0 && errno != EEXIST)
            conf_fail("no mark");
        const int status = group_call(what, name, number);
        conf_send_int(pvm_parent(), GROUP_HEAR, status);
    }
}

static CONF_UNUSED void group_start(int count)
{
    conf_spawn_many("worker", count, group_workers);
}

static CONF_UNUSED void group_tell(int worker, const char *what, const char *name, int number)
{
    const int old = pvm_setsbuf(pvm_mkbuf(PvmDataDefault));
    pvm_pkstr((char *)what);
    pvm_pkstr((char *)name);
    pvm_pkint(&number, 1, 1);
    unlink(group_mark(group_workers[worker]));
    pvm_send(group_workers[worker], GROUP_TELL);
    pvm_freebuf(pvm_setsbuf(old));
}

static CONF_UNUSED void group_hear(int worker, const char *what)
{
    const int answer = conf_take_int(group_workers[worker], GROUP_HEAR);
    printf("worker %d, %s: %s\n", worker, what, conf_name(answer));
}

static CONF_UNUSED void group_do(int worker, const char *what, const char *name, int number)
{
    char said[600];
    snprintf(said, sizeof said, "%s %s %d", what, name, number);
    group_tell(worker, what, name, number);
    group_hear(worker, said);
}

/* The worker sleeps in its call, its daemon has run since, and it says nothing. */
static CONF_UNUSED void group_waits(int worker)
{
    while (!group_sleeps(group_workers[worker]))
        conf_pause_ms(2);
    pvm_pstat(group_workers[worker]);
    printf("worker %d waits: %s\n", worker,
           conf_take_within(group_workers[worker], GROUP_HEAR, 0.1) == 0 ? "yes" : "no");
}

/* Ends a worker by force; the daemon knows when this returns. */
static CONF_UNUSED void group_kill(int worker)
{
    pvm_kill(group_workers[worker]);
    conf_wait_gone(group_workers[worker]);
}

/* Workers and this task in one group, in order. */
static CONF_UNUSED void group_meet(int count, char *name)
{
    group_start(count);
    for (int i = 0; i < count; i++)
        group_do(i, "join", name, 0);
    CODE(pvm_joingroup(name));
}

static CONF_UNUSED void group_tell_all(int count, const char *what, const char *name, int number)
{
    for (int i = 0; i < count; i++)
        group_tell(i, what, name, number);
}

static CONF_UNUSED void group_hear_all(int count, const char *what)
{
    for (int i = 0; i < count; i++)
        group_hear(i, what);
}

static CONF_UNUSED void group_end_all(int count)
{
    for (int i = 0; i < count; i++)
        group_kill(i);
}

/* Names the member of each instance: "me", "worker 0" or an error. */
static CONF_UNUSED void group_show(const char *name, int instances)
{
    printf("%s: size %s;", name, conf_name(pvm_gsize((char *)name)));
    for (int i = 0; i < instances; i++) {
        const int tid = pvm_gettid((char *)name, i);
        int worker = 0;
        while (worker < 16 && group_workers[worker] != tid)
            worker++;
        if (tid == pvm_mytid())
            printf(" me");
        else if (tid > 0 && worker < 16)
            printf(" worker %d", worker);
        else
            printf(" %s", conf_name(tid));
    }
    printf("\n");
}

#endif
