/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls mallopt(3) and its kin. */
#include "system/allocator.h"

#include <stdlib.h>

#if defined(PLATFORM_LINUX) && defined(__GLIBC__)
#define HAS_KNOBS
#include <malloc.h>
#endif

void allocator_tune(int kept_bytes, int step_bytes)
{
#ifdef HAS_KNOBS
    mallopt(M_TRIM_THRESHOLD, kept_bytes);
    mallopt(M_MMAP_THRESHOLD, step_bytes);
    mallopt(M_TOP_PAD, step_bytes);
    /* Otherwise a process with threads and a full heap gets a page for each small block. */
    mallopt(M_ARENA_MAX, 1);
#endif
}

void allocator_trim(void)
{
#ifdef HAS_KNOBS
    malloc_trim(0);
#endif
}

size_t allocator_used_bytes(void)
{
#if defined(HAS_KNOBS) && __GLIBC_MINOR__ >= 33
    return mallinfo2().uordblks;
#else
    return 0;
#endif
}
