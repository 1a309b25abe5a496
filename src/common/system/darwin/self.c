/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks the kernel, which knows the program's path however it was called. */
#include "system/self.h"

#include "base/str.h"

#include <libproc.h>
#include <sys/sysctl.h>
#include <unistd.h>

bool self_program(char *path, size_t size_bytes)
{
    char own[PROC_PIDPATHINFO_MAXSIZE];
    if (proc_pidpath(getpid(), own, sizeof(own)) <= 0 || str_copy(path, size_bytes, own) < 0)
        *path = '\0';
    return *path;
}

void self_set_name(const char *name)
{
}

void self_boot_id(char *text, size_t size_bytes)
{
    char id[64] = "";
    sysctlbyname("kern.bootsessionuuid", id, &(size_t){sizeof(id) - 1}, NULL, 0);
    str_copy(text, size_bytes, id);
}
