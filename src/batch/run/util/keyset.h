/* SPDX-License-Identifier: BSD-3-Clause */
/* A set of hashes in a temporary file without a name, so that it takes no memory. */
#ifndef RUN_UTIL_KEYSET_H
#define RUN_UTIL_KEYSET_H

#include <stdbool.h>
#include <stdint.h>

/* Begins as zeros, and lasts as long as the process. */
struct keyset {
    int fd; /* 0 = none yet */
};

/* Without room in TMPDIR the key is not added. */
void keyset_add(struct keyset *set, uint64_t key);
bool keyset_has(const struct keyset *set, uint64_t key);

#endif
