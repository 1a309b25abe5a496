/* SPDX-License-Identifier: BSD-3-Clause */
/* A thread that sleeps on a pipe until an interrupt or the end of the spawn. */
#include "console/tasks/unqueue.h"

#include "pvm3.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <unistd.h>

#pragma weak pvm_inquire

static struct {
    bool is_on;
    int tid;
    int pipe[2]; /* a byte for each interrupt */
    pthread_t thread;
    struct sigaction before;
} watch;

static void interrupted(int number)
{
    const int saved = errno;
    (void)!write(watch.pipe[1], "", 1);
    errno = saved;
    watch.before.sa_handler(number);
}

static void *await_interrupt(void *unused)
{
    char byte, topic[] = "unqueue", *report;
    if (read(watch.pipe[0], &byte, 1) == 1)
        pvm_inquire(topic, watch.tid, 0, &report);
    return unused;
}

static bool start_thread(void)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    const bool runs = pthread_create(&watch.thread, NULL, await_interrupt, NULL) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return runs;
}

void unqueue_begin(int tid)
{
    sigaction(SIGINT, NULL, &watch.before);
    const bool is_caught = watch.before.sa_handler != SIG_DFL && watch.before.sa_handler != SIG_IGN;
    if (!pvm_inquire || !is_caught || pipe(watch.pipe) < 0)
        return;
    watch.tid = tid;
    watch.is_on = start_thread();
    if (watch.is_on) {
        sigaction(SIGINT, &(struct sigaction){.sa_handler = interrupted}, NULL);
        return;
    }
    close(watch.pipe[0]);
    close(watch.pipe[1]);
}

void unqueue_end(void)
{
    if (!watch.is_on)
        return;
    watch.is_on = false;
    sigaction(SIGINT, &watch.before, NULL);
    close(watch.pipe[1]);
    pthread_join(watch.thread, NULL);
    close(watch.pipe[0]);
}
