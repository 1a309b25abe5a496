/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads by pread(2), which leaves the offset to the descriptor's owner. */
#include "system/own_files.h"

#include "base/check.h"
#include "base/hash.h"

#include <errno.h>
#include <unistd.h>

bool own_files_hash(int fd, uint64_t begin, uint64_t end, uint64_t *hash)
{
    uint8_t bytes[16384];
    uint64_t sum = *hash;
    while (begin < end) {
        const ssize_t got = pread(fd, bytes, (size_t)MIN_OF(end - begin, sizeof(bytes)),
                                  (off_t)begin);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            return false;
        sum = hash_bytes(sum, bytes, (size_t)got);
        begin += (uint64_t)got;
    }
    *hash = sum;
    return true;
}
