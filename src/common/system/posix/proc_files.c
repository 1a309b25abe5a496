/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of system/proctable.h that only the proc file system of Linux can answer. */
#include "system/proctable.h"

bool proctable_program(pid_t pid, char link[PROCTABLE_PATH_BYTES])
{
    return false;
}

bool proctable_file(pid_t pid, int fd, char link[PROCTABLE_PATH_BYTES])
{
    return false;
}

int64_t proctable_own_peak_kib(void)
{
    return -1;
}

void proctable_each_child(void (*visit)(void *context, pid_t pid), void *context)
{
}
