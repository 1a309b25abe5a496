/* SPDX-License-Identifier: BSD-3-Clause */
/* A byte in a pipe ends a poll() even if the signal came just before it. A full pipe does too. */
#include "system/signals.h"

#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum { SIGNALS_MAX = 65 };

static int ends[2] = {-1, -1};
static volatile sig_atomic_t counts[SIGNALS_MAX];

int signals_open(void)
{
    if (descriptors_pipe(ends) < 0 || fcntl(ends[0], F_SETFL, O_NONBLOCK) < 0)
        return -1;
    return fcntl(ends[1], F_SETFL, O_NONBLOCK);
}

int signals_fd(void)
{
    return ends[0];
}

void signals_drain(void)
{
    char bytes[256];
    (void)!read(ends[0], bytes, sizeof(bytes));
}

void signal_handle(int number, void (*handler)(int))
{
    const int flags = number == SIGCHLD ? SA_RESTART : 0;
    counts[number] = 0;
    sigaction(number, &(struct sigaction){.sa_handler = handler, .sa_flags = flags}, NULL);
}

bool signal_has_handler(int number, void (*handler)(int))
{
    struct sigaction action;
    return sigaction(number, NULL, &action) == 0 && action.sa_handler == handler;
}

void signal_note(int number)
{
    const int saved = errno;
    if (counts[number] < SIG_ATOMIC_MAX)
        counts[number]++;
    (void)!write(ends[1], "", 1);
    errno = saved;
}

int signal_count(int number)
{
    return counts[number];
}

bool signal_take(int number)
{
    if (!counts[number])
        return false;
    counts[number] = 0;
    return true;
}
