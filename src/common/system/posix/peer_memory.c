/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX has no way to read another process. */
#include "system/peer_memory.h"

bool peer_memory_read(int pid, const void *from, void *to, size_t bytes)
{
    return false;
}
