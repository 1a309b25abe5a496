/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of system/self.h that all systems share. */
#include "system/self.h"

#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>

const char *self_library(const void *address)
{
    Dl_info info;
    return dladdr(address, &info) ? info.dli_fname : NULL;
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
