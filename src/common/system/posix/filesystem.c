/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX does not tell the type of a file system. */
#include "system/filesystem.h"

enum filesystem_kind filesystem_kind(const char *path)
{
    return FILESYSTEM_UNKNOWN;
}

void filesystem_pin_code(void)
{
}
