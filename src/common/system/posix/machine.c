/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks sysconf() for the size of the machine. */
#include "system/machine.h"

enum { MEMORY_GUESS_BYTES = 1 << 30 };

void machine_cgroup(const char *root, char *group, size_t size_bytes)
{
    *group = '\0';
}

void machine_join_cgroup(const char *root, const char *group)
{
}

uint64_t machine_memory_bytes(const char *root)
{
    uint64_t bytes = MEMORY_GUESS_BYTES;
#ifdef _SC_PHYS_PAGES
    long pages = sysconf(_SC_PHYS_PAGES);
    long page_bytes = sysconf(_SC_PAGESIZE);
    if (pages > 0 && page_bytes > 0)
        bytes = (uint64_t)pages * (uint64_t)page_bytes;
#endif
    return bytes;
}

uint64_t machine_memory_room(const char *root)
{
    const struct memory_use use = machine_memory_use(root);
    return use.total_bytes > use.used_bytes ? use.total_bytes - use.used_bytes
                                            : machine_memory_bytes(root);
}

uint64_t machine_oom_kills(const char *root)
{
    return 0;
}

int machine_load(const char *root)
{
    return -1;
}

unsigned machine_cpus_affine(void)
{
    return machine_cpus_online();
}

unsigned machine_cpus_quota(const char *root)
{
    return UINT32_MAX;
}

int machine_processor(void)
{
    return -1;
}

void machine_leave_processor(void)
{
}

bool machine_has_emulator(const char *name)
{
    return false;
}
