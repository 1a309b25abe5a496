/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses and reads the system's clocks. */
#include "os/clock.h"

#include "base/str.h"
#include "system/alarm.h"
#include "system/clock.h"

#include <stdatomic.h>
#include <time.h>

int clock_id(void)
{
    static atomic_int chosen = -1; /* threads that come at once all choose the same */
    if (chosen < 0)
        chosen = (int)alarm_clock();
    return chosen;
}

uint64_t clock_now_ns(void)
{
    return (uint64_t)clock_read_ns((clockid_t)clock_id());
}

uint64_t clock_wall_us(void)
{
    return (uint64_t)clock_read_ns(CLOCK_REALTIME) / NS_PER_US;
}

void clock_stamp(char *text, size_t size_bytes)
{
    time_t now = time(NULL);
    struct tm parts;
    if (!localtime_r(&now, &parts) || strftime(text, size_bytes, "%m/%d %H:%M:%S", &parts) == 0)
        str_copy(text, size_bytes, "--/-- --:--:--");
}
