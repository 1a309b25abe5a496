/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts what only swapping frees: the pages of programs, wired ones, and compressed ones. */
#include "system/machine.h"

#include <mach/mach.h>

struct memory_use machine_memory_use(const char *root)
{
    vm_statistics64_data_t pages;
    mach_msg_type_number_t count = HOST_VM_INFO64_COUNT;
    const host_t host = mach_host_self();
    const kern_return_t result = host_statistics64(host, HOST_VM_INFO64, (int *)&pages, &count);
    mach_port_deallocate(mach_task_self(), host);
    if (result != KERN_SUCCESS)
        return (struct memory_use){0};
    const uint64_t used = (uint64_t)pages.internal_page_count - pages.purgeable_count +
                          pages.wire_count + pages.compressor_page_count;
    return (struct memory_use){machine_memory_bytes(root), used * vm_kernel_page_size};
}
