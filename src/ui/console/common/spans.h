/* SPDX-License-Identifier: BSD-3-Clause */
/* A growing list of spans, for the record of a spawn (wire/caller.h). */
#ifndef CONSOLE_COMMON_SPANS_H
#define CONSOLE_COMMON_SPANS_H

#include "base/mem.h"
#include "run/util/text.h"
#include "wire/records.h"

/* It begins as zeros. The caller frees |items|. */
struct spans {
    struct wire_span *items;
    size_t count, capacity;
};

/* Appends |count| items with this |key|. */
static inline void spans_add(struct spans *spans, uint32_t key, uint32_t count)
{
    if (spans->count == 0 || spans->items[spans->count - 1].key != key) {
        need_memory(MEM_GROW(&spans->items, &spans->capacity, spans->count + 1) == 0);
        spans->items[spans->count++] = (struct wire_span){.key = key};
    }
    spans->items[spans->count - 1].count += count;
}

#endif
