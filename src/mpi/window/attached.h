/* SPDX-License-Identifier: BSD-3-Clause */
/* The memory that a rank has attached to a dynamic window. */
#ifndef WINDOW_ATTACHED_H
#define WINDOW_ATTACHED_H

#include "datatype/datatype.h"

#include <stdint.h>

struct attached_range {
    uintptr_t begin, end;
};

/* Initially zero. Its owner frees |ranges| by mem_free(). */
struct attached {
    struct attached_range *ranges; /* ascending, and not empty */
    size_t count, capacity;
    size_t empty_count;
};

/* Returns false if the range overlaps another one. */
bool attached_add(struct attached *attached, uintptr_t begin, size_t bytes);
/* Returns false if no range begins there. */
bool attached_remove(struct attached *attached, uintptr_t begin);
/* True if all bytes of |strip|, whose places are addresses, are attached. */
bool attached_has(const struct attached *attached, const struct strip *strip);

#endif
