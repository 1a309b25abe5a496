/* SPDX-License-Identifier: BSD-3-Clause */
/* Cross-memory attach. One call copies less than 2 GiB. */
#include "system/peer_memory.h"

#include <sys/uio.h>

bool peer_memory_read(int pid, const void *from, void *to, size_t bytes)
{
    for (size_t done = 0; done < bytes;) {
        const struct iovec local = {(char *)to + done, bytes - done};
        const struct iovec remote = {(char *)from + done, bytes - done};
        const ssize_t copied = process_vm_readv(pid, &local, 1, &remote, 1, 0);
        if (copied <= 0)
            return false;
        done += (size_t)copied;
    }
    return true;
}
