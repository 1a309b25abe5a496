/* SPDX-License-Identifier: BSD-3-Clause */
/* Detaches the daemon from its terminal. */
#include "os/session.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

/* The foreground process group of our terminal; -1 without a terminal. */
static pid_t foreground_group(void)
{
    const int fd = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return -1;
    const pid_t group = tcgetpgrp(fd);
    close(fd);
    return group;
}

void session_leave(void)
{
    /* pvm_start_pvmd() and `pvmd &` in a script both start us with SIGINT ignored. */
    struct sigaction interrupt;
    sigaction(SIGINT, NULL, &interrupt);
    if (interrupt.sa_handler == SIG_IGN || foreground_group() != getpgrp())
        (void)setsid(); /* fails for the leader of a process group */
}

bool session_is_own(void)
{
    return getsid(0) == getpid() && foreground_group() < 0;
}
