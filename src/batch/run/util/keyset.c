/* SPDX-License-Identifier: BSD-3-Clause */
/* Tables of buckets, each twice the one before. A key is in the first bucket that had room. */
#include "run/util/keyset.h"

#include "run/util/system.h"

#include <unistd.h>

enum { BUCKET_KEYS = 64 };

/* Where |key| is or belongs, or -1. */
static off_t seek(const struct keyset *set, uint64_t key, bool *is_there)
{
    for (uint64_t count = 1;; count *= 2) {
        uint64_t keys[BUCKET_KEYS] = {0};
        const off_t start = (off_t)((count - 1 + (key >> 24) % count) * sizeof(keys));
        if (pread(set->fd, keys, sizeof(keys), start) < 0)
            return -1;
        for (size_t i = 0; i < BUCKET_KEYS; i++) {
            *is_there = keys[i] == key;
            if (*is_there || !keys[i])
                return start + (off_t)(i * sizeof(key));
        }
    }
}

void keyset_add(struct keyset *set, uint64_t key)
{
    bool is_there = false;
    if (!set->fd) {
        const int fd = temporary_file();
        if (fd < 0)
            return;
        set->fd = fd;
    }
    const off_t offset = seek(set, key, &is_there);
    if (offset >= 0)
        (void)!pwrite(set->fd, &key, sizeof(key), offset);
}

bool keyset_has(const struct keyset *set, uint64_t key)
{
    bool is_there = false;
    return set->fd && seek(set, key, &is_there) >= 0 && is_there;
}
