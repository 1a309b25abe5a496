/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells whether a block of this process has gone back to the system, as a large one does when it is
 * freed. No system tells of a free block that the allocator still has. */
#ifndef SYSTEM_FREED_H
#define SYSTEM_FREED_H

#include <stdbool.h>
#include <stddef.h>

bool freed_is_unmapped(const void *block, size_t size_bytes);

#endif
