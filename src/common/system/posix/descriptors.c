/* SPDX-License-Identifier: BSD-3-Clause */
/* Sets the flags of new descriptors with fcntl(), and writes signals into a pipe. */
#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

enum { SIGNALS_MAX = 32 }; /* those with names */

int descriptors_pipe(int ends[2])
{
    if (pipe(ends) < 0)
        return -1;
    for (int i = 0; i < 2; i++)
        fcntl(ends[i], F_SETFD, FD_CLOEXEC);
    return 0;
}

int descriptors_accept(int listener, struct sockaddr *peer, socklen_t *size)
{
    const int fd = accept(listener, peer, size);
    if (fd >= 0) {
        fcntl(fd, F_SETFD, FD_CLOEXEC);
        fcntl(fd, F_SETFL, O_NONBLOCK);
    }
    return fd;
}

struct caught {
    int number;
    uint32_t sender;
};

static struct {
    sigset_t set;
    int ends[2];
} catching;

static void catch_signal(int number, siginfo_t *info, void *context)
{
    const int error = errno;
    const struct caught caught = {number, (uint32_t)info->si_pid};
    (void)!write(catching.ends[1], &caught, sizeof(caught));
    errno = error;
}

/* macOS has no sigwaitinfo(). */
static void *await_signals(void *unused)
{
    sigset_t others;
    sigfillset(&others);
    pthread_sigmask(SIG_SETMASK, &others, NULL);
    for (int number = 1; number < SIGNALS_MAX; number++)
        if (sigismember(&catching.set, number) == 1)
            sigdelset(&others, number);
    for (;;)
        sigsuspend(&others);
    return NULL;
}

int descriptors_for_signals(const sigset_t *set)
{
    const struct sigaction action = {.sa_sigaction = catch_signal,
                                     .sa_flags = SA_SIGINFO | SA_RESTART};
    pthread_t thread;
    catching.set = *set;
    if (descriptors_pipe(catching.ends) < 0)
        return -1;
    fcntl(catching.ends[1], F_SETFL, O_NONBLOCK);
    for (int number = 1; number < SIGNALS_MAX; number++)
        if (sigismember(set, number) == 1)
            sigaction(number, &action, NULL);
    errno = pthread_create(&thread, NULL, await_signals, NULL);
    return errno ? -1 : catching.ends[0];
}

int descriptors_take_signal(int fd, uint32_t *sender)
{
    struct caught caught = {0};
    (void)!read(fd, &caught, sizeof(caught));
    *sender = caught.sender;
    return caught.number;
}

void descriptors_widen_pipe(int fd, int size_bytes)
{
}

ssize_t descriptors_fill_pipe(int pipe_fd, int file_fd, uint64_t offset, size_t length)
{
    errno = ENOSYS;
    return -1;
}
