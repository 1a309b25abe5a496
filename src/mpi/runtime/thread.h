/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's own threads leave signals to those of the program, except the ones that they cause
 * themselves. If these were blocked, they would end the process without its handler. */
#ifndef RUNTIME_THREAD_H
#define RUNTIME_THREAD_H

#include <pthread.h>
#include <signal.h>

/* Returns 0 or an errno value. */
static inline int thread_start(pthread_t *thread, void *(*run)(void *unused))
{
    sigset_t all, before;
    sigfillset(&all);
    sigdelset(&all, SIGFPE);
    sigdelset(&all, SIGSEGV);
    sigdelset(&all, SIGBUS);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const int error = pthread_create(thread, nullptr, run, nullptr);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return error;
}

#endif
