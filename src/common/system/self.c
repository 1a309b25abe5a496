/* SPDX-License-Identifier: BSD-3-Clause */
/* Only Linux gives rights to a program in other ways than by its user and group. */
#include "system/self.h"

#include <stdlib.h>
#include <unistd.h>

const char *self_trusted_variable(const char *name)
{
#ifdef PLATFORM_LINUX
    return secure_getenv(name);
#else
    return getuid() == geteuid() && getgid() == getegid() ? getenv(name) : NULL;
#endif
}
