/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the memory of another process of this user, which saves one copy of a long message. Only
 * Linux can do that, and Yama or a container may forbid it. */
#ifndef SYSTEM_PEER_MEMORY_H
#define SYSTEM_PEER_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

/* Copies |bytes| from the address |from| of the process |pid|. Returns false if it could not copy
 * all of them. */
bool peer_memory_read(int pid, const void *from, void *to, size_t bytes);

#endif
