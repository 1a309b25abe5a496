/* SPDX-License-Identifier: BSD-3-Clause */
/* A sorted array, since programs attach seldom and look up with every access. */
#include "window/attached.h"

#include "base/check.h"
#include "base/mem.h"
#include "runtime/world.h"

#include <string.h>

/* The index of the first range that ends after |address|. */
static size_t search(const struct attached *attached, uintptr_t address)
{
    size_t low = 0, high = attached->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (attached->ranges[middle].end > address)
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

bool attached_add(struct attached *attached, uintptr_t begin, size_t bytes)
{
    if (bytes == 0) {
        attached->empty_count++;
        return true;
    }
    const size_t at = search(attached, begin);
    if (at < attached->count && attached->ranges[at].begin < begin + bytes)
        return false;
    if (attached->count == attached->capacity) {
        attached->capacity = 2 * attached->capacity + 8;
        attached->ranges = mem_realloc(attached->ranges,
                                       attached->capacity * sizeof(*attached->ranges));
        if (!attached->ranges)
            world_fail_for_memory();
    }
    struct attached_range *range = &attached->ranges[at];
    memmove(range + 1, range, (attached->count++ - at) * sizeof(*range));
    *range = (struct attached_range){begin, begin + bytes};
    return true;
}

bool attached_remove(struct attached *attached, uintptr_t begin)
{
    const size_t at = search(attached, begin);
    if (at < attached->count && attached->ranges[at].begin == begin) {
        struct attached_range *range = &attached->ranges[at];
        memmove(range, range + 1, (--attached->count - at) * sizeof(*range));
        return true;
    }
    if (attached->empty_count == 0)
        return false;
    attached->empty_count--;
    return true;
}

/* The bytes may be in several ranges that adjoin. */
static bool has_run(const struct attached *attached, uintptr_t begin, size_t bytes)
{
    for (size_t at = search(attached, begin); at < attached->count; at++) {
        const struct attached_range *range = &attached->ranges[at];
        if (range->begin > begin)
            break;
        if (range->end - begin >= bytes)
            return true;
        bytes -= range->end - begin;
        begin = range->end;
    }
    return false;
}

bool attached_has(const struct attached *attached, const struct strip *strip)
{
    const uintptr_t first = (uintptr_t)strip->at, stride = (uintptr_t)strip->stride;
    const uintptr_t last = first + (strip->count - 1) * stride, lowest = MIN_OF(first, last);
    if (has_run(attached, lowest, MAX_OF(first, last) - lowest + strip->bytes))
        return true;
    for (size_t run = 0; run < strip->count; run++)
        if (!has_run(attached, first + run * stride, strip->bytes))
            return false;
    return true;
}
