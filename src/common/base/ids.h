/* SPDX-License-Identifier: BSD-3-Clause */
/* Short, unordered arrays of ids, such as the epochs of voters. */
#ifndef BASE_IDS_H
#define BASE_IDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

static inline bool ids_contain(const uint64_t *ids, size_t count, uint64_t id)
{
    for (size_t i = 0; i < count; i++) {
        if (ids[i] == id)
            return true;
    }
    return false;
}

#endif
