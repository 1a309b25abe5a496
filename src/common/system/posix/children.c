/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX tells of a child's end by SIGCHLD alone. */
#include "system/children.h"

#include <errno.h>

bool children_adopt_orphans(void)
{
    return false;
}

void children_die_with_parent(void)
{
}

int children_end_descriptor(pid_t pid)
{
    errno = ENOTSUP;
    return -1;
}
