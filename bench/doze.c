/* SPDX-License-Identifier: BSD-3-Clause */
/* Preloaded into the ranks of MPI where only counts are taken, it lets their idle polls sleep.
 *
 * MPI spins while it waits. Dozens of ranks on a few cores would then delay each other by more than
 * a link does. The sleep is short, since a message in shared memory does not end it. */
#include <poll.h>
#include <stddef.h>
#include <sys/epoll.h>

enum { IDLE_POLLS = 8, DOZE_MS = 1 };

static _Thread_local int idle_polls;

static int limit_ms(int given_ms)
{
    return given_ms == 0 && idle_polls == IDLE_POLLS ? DOZE_MS : given_ms;
}

static int counted(int found)
{
    if (found != 0)
        idle_polls = 0;
    else if (idle_polls < IDLE_POLLS)
        idle_polls++;
    return found;
}

int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
    const long ms = limit_ms(timeout);
    const struct timespec limit = {ms / 1000, ms % 1000 * 1000000};
    return counted(ppoll(fds, nfds, ms < 0 ? NULL : &limit, NULL));
}

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
    return counted(epoll_pwait(epfd, events, maxevents, limit_ms(timeout), NULL));
}
