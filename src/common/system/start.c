/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts a process by fork(). A close-on-exec pipe carries the errno of a failed exec. */
#include "system/start.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

/* Returns the errno that the child wrote, or 0 if exec closed the pipe. */
static int read_failure(int fd)
{
    int failure = 0;
    ssize_t got;
    do
        got = read(fd, &failure, sizeof(failure));
    while (got < 0 && errno == EINTR);
    return got == (ssize_t)sizeof(failure) ? failure : 0;
}

int start_by_fork(struct start *start, pid_t *pid)
{
    int report[2];
    if (pipe(report) < 0)
        return errno;
    fcntl(report[1], F_SETFD, FD_CLOEXEC);
    start->keep_fd = report[1];
    pid_t child = fork();
    if (child == 0) {
        int failure = start->exec(start);
        if (failure)
            (void)!write(report[1], &failure, sizeof(failure));
        _exit(127);
    }
    int saved = errno;
    close(report[1]);
    int failure = child < 0 ? saved : read_failure(report[0]);
    close(report[0]);
    if (child > 0 && failure)
        waitpid(child, NULL, 0);
    if (!failure)
        *pid = child;
    return failure;
}
