/* SPDX-License-Identifier: BSD-3-Clause */
/* For LD_PRELOAD: this computer has as many processors as the variable CORES says, and no quota
 * limits them. */
#include <dlfcn.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int open64(const char *path, int flags, ...);

int open64(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    const unsigned mode = va_arg(arguments, unsigned);
    va_end(arguments);
    const int is_quota = strstr(path, "/cpu.max") || strstr(path, "/cpu.cfs_quota_us");
    int (*next)(const char *, int, ...) = (int (*)(const char *, int, ...))dlsym(RTLD_NEXT,
                                                                                 "open64");
    return next(is_quota ? "" : path, flags, mode);
}

long sysconf(int name)
{
    const char *cores = getenv("CORES");
    if (name == _SC_NPROCESSORS_ONLN && cores)
        return strtol(cores, NULL, 10);
    long (*next)(int) = (long (*)(int))dlsym(RTLD_NEXT, "sysconf");
    return next(name);
}
