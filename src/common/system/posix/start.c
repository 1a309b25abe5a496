/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX has no quicker way than fork(). */
#include "system/start.h"

void start_prepare(void)
{
}

int start_quickly(struct start *start, pid_t *pid)
{
    return start_by_fork(start, pid);
}
