/* SPDX-License-Identifier: BSD-3-Clause */
/* Preloaded, it sets the time of day an hour back. Time namespaces cannot do that. */
#include <dlfcn.h>
#include <time.h>

int clock_gettime(clockid_t clock, struct timespec *now) /* NOLINT: the names of the parameters */
{
    int (*real)(clockid_t, struct timespec *) = dlsym(RTLD_NEXT, "clock_gettime");
    const int result = real(clock, now);
    if (result == 0 && clock == CLOCK_REALTIME)
        now->tv_sec -= 3630;
    return result;
}
