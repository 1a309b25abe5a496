/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of system/self.h that all systems share. */
#include "system/self.h"

#include <dlfcn.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

const char *self_library(const void *address)
{
    Dl_info info;
    return dladdr(address, &info) ? info.dli_fname : NULL;
}

/* A directory has two links, and one for each of its own. */
unsigned self_thread_count(void)
{
#ifdef PLATFORM_LINUX
    struct stat threads;
    if (stat("/proc/self/task", &threads) == 0 && threads.st_nlink > 2)
        return (unsigned)threads.st_nlink - 2;
#endif
    return 0;
}

/* Only Linux gives rights to a program in other ways than by its user and group. */
const char *self_trusted_variable(const char *name)
{
#ifdef PLATFORM_LINUX
    return secure_getenv(name);
#else
    return getuid() == geteuid() && getgid() == getegid() ? getenv(name) : NULL;
#endif
}
