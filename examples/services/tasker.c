/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A tasker: starts the tasks of its host under limits.
 *
 *     tasker [-m MEGABYTES] [-t CPU_SECONDS] [-f OPEN_FILES] [-n NICE]
 *
 * A task that wants more memory gets none, one that computes too long is ended. With PVM_CORE=N in
 * its environment (manager.c puts it there) it runs on core N alone, of those that we may use. All
 * tasks are in the cgroup in which the tasker was started, whose limits bound them together.
 * PVM_TASKER=tasker in the
 * environment of a daemon starts one with it.
 */
#include <pvm3.h>
#include <pvmproto.h>

#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { TASKS_MAX = 4096, WORDS_MAX = 1024 };

static struct {
    int tid;
    pid_t pid; /* 0 = free */
} tasks[TASKS_MAX];
static struct {
    int resource;
    rlim_t value; /* 0 = unchanged */
} limits[] = {{RLIMIT_AS, 0}, {RLIMIT_CPU, 0}, {RLIMIT_NOFILE, 0}};
static int niceness;
static int ended[2]; /* a pipe that wakes us when a process ended */

static void on_end(int number)
{
    (void)number;
    (void)!write(ended[1], "", 1);
}

/* Reports a task's exit status and processor time to the daemon. */
static void say_ended(int tid, int status, const struct rusage *used)
{
    int fields[6] = {tid,
                     status,
                     (int)used->ru_utime.tv_sec,
                     (int)used->ru_utime.tv_usec,
                     (int)used->ru_stime.tv_sec,
                     (int)used->ru_stime.tv_usec};
    pvm_initsend(PvmDataDefault);
    pvm_pkint(fields, 6, 1);
    pvm_send((int)0x80000000, SM_TASKX); /* "my daemon" */
}

static void reap(void)
{
    struct rusage used;
    int status;
    for (pid_t pid; (pid = wait4(-1, &status, WNOHANG, &used)) > 0;) {
        for (int i = 0; i < TASKS_MAX; i++) {
            if (tasks[i].pid != pid)
                continue;
            tasks[i].pid = 0;
            say_ended(tasks[i].tid, status, &used);
        }
    }
}

/* The next |count| texts of the message, NULL after the last. Kept until the process is started. */
static void unpack_words(char **words, int count)
{
    int bytes;
    pvm_bufinfo(pvm_getrbuf(), &bytes, NULL, NULL);
    for (int i = 0; i < count; i++) {
        words[i] = malloc((size_t)bytes); /* a string fits in its message */
        if (!words[i])
            exit(1);
        pvm_upkstr(words[i]);
    }
    words[count] = NULL;
}

static void free_words(char **words)
{
    for (; *words; words++)
        free(*words);
}

#ifdef CPU_SET
/* This process runs on the core |number| of those that it may use, counted from 0. */
static void bind_to_core(int number)
{
    cpu_set_t all, one;
    if (sched_getaffinity(0, sizeof(all), &all) < 0)
        return;
    for (size_t core = 0; core < CPU_SETSIZE; core++) {
        if (!CPU_ISSET(core, &all) || number-- > 0)
            continue;
        CPU_ZERO(&one);
        CPU_SET(core, &one);
        sched_setaffinity(0, sizeof(one), &one);
        return;
    }
}
#endif

/* In the new process. */
static void become(char *path, char **argv, char **environment)
{
    for (; *environment; environment++)
        putenv(*environment);
    for (size_t i = 0; i < sizeof(limits) / sizeof(limits[0]); i++) {
        struct rlimit limit = {limits[i].value, limits[i].value};
        if (limits[i].value)
            setrlimit(limits[i].resource, &limit);
    }
    if (niceness)
        (void)!nice(niceness);
#ifdef CPU_SET
    if (getenv("PVM_CORE"))
        bind_to_core(atoi(getenv("PVM_CORE")));
#endif
    if (getenv("PVMSPAWNWD"))
        (void)!chdir(getenv("PVMSPAWNWD"));
    signal(SIGCHLD, SIG_DFL);
    close(ended[0]);
    close(ended[1]);
    execv(path, argv);
    perror(path);
    _exit(127);
}

static void start(void)
{
    static char *path[2], *argv[WORDS_MAX + 1], *environment[WORDS_MAX + 1];
    int tid, flags, count, place = 0;
    pvm_upkint(&tid, 1, 1);
    pvm_upkint(&flags, 1, 1);
    unpack_words(path, 1);
    pvm_upkint(&count, 1, 1);
    unpack_words(argv, count < WORDS_MAX ? count : WORDS_MAX);
    pvm_upkint(&count, 1, 1);
    unpack_words(environment, count < WORDS_MAX ? count : WORDS_MAX);
    while (place < TASKS_MAX && tasks[place].pid)
        place++;
    fflush(stdout);
    pid_t pid = place < TASKS_MAX ? fork() : -1;
    if (pid == 0)
        become(path[0], argv, environment);
    if (pid < 0) {
        struct rusage nothing;
        memset(&nothing, 0, sizeof(nothing));
        say_ended(tid, 127 << 8, &nothing);
    } else {
        tasks[place].tid = tid;
        tasks[place].pid = pid;
    }
    free_words(path);
    free_words(argv);
    free_words(environment);
}

static int read_options(int argc, char **argv)
{
    for (int option; (option = getopt(argc, argv, "m:t:f:n:")) != -1;) {
        if (option == 'm')
            limits[0].value = (rlim_t)atol(optarg) << 20;
        else if (option == 't')
            limits[1].value = (rlim_t)atol(optarg);
        else if (option == 'f')
            limits[2].value = (rlim_t)atol(optarg);
        else if (option == 'n')
            niceness = atoi(optarg);
        else
            return -1;
    }
    return 0;
}

int main(int argc, char **argv)
{
    int *descriptors;
    if (read_options(argc, argv) < 0 || pipe(ended) < 0)
        return 2;
    signal(SIGCHLD, on_end);
    pvm_setopt(PvmResvTids, 1); /* needed to talk to daemons */
    if (pvm_reg_tasker() < 0)
        return 1;
    pvm_setopt(PvmNoReset, 1); /* survive the console's `reset` */
    for (;;) {
        int message;
        while ((message = pvm_nrecv(-1, SM_STTASK)) > 0)
            start();
        if (message < 0)
            return 1; /* the daemon is gone */
        reap();
        pvm_getfds(&descriptors);
        struct pollfd waits[2] = {{descriptors[0], POLLIN, 0}, {ended[0], POLLIN, 0}};
        char byte;
        if (poll(waits, 2, -1) > 0 && waits[1].revents)
            (void)!read(ended[0], &byte, 1);
    }
}
