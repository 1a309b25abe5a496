/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the kernel, which knows the program's path however it was called. */
#include "system/self.h"

#include "base/str.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/sysctl.h>
#include <unistd.h>

/* NetBSD gives the path with its links. */
bool self_program(char *path, size_t size_bytes)
{
#ifdef __NetBSD__
    const int question[] = {CTL_KERN, KERN_PROC_ARGS, -1, KERN_PROC_PATHNAME};
#else
    const int question[] = {CTL_KERN, KERN_PROC, KERN_PROC_PATHNAME, -1};
#endif
    char told[PATH_MAX] = "", own[PATH_MAX];
    sysctl(question, 4, told, &(size_t){sizeof(told) - 1}, NULL, 0);
    if (!*told || !realpath(told, own) || str_copy(path, size_bytes, own) < 0)
        *path = '\0';
    return *path;
}

void self_set_name(const char *name)
{
    setproctitle("%s", name);
}

void self_boot_id(char *text, size_t size_bytes)
{
    *text = '\0';
}
