/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses prctl(2) and pidfd_open(2). */
#include "system/children.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

bool children_adopt_orphans(void)
{
    return prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;
}

void children_die_with_parent(void)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
}

int children_end_descriptor(pid_t pid)
{
#ifdef SYS_pidfd_open
    return (int)syscall(SYS_pidfd_open, pid, 0);
#else
    errno = ENOTSUP;
    return -1;
#endif
}
