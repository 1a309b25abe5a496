/* SPDX-License-Identifier: BSD-3-Clause */
/* The knobs of the C library's allocator. Only the Linux build with glibc turns them. */
#ifndef SYSTEM_ALLOCATOR_H
#define SYSTEM_ALLOCATOR_H

#include <stddef.h>

/* One heap for all threads, which keeps up to |kept_bytes| of free memory and grows by
 * |step_bytes|. Larger blocks get their own mapping. */
void allocator_tune(int kept_bytes, int step_bytes);
/* Returns free memory to the system. */
void allocator_trim(void);
/* The bytes in use, or 0. */
size_t allocator_used_bytes(void);

#endif
