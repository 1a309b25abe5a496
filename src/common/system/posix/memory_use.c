/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX does not tell. */
#include "system/machine.h"

struct memory_use machine_memory_use(const char *root)
{
    return (struct memory_use){0};
}
