/* SPDX-License-Identifier: BSD-3-Clause */
/* Ignores and blocks signals. To handle one, use loop_signal() of os/loop.h. */
#ifndef OS_SIGNALS_H
#define OS_SIGNALS_H

#include <signal.h>
#include <stddef.h>

static inline void signal_ignore(int number)
{
    struct sigaction ignore = {.sa_handler = SIG_IGN};
    sigaction(number, &ignore, NULL);
}

/* Blocks SIGTERM and SIGINT. Call signals_release() once their handlers exist. */
static inline void signals_hold(void)
{
    sigset_t ends;
    sigemptyset(&ends);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGINT);
    sigprocmask(SIG_BLOCK, &ends, NULL);
}

static inline void signals_release(void)
{
    sigset_t ends;
    sigemptyset(&ends);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGINT);
    sigprocmask(SIG_UNBLOCK, &ends, NULL);
}

#endif
