/* SPDX-License-Identifier: BSD-3-Clause */
/* The large buffers of direct routes. A route has one only while it holds bytes, so a task with
 * many peers needs few, and the next record finds warm memory. One thread at a time may use a
 * spare. */
#ifndef DIRECT_SPARE_H
#define DIRECT_SPARE_H

#include "base/mem.h"

#include <stdint.h>

/* |*spare| is NULL, or a free buffer of that size. Returns NULL without memory. */
static inline uint8_t *spare_take(uint8_t **spare, size_t size_bytes)
{
    uint8_t *bytes = *spare ? *spare : mem_alloc(size_bytes);
    *spare = NULL;
    return bytes;
}

/* With NULL it frees the spare. */
static inline void spare_put(uint8_t **spare, uint8_t *bytes)
{
    mem_free(*spare);
    *spare = bytes;
}

#endif
