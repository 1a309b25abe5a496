/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX leads from no descriptor to a name. */
#include "system/own_files.h"

bool own_files_each_written(void (*visit)(int fd, const char *path, const struct stat *status))
{
    return false;
}

int own_files_reopen(int fd)
{
    return -1;
}

bool own_files_read_memory(void *copy, const void *memory, size_t length)
{
    return false;
}
