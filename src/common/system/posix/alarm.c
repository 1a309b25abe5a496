/* SPDX-License-Identifier: BSD-3-Clause */
/* Callers wait with a timeout instead. */
#include "system/alarm.h"

#include <errno.h>

clockid_t alarm_clock(void)
{
    return CLOCK_MONOTONIC;
}

int alarm_open(clockid_t clock)
{
    errno = ENOSYS;
    return -1;
}

void alarm_set(int fd, uint64_t at_ns)
{
}
