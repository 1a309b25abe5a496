/* SPDX-License-Identifier: BSD-3-Clause */
/* Reaches the memory of another process of this user, which saves one copy of a long message. Only
 * Linux can do that, and Yama or a container may forbid it. */
#ifndef SYSTEM_PEER_MEMORY_H
#define SYSTEM_PEER_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Lets the descendants of |ancestor| reach this process under Yama's ptrace_scope 1. The system's
 * other checks, such as that of the user, still apply. */
void peer_memory_permit(int ancestor);
/* Copies |bytes| from the address |from| of the process |pid|. Returns false if it could not copy
 * all of them. */
bool peer_memory_read(int pid, const void *from, void *to, size_t bytes);
/* The same in the other direction. */
bool peer_memory_write(int pid, void *to, const void *from, size_t bytes);
/* Opens the file that the process |pid| has open as |fd|, for reading and writing. In another
 * namespace |pid| is another process, so the file must have this |device| and |inode|. Returns -1
 * and sets errno on failure. */
int peer_memory_open_file(int pid, int fd, uint64_t device, uint64_t inode);

#endif
