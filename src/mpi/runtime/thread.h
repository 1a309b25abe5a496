/* SPDX-License-Identifier: BSD-3-Clause */
/* The library's own threads leave all signals to those of the program. */
#ifndef RUNTIME_THREAD_H
#define RUNTIME_THREAD_H

#include <pthread.h>
#include <signal.h>

/* Returns 0 or an errno value. */
static inline int thread_start(pthread_t *thread, void *(*run)(void *unused))
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const int error = pthread_create(thread, nullptr, run, nullptr);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return error;
}

#endif
