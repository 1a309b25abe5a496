/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses CLOCK_BOOTTIME and timerfd_create(2). */
#include "system/alarm.h"

#include "base/check.h"

#include <sys/timerfd.h>
#include <unistd.h>

clockid_t alarm_clock(void)
{
    struct timespec now;
    const int fd = alarm_open(CLOCK_BOOTTIME);
    if (fd >= 0)
        close(fd);
    return fd >= 0 && clock_gettime(CLOCK_BOOTTIME, &now) == 0 ? CLOCK_BOOTTIME : CLOCK_MONOTONIC;
}

int alarm_open(clockid_t clock)
{
    return timerfd_create(clock, TFD_NONBLOCK | TFD_CLOEXEC);
}

void alarm_set(int fd, uint64_t at_ns)
{
    struct itimerspec when = {0};
    at_ns = at_ns == UINT64_MAX ? 0 : MAX_OF(at_ns, UINT64_C(1)); /* 0 disarms, timerfd_create(2) */
    when.it_value.tv_sec = (time_t)(at_ns / UINT64_C(1000000000));
    when.it_value.tv_nsec = (long)(at_ns % UINT64_C(1000000000));
    timerfd_settime(fd, TFD_TIMER_ABSTIME, &when, NULL);
}
