/* SPDX-License-Identifier: BSD-3-Clause */
/* Forks a new daemon into the background and waits for its report. */
#include "pvmd/state/daemonize.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <unistd.h>

enum { INPUT_WAIT_MS = 10000 };

void daemonize_await_input(void)
{
    struct stat st;
    if (fstat(STDIN_FILENO, &st) == 0 && (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode)))
        poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLHUP}, 1, INPUT_WAIT_MS);
}

/* Returns true when |wanted| arrives, false if the daemon ends or our stdout has no reader. */
static bool wait_for(int fd, enum daemonize_stage wanted, bool is_held, const char *complaint)
{
    for (bool has_answered = false;;) {
        /* macOS reports a hang-up only if some event is requested. */
        struct pollfd polled[2] = {{.fd = fd, .events = POLLIN},
                                   {.fd = STDOUT_FILENO, .events = POLLHUP}};
        char stage;
        if (poll(polled, is_held ? 2 : 1, -1) < 0) {
            if (errno != EINTR)
                return false;
            continue;
        }
        if (polled[0].revents) {
            ssize_t got = read(fd, &stage, 1);
            if (got == 0 && has_answered && complaint)
                (void)!write(STDERR_FILENO, complaint, strlen(complaint));
            has_answered |= got > 0;
            if (got == 0 || (got < 0 && errno != EINTR))
                return false;
            if (got > 0 && stage == (char)wanted)
                return true;
        } else if (polled[1].revents) {
            daemonize_await_input();
            return false;
        }
    }
}

int daemonize(bool is_held, const char *complaint)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0)
        return -1;
    pid_t pid = fork();
    if (pid < 0) {
        close(ends[0]);
        close(ends[1]);
        return -1;
    }
    if (pid == 0) {
        close(ends[0]);
        fcntl(ends[1], F_SETFD, FD_CLOEXEC);
        setsid();
        return ends[1];
    }
    close(ends[1]);
    const enum daemonize_stage wanted = is_held ? DAEMONIZE_IS_HOST : DAEMONIZE_READY;
    _exit(wait_for(ends[0], wanted, is_held, complaint) ? 0 : 1);
}

void daemonize_report(int fd, enum daemonize_stage stage)
{
    char byte = (char)stage;
    (void)!send(fd, &byte, 1, MSG_NOSIGNAL); /* a dead parent shows as end of file */
}
