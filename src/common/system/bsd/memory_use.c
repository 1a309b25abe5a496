/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the pages that are active or wired. */
#include "system/machine.h"

#include <sys/param.h>
#include <sys/sysctl.h>
#ifdef __NetBSD__
#include <uvm/uvm_extern.h>
#endif

struct memory_use machine_memory_use(const char *root)
{
#ifdef __NetBSD__
    struct uvmexp_sysctl pages;
    if (sysctl((int[]){CTL_VM, VM_UVMEXP2}, 2, &pages, &(size_t){sizeof(pages)}, NULL, 0) < 0)
        return (struct memory_use){0};
    const uint64_t used = (uint64_t)(pages.active + pages.wired);
#else
    unsigned active, wired;
    size_t size = sizeof(unsigned);
    if (sysctlbyname("vm.stats.vm.v_active_count", &active, &size, NULL, 0) < 0 ||
        sysctlbyname("vm.stats.vm.v_wire_count", &wired, &size, NULL, 0) < 0)
        return (struct memory_use){0};
    const uint64_t used = (uint64_t)active + wired;
#endif
    return (struct memory_use){machine_memory_bytes(root), used * (uint64_t)getpagesize()};
}
