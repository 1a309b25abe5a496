/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks /proc and the loader about this process. */
#include "system/self.h"

#include "system/linux/text_file.h"

#include <sys/prctl.h>

bool self_program(char *path, size_t size_bytes)
{
    const ssize_t length = readlink("/proc/self/exe", path, size_bytes - 1);
    path[length > 0 ? length : 0] = '\0';
    return length > 0;
}

void self_set_name(const char *name)
{
    prctl(PR_SET_NAME, name);
}

void self_boot_id(char *text, size_t size_bytes)
{
    text_file_read("/proc/sys/kernel/random/boot_id", text, size_bytes);
}
