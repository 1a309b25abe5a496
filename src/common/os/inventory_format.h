/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of the format that inventory_listing.c writes and inventory.c reads. */
#ifndef OS_INVENTORY_FORMAT_H
#define OS_INVENTORY_FORMAT_H

#include "os/inventory.h"

#include <inttypes.h>

enum { NAMED_MAX = 5, PATH_BYTES = WALK_PATH_BYTES };

static inline bool is_above(struct inventory_size size, struct inventory_size limit)
{
    return size.count > limit.count || size.bytes > limit.bytes;
}

#endif
